// The health of single partitions: their replicas, and whether coordinators have loaded them.
#include "controller/cluster/health/partition_health.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "controller/cluster/health/coordinator_loads.h"
#include "controller/cluster/relocation.h"
#include "controller/cluster/test_decide.h"

namespace controller::cluster {
namespace {

class PartitionStates : public Decide {
 protected:
  PartitionStates() {
    for (const int id : {1, 2, 3}) boot(id);
    create_on(kTopic, {{1, 2, 3}});
  }
  PartitionHealth health(const meta::Partition& state) const {
    return health_of(state, TopicRules::of({}, *image, settings));
  }

  static constexpr const char* kTopic = "__consumer_offsets";
};

// Goal: a partition counts in its worst state, and an unhealthy one of a coordinator blocks the
// relocation. Method: fence one replica after the other.
TEST_F(PartitionStates, WorsenAsReplicasFail) {
  EXPECT_EQ(health(partition(kTopic)), PartitionHealth::kHealthy);
  EXPECT_EQ(relocation_obstacle(*image), std::nullopt);
  fence(3);
  EXPECT_EQ(health(partition(kTopic)), PartitionHealth::kUnderReplicated);
  EXPECT_EQ(relocation_obstacle(*image), "__consumer_offsets-0 has a replica that is not in sync");
  fence(2);
  EXPECT_EQ(health(partition(kTopic)), PartitionHealth::kUnderMinIsr);
  fence(1);
  EXPECT_EQ(health(partition(kTopic)), PartitionHealth::kOffline);
  EXPECT_EQ(relocation_obstacle(*image), "__consumer_offsets-0 has no leader");
}

// Goal: a reassignment does not make a partition unhealthy. Method: add a replica outside the ISR.
TEST_F(PartitionStates, IgnoreReplicasThatAreBeingAdded) {
  meta::Partition state = partition(kTopic);
  state.replicas = ids({1, 2, 3, 4});
  state.adding = ids({4});
  EXPECT_EQ(health(state), PartitionHealth::kHealthy);
}

// Goal: only the latest report of the current leader counts, and its error has a bounded size.
// Method: send the same failure from a follower and from the leader, then a heartbeat without it.
TEST_F(PartitionStates, AreUnloadedByTheLeadersLatestReport) {
  CoordinatorLoads loads;
  proto::HeartbeatRequest request;
  auto* report = request.mutable_coordinators()->add_partitions();
  meta::to_proto(image->topic(kTopic)->id, report->mutable_topic_id());
  report->set_leader_epoch(partition(kTopic).leader_epoch.value());
  report->set_error(std::string(10'000, 'x'));
  request.set_broker_id(2);
  loads.take(request);
  EXPECT_TRUE(loads.unloaded(*image).empty());
  request.set_broker_id(1);
  loads.take(request);
  EXPECT_EQ(loads.unloaded(*image).at(0).error, std::string(500, 'x'));
  request.clear_coordinators();
  loads.take(request);
  EXPECT_TRUE(loads.unloaded(*image).empty());
}

}  // namespace
}  // namespace controller::cluster
