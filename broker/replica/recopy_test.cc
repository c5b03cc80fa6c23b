#include "broker/replica/recopy.h"

#include <gtest/gtest.h>

#include "broker/replica/test_replica_state.h"

namespace broker {
namespace {

using base::LeaderEpoch;
using base::Offset;

// Broker 1 leads, broker 2 is in sync, and broker 3 is not.
struct Recopy : testing::Test, test::StatedReplica {
  Recopy() {
    role.set.replicas.emplace_back(3);
    elect(1, 5);
  }
  std::optional<CopyTerms> fetch(int id, int end, const CopyTerms& terms = {},
                                 int epoch = 4) const {
    return demand_recopy(state, leader,
                         {base::BrokerId(id), Offset(end), LeaderEpoch(epoch), terms});
  }

  LeaderCompaction leader{.is_compacted = true, .removed_end = Offset(50)};
};

// Goal: a follower below the last removal goes on only with the stamp of this leader and removal.
TEST_F(Recopy, AStampLastsUntilTheNextRemovalOrLeader) {
  EXPECT_FALSE(fetch(3, 50));
  const CopyTerms first = fetch(3, 49).value();
  EXPECT_EQ(first.removed_end, Offset(50));
  EXPECT_FALSE(fetch(3, 20, first));
  ++leader.removal_count;
  const CopyTerms second = fetch(3, 20, first).value();
  elect(1, 6);
  EXPECT_TRUE(fetch(3, 20, second));
  EXPECT_FALSE(fetch(3, 50, second));
}

// Goal: an empty log that a mirror's former leader began at a later offset does not continue there,
// because it would lack the records that were written below since the failover.
TEST_F(Recopy, AnEmptyLogOfAFormerMirrorBeginsAtTheLeadersStart) {
  const auto starts_over = [this](int end) {
    return may_be_on_abandoned_branch(state, log.start, {base::BrokerId(3), Offset(end)});
  };
  EXPECT_FALSE(starts_over(70));
  role.promoted_epoch = LeaderEpoch(6);
  elect(1, 6);
  EXPECT_TRUE(starts_over(70));
  EXPECT_FALSE(starts_over(10));
}

// Goal: a follower that has missed a new copy of an uncompacted mirror does not continue the old
// one.
TEST_F(Recopy, AMirrorsGenerationCountsWhereverTheFollowerEnds) {
  leader = {.generation = 7};
  EXPECT_FALSE(fetch(3, 90));
  role.is_mirror = true;
  elect(1, 6);
  EXPECT_TRUE(fetch(3, 90));
  role.is_mirror = false;
  role.promoted_epoch = LeaderEpoch(7);
  elect(1, 7);
  EXPECT_TRUE(fetch(3, 90));
  EXPECT_FALSE(fetch(2, 90));
}

// Goal: a new leader's high watermark may be too low and its `removed_end` too high. Neither lets
// an absent replica pass, nor empties one that may be elected.
TEST_F(Recopy, SparesReplicasThatMayLead) {
  leader.removed_end = Offset(500);
  EXPECT_TRUE(fetch(3, 90));
  EXPECT_FALSE(fetch(3, 100));
  EXPECT_FALSE(fetch(2, 90));
  role.set.elr = {base::BrokerId(3)};
  elect(1, 6);
  EXPECT_FALSE(fetch(3, 90));
}

// Goal: after an unclean election, each other replica of a compacted topic is copied again once.
TEST_F(Recopy, AnUncleanElectionBeginsAGeneration) {
  role.protected_from = LeaderEpoch(6);
  elect(1, 6);
  const CopyTerms terms = fetch(3, 100).value();
  elect(1, 7);
  EXPECT_FALSE(fetch(3, 100, terms));
  EXPECT_FALSE(fetch(3, 100, {}, 6));
  EXPECT_FALSE(fetch(2, 100));
  leader.is_compacted = false;
  EXPECT_FALSE(fetch(3, 100));
}

// Goal: an in-sync follower with another generation is emptied only if all its records are
// mirrored.
TEST_F(Recopy, AResyncReachesInSyncFollowers) {
  leader.generation = next_generation(0, LeaderEpoch(5));
  EXPECT_FALSE(fetch(2, 100));
  role.is_mirror = true;
  elect(1, 6);
  EXPECT_FALSE(fetch(2, 100, fetch(2, 100).value()));
  role.is_mirror = false;
  role.promoted_epoch = LeaderEpoch(7);
  elect(1, 7);
  EXPECT_TRUE(fetch(2, 100));
  EXPECT_FALSE(fetch(2, 100, {}, 7));
}

// Goal: leaders and followers wait for a replica outside the ISR. The operator can give up one that
// is offline, but its copy is awaited once its broker is back.
TEST_F(Recopy, TheCleanerWaitsForReplicasOutsideTheIsr) {
  for (const int leader_id : {1, 2}) {
    elect(leader_id, 5 + leader_id);
    EXPECT_TRUE(keeps_tombstones(state, true));
    EXPECT_FALSE(keeps_tombstones(state, false));
    state.on_live(std::make_shared<LiveBrokers>(LiveBrokers{{base::BrokerId(3), {}}}));
    EXPECT_TRUE(keeps_tombstones(state, false));
  }
  role.set.isr = role.set.replicas;
  elect(2, 7);
  EXPECT_FALSE(keeps_tombstones(state, true));
}

}  // namespace
}  // namespace broker
