// The workload streams-groups: one Kafka Streams application of several processes, whose internal
// topics are created on the way and whose input topics grow.
#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "broker/group/streams/streams_group.h"
#include "tests/sim/groups/fault_plan.h"
#include "tests/sim/groups/groups.h"
#include "tests/sim/groups/stream_thread.h"

namespace sim {
namespace {

using broker::group::StreamsGroup;
using broker::group::TaskId;
using broker::group::TaskRole;

class StreamsGroupsRun final : public GroupFaultPlan {
 public:
  StreamsGroupsRun(World& world, const broker::group::Config& config)
      : GroupFaultPlan(world, config, std::chrono::seconds(4)),
        standby_replicas_(static_cast<std::size_t>(config.streams.assignor.standby_replicas)),
        application_{.world = world,
                     .server = server_,
                     .topics = std::make_shared<SimTopics>(
                         static_cast<std::int32_t>(random_.between(1, 7)), 1),
                     .ownership = Ownership(world),
                     .reports_offsets = random_.chance(2, 3)} {
    application_.on_taken = [this](const StreamThread& thread, const TaskId& task) {
      check_holders(thread, task);
    };
    server_.set_topics(application_.topics);
    for (std::uint64_t process = 1 + random_.below(4); process > 0; --process) {
      const bool is_static = random_.chance(1, 3);
      for (std::uint64_t left = 1 + random_.below(2); left > 0; --left) {
        threads_.push_back(std::make_unique<StreamThread>(
            application_, threads_.size(), "p" + std::to_string(process), is_static));
      }
    }
  }

  void run() { run_plan(threads_); }

  static broker::group::Config random_config(base::Random random) {
    broker::group::Config config;
    auto& settings = config.streams;
    settings.session_timeout = std::chrono::seconds(10);
    config.streams_sessions.default_timeout = settings.session_timeout;
    if (random.chance(1, 2)) settings.initial_rebalance_delay = {};
    if (random.chance(1, 2)) {
      settings.assignment_interval = std::chrono::milliseconds(random.between(200, 6'000));
    }
    settings.assignor.standby_replicas = static_cast<std::int32_t>(random.below(3));
    settings.assignor.warmup_replicas = static_cast<std::int32_t>(random.below(4));
    if (random.chance(1, 2)) settings.assignor.rack_aware_tags = {"zone"};
    return config;
  }

 private:
  const StreamsGroup* live_group() const {
    if (!server_.is_up()) return nullptr;
    return server_.core().groups().find_as<StreamsGroup>(application_.group);
  }

  // A member that was removed without having heard of it does not count, because it is fenced.
  void check_holders(const StreamThread& taker, const TaskId& task) {
    const StreamsGroup* group = live_group();
    if (group == nullptr || group->find(taker.member_id()) == nullptr) return;
    for (const auto& other : threads_) {
      const auto held = other->tasks().find(task);
      if (other.get() == &taker || held == other->tasks().end()) continue;
      if (group->find(other->member_id()) == nullptr) continue;
      const bool are_both_active =
          held->second == TaskRole::kActive && taker.tasks().at(task) == TaskRole::kActive;
      if (!are_both_active && other->process() != taker.process()) continue;
      world_.fail(Verdict::kIncorrect, taker.member_id() + " and " + other->member_id() +
                                           " both have task " + task.subtopology + "_" +
                                           std::to_string(task.partition) +
                                           (are_both_active ? " active" : " in one process"));
    }
  }

  // When the first topic grows, nobody has tasks until an operator has grown the internal topics.
  void before_fault() override {
    SimTopics& topics = *application_.topics;
    if (!random_.chance(1, 6) || topics.partitions() >= 12) return;
    if (random_.chance(1, 2)) return topics.grow(1);
    if (!topics.find("repartition") || !topics.find("changelog")) return;
    topics.grow(0);
    world_.after(std::chrono::milliseconds(random_.between(0, 10'000)), [&topics] {
      topics.grow(2);
      topics.grow(3);
    });
  }

  bool has_same_members(const broker::group::Group& live,
                        const broker::group::Group& replayed) const override {
    const auto* group = broker::group::group_cast<StreamsGroup>(&live);
    const auto* stored = broker::group::group_cast<StreamsGroup>(&replayed);
    return group != nullptr && stored != nullptr && *stored == *group;
  }

  // Judges by the tasks that the threads run, not by those that the coordinator has noted.
  bool everybody_settled() override {
    const StreamsGroup* group = live_group();
    if (group == nullptr || group->state_name() != "Stable") return false;
    std::map<TaskId, std::size_t> active;
    std::map<TaskId, std::size_t> standby;
    std::set<std::string> processes;
    std::multiset<std::size_t> loads;
    for (const auto& thread : threads_) {
      if (thread->is_retired()) continue;
      const auto* member = group->find(thread->member_id());
      if (member == nullptr || member->epoch != thread->epoch()) return false;
      std::size_t load = 0;
      for (const auto& [task, role] : thread->tasks()) {
        if (role == TaskRole::kWarmup) return false;
        ++(role == TaskRole::kActive ? active : standby)[task];
        load += role == TaskRole::kActive;
      }
      loads.insert(load);
      processes.insert(thread->process());
    }
    if (group->members.size() != loads.size() || *loads.rbegin() > *loads.begin() + 1) return false;
    const std::size_t standbys = std::min(standby_replicas_, processes.size() - 1);
    for (std::size_t index = 0; index < kStreamsInputs.size(); ++index) {
      const auto input = application_.topics->find(kStreamsInputs[index]);
      if (!input) return false;
      for (std::int32_t partition = 0; partition < input->partitions; ++partition) {
        const TaskId task{std::to_string(index), partition};
        if (active[task] != 1 || standby[task] != (index == 1 ? standbys : 0)) return false;
      }
    }
    return true;
  }

  std::string states() override {
    const StreamsGroup* group = live_group();
    if (group == nullptr) return "there is no group";
    std::string out = std::string(group->state_name()) + " in epoch " +
                      std::to_string(group->epoch) + " with " +
                      std::to_string(group->members.size()) + " members";
    for (const auto& thread : threads_) {
      if (thread->is_retired()) continue;
      out += "; " + thread->member_id() + " of " + thread->process() + " in epoch " +
             std::to_string(thread->epoch()) + " has";
      for (const auto& [task, role] : thread->tasks()) {
        out += " " + task.subtopology + "_" + std::to_string(task.partition) +
               "asw"[static_cast<std::size_t>(role)];
      }
    }
    return out;
  }

  const std::size_t standby_replicas_;
  StreamsApplication application_;
  std::vector<std::unique_ptr<StreamThread>> threads_;
};

}  // namespace

void run_streams_groups(World& world) {
  StreamsGroupsRun(world, StreamsGroupsRun::random_config(world.random("settings"))).run();
}

}  // namespace sim
