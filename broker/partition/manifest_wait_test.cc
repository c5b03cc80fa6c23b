// When a restarted replica of a tiered topic waits for its manifest. The tests play the copier.
#include <gtest/gtest.h>

#include "broker/partition/test_tiers.h"

namespace broker {
namespace {

using namespace std::chrono_literals;

// All three replicas have the same records, and have restarted after a clean stop.
class ManifestWait : public ::testing::Test, protected test::TieredReplicas {
 protected:
  ManifestWait() {
    commit(3);
    for (auto& each : all) {
      each->trust_at_boot = LogTrust::kUnconfirmed;
      each->crash();
      each->boot(30);
    }
    lead(1);
  }
  void lead(int id) {
    elect(id);
    announce();
  }
  PartitionTiers& tiers() { return leader().partition->tiers; }
  bool appends_after(base::Duration span) {
    world.run_for(span);
    leader().partition->on_time(world.now());
    return append(leader(), "new").error == wire::ErrorCode::kNone;
  }
};

// Goal: an outage delays the first append by a bounded time.
TEST_F(ManifestWait, EndsDuringAnOutage) {
  tiers().report(role.set.leader_epoch, {.is_bucket_failing = true, .has_problem = true});
  EXPECT_FALSE(appends_after(9s));
  EXPECT_TRUE(appends_after(1s));
}

// Goal: a manifest that only waits for its turn gets more time.
TEST_F(ManifestWait, IsLongerWhileTheBucketWorks) {
  tiers().report(role.set.leader_epoch, {});
  EXPECT_FALSE(appends_after(29s));
  EXPECT_TRUE(appends_after(1s));
}

// Goal: a leader that is known to be behind stops serving, and waits in later epochs too.
TEST_F(ManifestWait, NeverEndsBehindTheBucket) {
  tiers().end_manifest_wait(role.set.leader_epoch);
  tiers().hold_for_manifest(role.set.leader_epoch);
  EXPECT_FALSE(appends_after(1min));
  lead(1);
  EXPECT_FALSE(appends_after(1min));
  tiers().end_manifest_wait(role.set.leader_epoch);
  EXPECT_TRUE(appends_after(0s));
}

// Goal: an election needs the bucket only if the replica has not followed a serving leader.
TEST_F(ManifestWait, IsSparedAFollowerOfAServingLeader) {
  tiers().end_manifest_wait(role.set.leader_epoch);
  fetch(at(2));
  lead(3);
  EXPECT_FALSE(appends_after(0s));
  lead(2);
  EXPECT_TRUE(appends_after(0s));
}

}  // namespace
}  // namespace broker
