#include "cli/text/replica_plan.h"

#include <gtest/gtest.h>

namespace cli {
namespace {

using BrokerIds = std::vector<std::int32_t>;

// Goal: new replicas go to other racks first, then to the emptiest broker that takes them. Method:
// an empty broker in the leader's rack, an empty one that is down, and two others.
TEST(ReplicaPlan, AddsByRackThenByLoad) {
  ReplicaHosts hosts{
      {1, {"a", 5}}, {2, {"a", 0}}, {3, {"b", 9}}, {4, {"b", 9}}, {5, {"c", 0, false}}};
  const PartitionReplicas alone{{1}, {1}, 1};
  EXPECT_EQ(with_replication_factor(alone, 2, hosts), (BrokerIds{1, 3}));
  EXPECT_EQ(with_replication_factor(alone, 3, hosts), (BrokerIds{1, 4, 2}));
  EXPECT_EQ(with_replication_factor(alone, 5, hosts).size(), 4U);
}

// Goal: fewer replicas keep the leader and those in sync, on as many racks as possible. Method: the
// leader is the fullest broker; one follower lags, or shares its rack.
TEST(ReplicaPlan, RemovesWhatIsMissedLeast) {
  ReplicaHosts hosts{{1, {"a", 1}}, {2, {"a", 99}}, {3, {"b", 50}}};
  EXPECT_EQ(with_replication_factor({{1, 2, 3}, {1, 2}, 2}, 2, hosts), (BrokerIds{1, 2}));
  EXPECT_EQ(with_replication_factor({{1, 2, 3}, {1, 2, 3}, 2}, 2, hosts), (BrokerIds{2, 3}));
  EXPECT_EQ(with_replication_factor({{1, 2, 3}, {1, 2, 3}, 2}, 1, hosts), (BrokerIds{2}));
}

}  // namespace
}  // namespace cli
