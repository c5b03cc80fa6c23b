// The records that a resync discards while the bucket has them.
#include <gtest/gtest.h>

#include <chrono>

#include "broker/tier/copy/test_copiers.h"

namespace broker::tier {
namespace {

class ResyncedCopy : public broker::test::Copying {
 protected:
  bool awaits_cut() { return leader().partition->tiers.state().awaits_cut; }

  // The bucket has the offsets below 6. The log is truncated after the broker's lease has run out.
  broker::test::TestCopier& discard_from(int offset) {
    copy_first(8);
    role.is_mirror = role.is_resyncing = true;
    elect_uncleanly(1);
    EXPECT_TRUE(awaits_cut());
    auto& copier = start_copier();
    copier.ownership.revoke("The bucket refuses writes.");
    run(copier);
    EXPECT_FALSE(awaits_cut());
    leader().partition->truncate(
        {.leader_epoch = role.set.leader_epoch, .reason = BatchDiffers{base::Offset(offset)}},
        *leader().executor, [](const Followed&) {});
    run(copier, std::chrono::seconds(1));
    return copier;
  }
};

// Goal: the resync waits until a restore would not bring the records back.
TEST_F(ResyncedCopy, WaitsThroughAnOutage) {
  shrink_isr(3);
  auto& copier = discard_from(3);
  EXPECT_TRUE(awaits_cut());
  copier.ownership.grant(base::Instant::max());
  run(copier);
  EXPECT_FALSE(awaits_cut());
  role.is_mirror = role.is_resyncing = false;
  run(restore(10, 0));
  EXPECT_EQ(extent(), "0 3 3");
}

// Goal: a manifest without the records counts only once no earlier leader can replace it.
TEST_F(ResyncedCopy, WaitsForAManifestOfItsOwn) {
  auto& copier = discard_from(7);
  EXPECT_TRUE(awaits_cut());
  copier.ownership.grant(base::Instant::max());
  run(copier);
  EXPECT_FALSE(awaits_cut());
}

// Goal: a failover during the wait does not make the leader continue behind the bucket's records.
TEST_F(ResyncedCopy, IsCutAfterAFailover) {
  const auto& first = discard_from(3);
  role.is_mirror = role.is_resyncing = false;
  elect(1);
  announce();
  auto& second = start_copier(first.copier.hand_over(role.set.leader_epoch));
  run(second);
  EXPECT_EQ(extent(), "0 0 3");
  EXPECT_EQ(remote_records(second), numbered(0, 3));
  EXPECT_EQ(open_losses(), "");
}

}  // namespace
}  // namespace broker::tier
