// The records that a resync discards while the bucket has them.
#include <gtest/gtest.h>

#include <chrono>

#include "broker/tier/copy/test_copiers.h"

namespace broker::tier {
namespace {

// The parameter is the feature version.
class ResyncedCopy : public broker::test::Copying, public testing::WithParamInterface<int> {
 protected:
  ResyncedCopy() { feature_version = static_cast<std::int16_t>(GetParam()); }

  Manifest newest() {
    return decode_manifest(bucket.objects.lower_bound(keys.manifests_folder())->second.bytes)
        .value();
  }
  bool awaits_cut() { return leader().partition->tiers.state().awaits_cut; }

  void truncate_at(int offset) {
    leader().partition->truncate(
        {.leader_epoch = role.set.leader_epoch, .reason = BatchDiffers{base::Offset(offset)}},
        *leader().executor, [](const Followed&) {});
  }

  // The bucket has the offsets below 6.
  broker::test::TestCopier& begin_resync() {
    copy_first(8);
    role.is_mirror = role.is_resyncing = true;
    elect_uncleanly(1);
    EXPECT_TRUE(awaits_cut());
    auto& copier = start_copier();
    run(copier);
    EXPECT_FALSE(awaits_cut());
    return copier;
  }

  // The log is truncated after the broker's lease has run out.
  broker::test::TestCopier& discard_from(int offset) {
    auto& copier = begin_resync();
    truncate_at(offset);
    run(copier);
    copier.ownership.revoke("The bucket refuses writes.");
    truncate_at(offset);
    run(copier, std::chrono::seconds(1));
    EXPECT_EQ(extent(), "0 0 " + std::to_string(offset));
    return copier;
  }

  void set_tiered(bool is_tiered) {
    config = std::make_shared<config::TopicConfig>(*config);
    config->remote_storage_enable = is_tiered;
    apply_config();
  }

  void fail_over() {
    role.is_mirror = role.is_resyncing = false;
    elect(1);
    announce();
  }
};

INSTANTIATE_TEST_SUITE_P(AtVersion, ResyncedCopy,
                         testing::Values(base::kLossLevel - 1, base::kLossLevel));

// Goal: release 7cd35a5 can read the manifest for as long as the cluster can return to it.
TEST_P(ResyncedCopy, CountsAsACutBeforeFinalization) {
  discard_from(3);
  EXPECT_EQ(newest().discarded_from, base::Offset(3));
  EXPECT_EQ(newest().cut_ms, GetParam() < base::kLossLevel ? newest().written_ms : 0);
}

TEST_P(ResyncedCopy, DiscardsNothingUntilTheManifestSaysSo) {
  auto& copier = begin_resync();
  copier.ownership.revoke("The bucket refuses writes.");
  for (int attempt = 0; attempt < 3; ++attempt) {
    truncate_at(3);
    run(copier);
  }
  EXPECT_EQ(extent(), "0 0 8");
}

// Goal: the manifest from before does not count when tiering is turned on again.
TEST_P(ResyncedCopy, WaitsForTheBucketAfterLeavingTiering) {
  role.has_left_tiering = role.has_bucket = true;
  auto& copier = begin_resync();
  copier.ownership.revoke("The bucket refuses writes.");
  set_tiered(false);
  truncate_at(3);
  run(copier);
  truncate_at(3);
  run(copier);
  EXPECT_EQ(extent(), "0 0 8");
  copier.ownership.grant(base::Instant::max());
  run(copier);
  truncate_at(3);
  run(copier);
  set_tiered(true);
  fail_over();
  run(start_copier());
  EXPECT_EQ(extent(), "0 0 3");
}

// Goal: the start of an empty manifest goes back before the log's, which it would raise later.
TEST_P(ResyncedCopy, LowersTheStartOfAClearedManifest) {
  role.has_left_tiering = role.has_bucket = true;
  auto& copier = begin_resync();
  free_copied(leader());
  set_tiered(false);
  run(copier);
  truncate_at(3);
  run(copier);
  EXPECT_EQ(extent(), "6 6 8");
  EXPECT_EQ(newest().start, base::Offset(3));
}

// Goal: a leader that knows nothing of the resync does not take the records back.
TEST_P(ResyncedCopy, IsCutAfterAFailoverAndARestart) {
  discard_from(3);
  fail_over();
  auto& second = start_copier();
  run(second);
  EXPECT_EQ(extent(), "0 0 3");
  EXPECT_EQ(remote_records(second), numbered(0, 3));
  EXPECT_EQ(open_losses(), "");
}

// Goal: neither does a restore, which names them.
TEST_P(ResyncedCopy, IsCutByARestore) {
  shrink_isr(3);
  discard_from(3);
  role.is_mirror = role.is_resyncing = false;
  auto& restored = restore(10, 0);
  run(restored);
  EXPECT_EQ(extent(), "0 3 3");
  EXPECT_EQ(remote_records(restored), numbered(0, 3));
  ASSERT_EQ(losses.size(), 1U);
  EXPECT_EQ(losses[0].start, base::Offset(3));
}

// Goal: records that a failover has kept are restored, although the resync had announced their end.
TEST_P(ResyncedCopy, KeepsWhatWasNotTruncated) {
  shrink_isr(3);
  auto& first = begin_resync();
  truncate_at(3);
  run(first);
  fail_over();
  run(start_copier());
  run(restore(10, 0));
  EXPECT_EQ(extent(), "0 6 6");
}

// Goal: so are they for a time at which the announcement still stood, also after a new leader's.
TEST_P(ResyncedCopy, KeepsThemForAnEarlierTime) {
  shrink_isr(3);
  auto& first = begin_resync();
  truncate_at(3);
  run(first);
  const base::WallMs announced_ms = newest().written_ms;
  const auto objects = bucket.objects;
  elect(1);
  announce();
  truncate_at(3);
  run(start_copier());
  fail_over();
  run(start_copier());
  bucket.objects.insert(objects.begin(), objects.end());
  run(restore(10, announced_ms + 1));
  EXPECT_EQ(extent(), "0 6 6");
}

// Goal: a later restore of the topic learns of it from the announcement and the next manifest.
TEST_P(ResyncedCopy, CountsAsACutIfItDiscardsUnlistedRecords) {
  auto& copier = discard_from(7);
  const Manifest announcement = newest();
  EXPECT_TRUE(awaits_cut());
  copier.ownership.grant(base::Instant::max());
  run(copier);
  EXPECT_GT(newest().cut_ms, announcement.cut_ms);
  EXPECT_TRUE(bucket.objects.contains(keys.manifest(announcement.name)));
}

TEST_P(ResyncedCopy, IsNamedByADrillIfNothingIsLeft) {
  shrink_isr(3);
  discard_from(0);
  role.is_mirror = role.is_resyncing = false;
  auto& drill = restore(10, 0);
  drill.ownership.set_read_only(true);
  run(drill);
  EXPECT_EQ(extent(), "0 0 0");
  ASSERT_EQ(losses.size(), 1U);
  EXPECT_EQ(losses[0].end, base::Offset(6));
}

// Goal: the resync waits until a restore would not bring the records back.
TEST_P(ResyncedCopy, WaitsThroughAnOutage) {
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
TEST_P(ResyncedCopy, WaitsForAManifestOfItsOwn) {
  begin_resync();
  elect(1);
  announce();
  auto& second = start_copier();
  second.ownership.revoke("The bucket refuses writes.");
  for (int attempt = 0; attempt < 2; ++attempt) {
    truncate_at(7);
    run(second);
  }
  EXPECT_EQ(extent(), "0 0 8");
  second.ownership.grant(base::Instant::max());
  run(second);
  truncate_at(7);
  run(second);
  EXPECT_EQ(extent(), "0 0 7");
  EXPECT_FALSE(awaits_cut());
}

// Goal: a failover during the wait does not make the leader continue behind the bucket's records.
TEST_P(ResyncedCopy, IsCutAfterAFailover) {
  const auto& first = discard_from(3);
  fail_over();
  auto& second = start_copier(first.copier.hand_over(role.set.leader_epoch));
  run(second);
  EXPECT_EQ(extent(), "0 0 3");
  EXPECT_EQ(remote_records(second), numbered(0, 3));
  EXPECT_EQ(open_losses(), "");
}

}  // namespace
}  // namespace broker::tier
