#include "tests/sim/groups/groups.h"

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "broker/group/record_codec.h"
#include "common/base/check.h"
#include "tests/sim/groups/consumer.h"
#include "tests/sim/groups/fault_plan.h"
#include "tests/sim/groups/ownership.h"

namespace sim {
namespace {

using broker::group::ClassicGroup;
using broker::group::Group;
using broker::group::GroupState;
using std::chrono::milliseconds;
using std::chrono::seconds;

// This workload has only classic members.
const ClassicGroup& as_classic(const Group& group) {
  const auto* classic = broker::group::group_cast<ClassicGroup>(&group);
  CHECK(classic != nullptr);
  return *classic;
}

class GroupsRun final : public GroupFaultPlan {
 public:
  explicit GroupsRun(World& world)
      : GroupFaultPlan(world, config(world.random("quiet").chance(1, 2)), seconds(9)),
        ownership_(world) {
    const std::size_t groups = 1 + random_.below(3);
    std::size_t index = 0;
    for (std::size_t g = 0; g < groups; ++g) {
      const auto partitions = static_cast<std::int32_t>(1 + random_.below(8));
      const std::size_t members = 1 + random_.below(6);
      for (std::size_t m = 0; m < members; ++m, ++index) {
        GroupConsumer::Options options{.index = index,
                                       .group = "group" + std::to_string(g),
                                       .instance = std::nullopt,
                                       .partition_count = partitions};
        if (random_.chance(1, 3)) options.instance = "instance" + std::to_string(m);
        constexpr std::int16_t kVersions[] = {3, 5, 9};
        options.join_version =
            options.instance ? (random_.chance(1, 2) ? 5 : 9) : kVersions[random_.below(3)];
        consumers_.push_back(
            std::make_unique<GroupConsumer>(world_, server_, ownership_, std::move(options)));
      }
    }
  }

  void run() {
    if (!run_plan(consumers_)) return;
    if (ownership_.assignments() == 0) {
      world_.fail(Verdict::kNoProgress, "nothing was ever assigned");
    }
  }

 private:
  static broker::group::Config config(bool with_quiet) {
    broker::group::Config config;
    config.initial_rebalance_delay = seconds(1);
    if (with_quiet) config.initial_quiet = milliseconds(200);
    config.new_member_join_timeout = seconds(30);
    return config;
  }

  // A group in a rebalance has more than the log knows.
  bool has_same_members(const Group& live, const Group& replayed) const override {
    const ClassicGroup& group = as_classic(live);
    const bool is_settled = group.is(GroupState::kStable) || group.is(GroupState::kEmpty);
    return !is_settled || encode_group(as_classic(replayed)).value == encode_group(group).value;
  }

  // Every consumer is in the one generation of its group, which owns every partition once.
  bool everybody_settled() override {
    for (const auto& [group_id, any] : server_.core().groups()) {
      const ClassicGroup& group = as_classic(*any);
      std::size_t consumers = 0;
      for (const auto& consumer : consumers_) {
        if (consumer->group() != group_id || consumer->is_retired()) continue;
        ++consumers;
        if (!consumer->is_settled() || consumer->generation() != group.generation) return false;
      }
      if (!group.is(GroupState::kStable) || group.members.size() != consumers) return false;
    }
    return owns_everything_once();
  }

  bool owns_everything_once() {
    std::set<std::pair<std::string, std::int32_t>> owned;
    std::size_t count = 0;
    for (const auto& consumer : consumers_) {
      for (const std::int32_t partition : consumer->owned()) {
        owned.emplace(consumer->group(), partition);
        ++count;
      }
    }
    return !owned.empty() && owned.size() == count;
  }

  std::string states() override {
    std::string out;

    for (const auto& [group_id, any] : server_.core().groups()) {
      const ClassicGroup& group = as_classic(*any);
      out += group_id + " " + std::string(name(group.state)) + " with " +
             std::to_string(group.members.size()) + " members; ";
    }
    for (std::size_t i = 0; i < consumers_.size(); ++i) {
      out += std::to_string(i) + (consumers_[i]->is_settled() ? " settled " : " not ") +
             std::to_string(consumers_[i]->generation()) + "; ";
    }
    return out;
  }

  Ownership ownership_;
  std::vector<std::unique_ptr<GroupConsumer>> consumers_;
};

}  // namespace

void run_groups(World& world) { GroupsRun(world).run(); }

}  // namespace sim
