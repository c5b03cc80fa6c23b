#include <gtest/gtest.h>

#include "tests/sim/cluster/share/share_workload.h"
#include "tests/sim/cluster/workloads.h"

namespace sim {
namespace {

// The seeds from 1 on, of which none may fail. Returns the digest of the first.
std::uint64_t run_seeds(void (*workload)(World&), std::uint64_t count) {
  std::uint64_t digest = 0;
  for (std::uint64_t seed = 1; seed <= count; ++seed) {
    World world(seed);
    workload(world);
    EXPECT_EQ(world.verdict(), Verdict::kGood) << "seed " << seed << ": " << world.why();
    if (world.failed()) break;
    if (seed == 1) digest = world.digest();
  }
  return digest;
}

// Goal: a replicated cluster keeps what it acknowledged whatever fails, and heals. Method: seeds of
// the whole-cluster workload, one of them twice: that run must be the same event for event.
TEST(ClusterSimulation, KeepsItsPromises) {
  const std::uint64_t digest = run_seeds(run_cluster, 6);
  EXPECT_EQ(run_seeds(run_cluster, 1), digest);
}

// Goal: what a coordinator confirmed is known to whoever comes after it, also when all brokers
// ended at once and the first to come back leads alone for a while.
TEST(ClusterSimulation, CoordinatorsForgetNothing) { run_seeds(run_coordinators, 12); }

// Goal: throttled copies neither hurt who is in sync nor keep moves from ending. Method: seeds of
// the workload of that name.
TEST(ClusterSimulation, ThrottlesOnlyWhoIsNotInSync) { run_seeds(run_throttled, 3); }
TEST(ClusterSimulation, ThrottlesNewReplicas) { run_seeds(run_throttled_reassignment, 1); }

// Goal: replicas that the controller moves of its own accord are not lost, and it comes to an end.
// Method: seeds of the workload of that name.
TEST(ClusterSimulation, BalancesBetweenFaults) { run_seeds(run_balance, 10); }

// Goal: a partition of one replica goes on while it moves, and loses nothing by it, as in Apache
// Kafka: the leader is the only one in sync until the other has caught up. Method: seeds of the
// workload of that name.
TEST(ClusterSimulation, MovesTheOnlyReplica) { run_seeds(run_lone_moves, 3); }

// Goal: whoever loses a leader hears of the next one when it asks, not a second later. Method:
// seeds of the workload of that name.
TEST(ClusterSimulation, TellsOfTheNextLeader) { run_seeds(run_lost_leader, 5); }

// Goal: whoever waits for a leader that fell silent hears of the next one, and nobody else is hurt
// by that. Method: seeds of the workload of that name.
TEST(ClusterSimulation, TellsOfASilentLeader) { run_seeds(run_silent_leader, 5); }

// Goal: a flipped bit costs no record, no write and no replica, and is repaired if any replica has
// the batch intact. Method: seeds of the workload of that name.
TEST(ClusterSimulation, SurvivesFlippedBits) { run_seeds(run_rot, 8); }

// Goal: damage to a header or a marker that no replica has intact stops neither a new replica nor
// writes. Method: three seeds for each kind of damage.
TEST(ClusterSimulation, GetsPastDamagedHeaders) { run_seeds(run_damaged_headers, 18); }

// Goal: one sick controller of three is no matter to anybody else. Method: seeds of the workload of
// that name.
TEST(ClusterSimulation, LivesWithASickController) { run_seeds(run_sick_controllers, 3); }

// Goal: whatever min.insync.replicas is while brokers come and go, nothing acknowledged is lost.
// Method: seeds of the workload of that name.
TEST(ClusterSimulation, ChangesTheMinimumAtAnyTime) { run_seeds(run_changing_minimum, 6); }

// Goal: ACLs and passwords hold on every broker, whoever dies. Method: some seeds.
TEST(ClusterSimulation, GoesByTheLatestRights) { run_seeds(run_access, 4); }

// Goal: what was acknowledged is found at once, also with acks=1. Method: some seeds.
TEST(ClusterSimulation, FindsWhatWasJustWritten) { run_seeds(run_lookups, 8); }

// Goal: the operator can rely on a topic's ID to show that it is older than a namespace.
TEST(ClusterSimulation, NeverOverstatesTheAgeOfATopic) { run_seeds(run_topic_ages, 3); }

// Goal: a share group loses no record and repeats none that is finished. Method: some seeds.
TEST(ClusterSimulation, SharesAQueue) { run_seeds(run_share, 4); }

}  // namespace
}  // namespace sim
