#include "broker/replica/truncation.h"

#include <gtest/gtest.h>

#include <string>

#include "broker/replica/test_replica_state.h"

namespace broker {
namespace {

using base::LeaderEpoch;
using base::Offset;

struct TruncationPlan : testing::Test, test::StatedReplica {
  TruncationPlan() { elect(2, 5); }
  std::string plan(const TruncationReason& reason) const {
    const auto planned = plan_truncation(reason, state, log);
    if (!planned) return "refused";
    return (planned->empties ? "empty at " : "end at ") + std::to_string(planned->to.value());
  }
  static EpochDiverges diverges(int epoch, int end) { return {{LeaderEpoch(epoch), Offset(end)}}; }
};

// Goal: each reason gives its offset, and an impossible answer of the leader is refused.
TEST_F(TruncationPlan, FollowsTheReason) {
  EXPECT_EQ(plan(StartsOver{Offset(500)}), "empty at 500");
  EXPECT_EQ(plan(StartsOver{}), "refused");
  EXPECT_EQ(plan(diverges(4, 90)), "end at 90");
  EXPECT_EQ(plan(diverges(3, 90)), "end at 60");
  EXPECT_EQ(plan(diverges(2, 5)), "empty at 5");
  EXPECT_EQ(plan(diverges(4, 100)), "refused");
  EXPECT_EQ(plan(diverges(4, -1)), "refused");
  EXPECT_EQ(plan(BatchDiffers{Offset(90)}), "end at 90");
  EXPECT_EQ(plan(BatchDiffers{Offset(8)}), "empty at 8");
}

// Goal: a log skips only remote records that are ahead of it and that an earlier leader wrote.
TEST_F(TruncationPlan, SkipsRemoteRecords) {
  EXPECT_EQ(plan(SkipsRemote{Offset(0), Offset(200), LeaderEpoch(5)}), "empty at 200");
  EXPECT_EQ(plan(SkipsRemote{Offset(0), Offset(100), LeaderEpoch(5)}), "refused");
  EXPECT_EQ(plan(SkipsRemote{Offset(0), Offset(200), LeaderEpoch(6)}), "refused");
  elect(1, 6);
  EXPECT_EQ(plan(SkipsRemote{Offset(0), Offset(200), LeaderEpoch(6)}), "refused");
  log.local_start = Offset(70);
  EXPECT_EQ(plan(diverges(2, 60)), "empty at 10");
}

// Goal: a truncation does not leave lost offsets at the end of the log.
TEST_F(TruncationPlan, EndsTheLogBeforeAGap) {
  log.end_of_records = [](Offset below) { return below == Offset(90) ? Offset(70) : Offset(10); };
  EXPECT_EQ(plan(diverges(4, 90)), "end at 70");
  EXPECT_EQ(plan(diverges(2, 60)), "empty at 10");
}

// Goal: a compacted mirror that loses committed records is copied again.
TEST_F(TruncationPlan, EmptiesACompactedMirror) {
  log.is_compacted = role.is_mirror = true;
  elect(2, 6);
  EXPECT_EQ(plan(diverges(4, 90)), "end at 90");
  EXPECT_EQ(plan(diverges(4, 70)), "empty at 10");
}

// Goal: committed records are given up only after an unclean election.
TEST_F(TruncationPlan, ProtectsCommittedRecords) {
  EXPECT_EQ(first_lost_by_leader(diverges(4, 80), state, log), std::nullopt);
  EXPECT_EQ(first_lost_by_leader(diverges(4, 79), state, log), Offset(79));
  EXPECT_EQ(first_lost_by_leader(StartsOver{Offset(0)}, state, log), Offset(0));
  EXPECT_EQ(first_lost_by_leader(SkipsRemote{}, state, log), std::nullopt);
  role.protected_from = LeaderEpoch(6);
  elect(2, 6);
  EXPECT_EQ(first_lost_by_leader(diverges(4, 79), state, log), std::nullopt);
}

}  // namespace
}  // namespace broker
