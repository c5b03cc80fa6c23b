// The assignor "simple" of share groups. It is pure, and the same input gives the same assignment.
//
// The partitions that have the same subscribers are distributed together. Each gets the same number
// of members, which is the smallest that leaves no subscriber without a partition. The subscribers'
// numbers of partitions differ by at most one. Within these rules, members keep what they have.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "broker/group/topics.h"
#include "common/base/uuid.h"

namespace broker::group {

struct ShareSubscriber {
  std::vector<base::Uuid> topics;  // Each occurs once, and is among the assignable ones.
  Partitions current;
};
using AssignablePartitions = std::map<base::Uuid, std::set<std::int32_t>>;

// Returns the partitions of each subscriber, in the same order.
std::vector<Partitions> assign_shares(const std::vector<ShareSubscriber>& subscribers,
                                      const AssignablePartitions& assignable);

}  // namespace broker::group
