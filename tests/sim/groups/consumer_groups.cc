// The workload consumer-groups: the protocol of KIP-848 as groups.cc is for the classic one. And
// group-migration: members that change between the two, with each life.
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/groups/epoch_consumer.h"
#include "tests/sim/groups/fault_plan.h"
#include "tests/sim/groups/groups.h"
#include "tests/sim/groups/ownership.h"

namespace sim {
namespace {

using broker::group::ClassicGroup;
using broker::group::ConsumerGroup;
using broker::group::Group;
using broker::group::group_cast;
using std::chrono::milliseconds;
using std::chrono::seconds;

class ConsumerGroupsRun final : public GroupFaultPlan {
 public:
  ConsumerGroupsRun(World& world, bool switches)
      : GroupFaultPlan(world, config(world.random("pause")), seconds(4)),
        switches_(switches),
        ownership_(world),
        holders_(world, [this](const std::string& group,
                               const std::string& member) { return is_member(group, member); }),
        topics_(std::make_shared<SimTopics>(1 + static_cast<std::int32_t>(random_.below(6)),
                                            static_cast<std::int32_t>(random_.below(4)))) {
    server_.set_topics(topics_);
    const std::size_t groups = 1 + random_.below(2);
    std::size_t index = 0;
    for (std::size_t g = 0; g < groups; ++g) {
      const std::size_t members = 1 + random_.below(5);
      const bool cooperative = switches_ && random_.chance(1, 2);
      for (std::size_t m = 0; m < members; ++m, ++index) {
        EpochConsumer::Options options{.index = index,
                                       .group = "group" + std::to_string(g),
                                       .instance = std::nullopt,
                                       .by_expression = random_.chance(1, 4),
                                       .switches = switches_,
                                       .cooperative = cooperative};
        if (random_.chance(1, 3)) options.instance = "instance" + std::to_string(m);
        consumers_.push_back(std::make_unique<EpochConsumer>(world_, server_, ownership_, holders_,
                                                             topics_, std::move(options)));
      }
    }
  }

  void run() {
    if (!run_plan(consumers_)) return;
    if (holders_.taken() == 0) world_.fail(Verdict::kNoProgress, "nothing was ever assigned");
  }

 private:
  // Half of the groups are assigned at once, half have pauses as they are set or longer.
  static broker::group::Config config(base::Random random) {
    broker::group::Config config;
    if (random.chance(1, 2)) {
      config.consumer_assignment_interval = milliseconds(random.between(200, 12'000));
    }
    config.consumer_session_timeout = seconds(10);
    config.expression_refresh_min = seconds(2);
    return config;
  }

  const broker::group::ConsumerMember* find(const std::string& group, const std::string& member) {
    if (!server_.is_up()) return nullptr;
    const auto* found = server_.core().groups().find_as<ConsumerGroup>(group);
    return found == nullptr ? nullptr : found->find(member);
  }

  // Of the classic protocol's static members the group cannot say: one that does not join keeps its
  // place, and what it had is given to others.
  bool is_member(const std::string& group, const std::string& member) {
    if (find(group, member) != nullptr) return true;
    if (!server_.is_up()) return false;
    const auto* found = server_.core().groups().find_as<ClassicGroup>(group);
    if (found == nullptr) return false;
    const auto known = found->members.find(member);
    return known != found->members.end() && !known->second.instance_id;
  }

  void before_fault() override {
    // Classic leaders would have to watch the topics.
    if (!switches_ && random_.chance(1, 6) && topics_->partitions() < 16) {
      topics_->grow(random_.below(2));
    }
  }

  bool has_same_members(const Group& live, const Group& replayed) const override {
    const auto* group = group_cast<ConsumerGroup>(&live);
    const auto* stored = group_cast<ConsumerGroup>(&replayed);
    return group == nullptr || (stored != nullptr && *stored == *group);
  }

  // Everybody is in the group's epoch and owns, in its own mind, what it is meant to.
  bool everybody_settled() override {
    for (const auto& [group_id, any] : server_.core().groups()) {
      const auto* group = group_cast<ConsumerGroup>(any.get());
      if (group == nullptr) {
        if (!classic_settled(*group_cast<ClassicGroup>(any.get()))) return false;
        continue;
      }
      // Those who are left would have to be a classic group again.
      if (group->is_all_classic()) return false;
      if (group->state_name() != "Stable") return false;
      std::size_t members = 0;
      std::size_t owned = 0;
      for (const auto& consumer : consumers_) {
        if (consumer->group() != group_id || consumer->is_retired()) continue;
        ++members;
        const auto* known = group->find(consumer->member_id());
        if (known == nullptr || known->epoch != consumer->epoch()) return false;
        if (known->owned.size() != consumer->positions().size()) return false;
        owned += known->owned.size();
      }
      if (group->members.size() != members || owned == 0) return false;
    }
    return true;
  }

  bool classic_settled(const ClassicGroup& group) {
    if (!group.is(broker::group::GroupState::kStable)) return false;
    std::size_t members = 0;
    std::size_t owned = 0;
    std::set<std::int32_t> held;
    for (const auto& consumer : consumers_) {
      if (consumer->group() != group.id || consumer->is_retired()) continue;
      ++members;
      if (!group.members.contains(consumer->member_id())) return false;
      if (group.generation != consumer->epoch()) return false;
      owned += consumer->positions().size();
      for (const auto& [number, position_] : consumer->positions()) held.insert(number);
    }
    return group.members.size() == members && owned > 0 && held.size() == owned;
  }

  std::string states() override {
    std::string out;
    for (const auto& [group_id, group] : server_.core().groups()) {
      const auto* classic = group_cast<ClassicGroup>(group.get());
      const auto members = classic != nullptr
                               ? classic->members.size()
                               : group_cast<ConsumerGroup>(group.get())->members.size();
      out += group_id + (classic != nullptr ? " (classic) " : " ") +
             std::string(group->state_name()) + " with " + std::to_string(members) + " members; ";
    }
    for (const auto& consumer : consumers_) {
      out += consumer->member_id() + (consumer->is_retired() ? " retired " : " in ") +
             std::to_string(consumer->epoch()) + "; ";
    }
    return out;
  }

  const bool switches_;

  Ownership ownership_;
  Holders holders_;
  const std::shared_ptr<SimTopics> topics_;
  std::vector<std::unique_ptr<EpochConsumer>> consumers_;
};

}  // namespace

void run_consumer_groups(World& world) { ConsumerGroupsRun(world, false).run(); }
void run_group_migration(World& world) { ConsumerGroupsRun(world, true).run(); }

}  // namespace sim
