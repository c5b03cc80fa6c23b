// The course of every group workload. Consumers work while the coordinator crashes and its syncs
// fail or stall. Then the faults end, and every group must become stable. Throughout, a replay of
// the log must give the live state. A subclass has the consumers and the checks for its type of
// group.
#pragma once

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "broker/group/config.h"
#include "broker/group/group.h"
#include "common/base/random.h"
#include "common/base/time.h"
#include "tests/sim/groups/shard_server.h"
#include "tests/sim/world.h"

namespace sim {

class GroupFaultPlan {
 public:
  virtual ~GroupFaultPlan() = default;

 protected:
  // A stalled sync takes up to `slow_sync`.
  GroupFaultPlan(World& world, const broker::group::Config& config, base::Duration slow_sync);

  // Returns whether the groups became stable. If they did not, the run has failed.
  template <class Consumer>
  bool run_plan(const std::vector<std::unique_ptr<Consumer>>& consumers) {
    for (const auto& consumer : consumers) consumer->start();
    run_with_faults();
    std::vector<std::string> group_ids;
    for (const auto& consumer : consumers) {
      group_ids.push_back(consumer->group());
      consumer->set_faulty(false);
      // Some consumers stop silently, which their group has to notice. The first of each group
      // stays.
      const auto first = std::ranges::find(consumers, consumer->group(), &Consumer::group);
      if (*first != consumer && random_.chance(1, 4)) consumer->retire();
    }
    return await_stable_groups(group_ids);
  }

  // A workload may add its own fault before each fault of the coordinator.
  virtual void before_fault() {}
  // The following are called only while the server is up.
  virtual bool has_same_members(const broker::group::Group& live,
                                const broker::group::Group& replayed) const = 0;
  virtual bool everybody_settled() = 0;
  // Describes the groups and consumers for the message of a failure.
  virtual std::string states() = 0;

  World& world_;
  base::Random random_;
  ShardServer server_;

 private:
  void run_with_faults();
  bool await_stable_groups(const std::vector<std::string>& group_ids);
  void schedule_fault();
  void schedule_comparison();
  void compare_with_log();

  const base::Duration slow_sync_;
  bool faulty_ = true;
};

}  // namespace sim
