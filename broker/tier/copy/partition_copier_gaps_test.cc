// Copiers of real partitions against a simulated bucket that lacks objects, or that they only read.
#include <gtest/gtest.h>

#include "broker/tier/copy/test_copiers.h"

namespace broker::tier {
namespace {

using base::Offset;
using test::TestCopier;

class Gaps : public test::Copying {
 protected:
  // The bucket lacks the offsets 4 to 7, which the new leader has freed. `complete_` has them.
  TestCopier& lead_with_outdated_bucket() {
    TestCopier& first = copy_first(5);
    const auto outdated = bucket.objects;
    commit(4);
    run(first);
    replicate();
    free_copied(at(2));
    complete_ = std::exchange(bucket.objects, outdated);
    TestCopier& copier = elect_and_start(2);
    commit(2);
    return copier;
  }
  void erase_segment(TestCopier& copier, std::int64_t offset) {
    bucket.objects.erase(keys.log(*copier.copier.manifest()->find(Offset(offset))));
    copier.copier.want_audit();
  }
  void erase_manifests() {
    complete_ = bucket.objects;
    std::erase_if(bucket.objects,
                  [](const auto& each) { return each.first.ends_with(".manifest"); });
  }
  static auto all_but(std::int64_t start, std::int64_t end) {
    auto records = numbered(0, start);
    records.merge(numbered(end, 10));
    return records;
  }

  decltype(sim::SimBucket::objects) complete_;
};

TEST_F(Gaps, ObjectsThatArriveLateCloseTheGap) {
  TestCopier& copier = lead_with_outdated_bucket();
  run(copier);
  EXPECT_EQ(open_losses(), "gap: t-0, offsets 4 to 7");
  EXPECT_EQ(copier.copier.manifest()->end, Offset(4));
  bucket.objects.merge(complete_);
  run(copier);
  EXPECT_EQ(remote_records(copier), numbered(0, 10));
  EXPECT_EQ(open_losses(), "");
}

TEST_F(Gaps, CopyingGoesOnOnceTheGapIsGivenUp) {
  TestCopier& copier = lead_with_outdated_bucket();
  run(copier);
  losses.at(0).is_acknowledged = true;
  run(copier);
  EXPECT_EQ(remote_records(copier), all_but(4, 8));
  EXPECT_EQ(extent(), "0 8 11");
}

TEST_F(Gaps, ADropExcusesOnlyItsOwnOffsets) {
  TestCopier& copier = lead_with_outdated_bucket();
  losses = {{.kind = meta::LossKind::kDropped,
             .start = Offset(4),
             .end = Offset(6),
             .is_acknowledged = true}};
  run(copier);
  EXPECT_EQ(open_losses(), "gap: t-0, offsets 6 to 7");
  losses.front().end = Offset(8);
  run(copier);
  EXPECT_EQ(remote_records(copier), all_but(4, 8));
}

TEST_F(Gaps, AMissingSegmentIsSkippedOnlyOnceItIsGivenUp) {
  TestCopier& copier = copy_first(11);
  free_copied(leader());
  erase_segment(copier, 4);
  run(copier);
  EXPECT_EQ(open_losses(), "gap: t-0, offsets 4 to 5");
  EXPECT_EQ(copier.status().remote_segments, 5U);
  losses.at(0).is_acknowledged = true;
  run(copier);
  EXPECT_EQ(remote_records(copier), all_but(4, 6));
}

TEST_F(Gaps, GivingUpDoesNotHoldForRecordsThatHaveComeBack) {
  TestCopier& copier = copy_first(11);
  free_copied(leader());
  complete_ = bucket.objects;
  for (const int offset : {2, 4}) erase_segment(copier, offset);
  run(copier);
  bucket.objects.insert(complete_.begin(), complete_.end());
  losses.at(0).is_acknowledged = true;
  run(copier);
  EXPECT_EQ(remote_records(copier), numbered(0, 10));
  for (const int offset : {2, 4}) erase_segment(copier, offset);
  run(copier);
  EXPECT_EQ(open_losses(), "gap: t-0, offsets 2 to 5");
  bucket.objects.merge(complete_);
  erase_segment(copier, 4);
  run(copier);
  copier.copier.want_audit();
  run(copier);
  ASSERT_EQ(open_losses(), "gap: t-0, offsets 4 to 5");
  losses.at(0).is_acknowledged = true;
  run(copier);
  EXPECT_EQ(remote_records(copier), all_but(4, 6));
  EXPECT_EQ(losses.size(), 1U);
}

TEST_F(Gaps, AGapStaysTheSameWhileTheStartMovesIntoIt) {
  TestCopier& copier = copy_first(11);
  free_copied(leader());
  for (const int offset : {2, 4}) erase_segment(copier, offset);
  run(copier);
  copier.move_start(leader().partition, Offset(4));
  copier.copier.want_audit();
  run(copier);
  EXPECT_EQ(open_losses(), "gap: t-0, offsets 2 to 5");
}

TEST_F(Gaps, ALogThatIsNotTieredDoesNotSilentlyClearRecordsThatItNeverHad) {
  shrink_isr(3);
  copy_first(7);
  config = std::make_shared<config::TopicConfig>(*config);
  config->remote_storage_enable = false;
  apply_config();
  role.has_left_tiering = true;
  elect_uncleanly(3);
  TestCopier& copier = start_copier();
  run(copier);
  EXPECT_EQ(count_keys(".log"), 3U);
  commit(1);
  run(copier);
  EXPECT_EQ(std::tuple(open_losses(), count_keys(".log")),
            std::tuple("cut: t-0, offsets 0 to 5", 3U));
}

TEST_F(Gaps, LostIndexesCostNoRecords) {
  shrink_isr(3);
  const auto manifest = copy_first(11).copier.manifest();
  bucket.objects.erase(keys.indexes(*manifest->find(Offset(6))));
  bucket.objects.at(keys.indexes(manifest->tail.back())).bytes.resize(5);
  TestCopier& copier = restore(1000, 0);
  run(copier);
  EXPECT_EQ(std::tuple(open_losses(), extent()), std::tuple("", "0 10 10"));
  EXPECT_EQ(remote_records(copier), numbered(0, 10));
  EXPECT_EQ(count_keys(".indexes"), 6U);
}

TEST_F(Gaps, ARestoredPartitionServesThoughItsLastSegmentCannotBeIndexed) {
  shrink_isr(3);
  const RemoteSegment last = copy_first(7).copier.manifest()->tail.back();
  bucket.objects.erase(keys.indexes(last));
  bucket.objects.at(keys.log(last)).bytes.back() ^= 1;
  run(restore(1000, 0));
  EXPECT_EQ(std::tuple(open_losses(), extent()), std::tuple("gap: t-0, offsets 4 to 5", "0 6 6"));
}

// Goal: it is reported once, from where the bucket ends, and also if the elected leader dies first.
TEST_F(Gaps, AnUncleanElectionIsALoss) {
  shrink_isr(3);
  copy_first(7);
  elect_uncleanly(3);
  const auto lead = [this, unclean_epoch = role.set.leader_epoch] {
    role.set.leader_epoch = role.set.leader_epoch + 1;
    ++role.set.partition_epoch;
    tell(leader());
    TestCopier& copier = start_copier();
    copier.copier.set_unclean_epoch(unclean_epoch);
    run(copier);
    commit(4);
    run(copier);
  };
  lead();
  EXPECT_EQ(open_losses(), "unclean: t-0, offsets from 6");
  losses.clear();
  lead();
  EXPECT_EQ(open_losses(), "");
}

TEST_F(Gaps, TheLeaderWritesAgainWhatItStillHas) {
  TestCopier& copier = copy_first(11);
  erase_segment(copier, 4);
  erase_manifests();
  run(copier);
  EXPECT_EQ(remote_records(copier), numbered(0, 10));
  EXPECT_EQ(std::tuple(open_losses(), copied(leader())), std::tuple("", 10));
}

// Goal: until the bucket has the records again, no leader frees them or unlists their successors.
TEST_F(Gaps, AnElectionDuringARepairLosesNothing) {
  TestCopier& first = copy_first(11);
  bucket.choose_fault = [](const sim::SimBucket::Request& request) {
    using enum sim::SimBucket::Fault;
    return request.key.ends_with(".rsm-manifest") ? kRefused : kNone;
  };
  erase_segment(first, 4);
  run(first);
  EXPECT_EQ(first.copier.manifest()->end, Offset(10));
  replicate();
  TestCopier& second = elect_and_start(2);
  run(second);
  EXPECT_EQ(std::tuple(open_losses(), copied(leader())), std::tuple("gap: t-0, offsets 4 to 5", 0));
  bucket.choose_fault = nullptr;
  run(second);
  EXPECT_EQ(remote_records(second), numbered(0, 10));
  EXPECT_EQ(std::tuple(open_losses(), copied(leader())), std::tuple("", 10));
}

// Goal: only what no disk has is lost. Method: the local log starts inside a merged segment.
TEST_F(Gaps, GivingUpKeepsThePartOfASegmentThatTheDiskHas) {
  TestCopier& copier = copy_first(9);
  copier.config.merge_segments = 2;
  copier.config.backup_retention_ms = 0;
  commit(2);
  run(copier);
  set_copied(6);
  free_copied(leader());
  for (const int offset : {4, 8}) erase_segment(copier, offset);
  run(copier);
  copier.copier.want_audit();
  run(copier);
  ASSERT_EQ(open_losses(), "gap: t-0, offsets 4 to 7");
  losses.at(0).is_acknowledged = true;
  run(copier);
  EXPECT_EQ(remote_records(copier), all_but(4, 6));
  EXPECT_EQ(std::tuple(open_losses(), copied(leader())), std::tuple("", 10));
}

TEST_F(Gaps, AnEmptyLogContinuesBehindTheSegmentsThatAreGivenUp) {
  shrink_isr(3);
  copy_first(7);
  erase_manifests();
  elect_uncleanly(3);
  TestCopier& copier = start_copier();
  run(copier);
  ASSERT_EQ(open_losses(), "gap: t-0, offsets 0 to 5");
  losses.at(0).is_acknowledged = true;
  run(copier);
  EXPECT_EQ(std::tuple(open_losses(), extent()), std::tuple("", "6 6 6"));
}

TEST_F(Gaps, ADrillSkipsWhatIsGivenUp) {
  shrink_isr(3);
  erase_segment(copy_first(11), 4);
  TestCopier& drill = restore(1000, leader().clock.wall_ms());
  drill.ownership.set_read_only(true);
  run(drill);
  losses.at(0).is_acknowledged = true;
  for (int audits = 0; audits < 2; ++audits, drill.copier.want_audit()) {
    run(drill);
    EXPECT_EQ(remote_records(drill), all_but(4, 6));
    EXPECT_EQ(open_losses(), "");
  }
}

TEST_F(Gaps, ACloneReadsOnlyItsPartOfAMergedSegment) {
  TestCopier& owner = copy_first(7);
  owner.config.merge_segments = 4;
  owner.config.backup_retention_ms = 0;
  free_copied(leader());
  commit(4);
  run(owner);
  set_copied(6);
  TestCopier& clone = start_copier();
  clone.ownership.set_read_only(true);
  run(clone);
  EXPECT_EQ(remote_records(clone), numbered(0, 6));
}

TEST_F(Gaps, ARestoreDoesNotTakeSegmentsWithoutAManifestForAnEmptyLog) {
  shrink_isr(3);
  copy_first(3);
  erase_manifests();
  TestCopier& copier = restore(1000, 0);
  run(copier);
  EXPECT_EQ(open_losses(), "gap: t-0, offsets from 0");
  EXPECT_FALSE(leader().partition->bounds().is_leader);
  bucket.objects.merge(complete_);
  run(copier);
  EXPECT_EQ(std::tuple(open_losses(), extent()), std::tuple("", "0 2 2"));
}

TEST_F(Gaps, ARestoredPartitionServesOnceItsDamagedManifestIsGivenUp) {
  shrink_isr(3);
  copy_first(5);
  bucket.objects.rbegin()->second.bytes.back() ^= 1;
  TestCopier& copier = restore(1000, 0);
  run(copier);
  losses.at(0).is_acknowledged = true;
  losses.push_back({.end = Offset(4), .message = "The backup knows these records."});
  run(copier);
  EXPECT_FALSE(leader().partition->bounds().is_leader);
  losses.at(1).is_acknowledged = true;
  run(copier);
  EXPECT_EQ(extent(), "4 4 4");
  EXPECT_TRUE(leader().partition->bounds().is_leader);
  EXPECT_EQ(std::tuple(open_losses(), copier.status().error), std::tuple("", ""));
}

TEST_F(Gaps, ARestoreToATimeUndoesADeletionWhileItsObjectsAreKept) {
  shrink_isr(3);
  TestCopier& old = copy_first(7);
  old.config.deleted_retention_ms = 60'000;
  const base::WallMs time = leader().clock.wall_ms();
  commit(4);
  run(old);
  old.move_start(leader().partition, Offset(10));
  run(old);
  ASSERT_EQ(old.status().remote_segments, 0U);
  TestCopier& copier = restore(1000, time);
  run(copier);
  EXPECT_EQ(remote_records(copier), numbered(0, 6));
}

TEST_F(Gaps, ADrillWritesNothingAndFollowsTheOwnersMerges) {
  shrink_isr(3);
  TestCopier& owner = copy_first(11);
  const base::WallMs time = leader().clock.wall_ms();
  const auto unmerged = bucket.objects;
  owner.config.merge_segments = 4;
  owner.config.backup_retention_ms = 0;
  commit(2);
  run(owner);
  EXPECT_EQ(remote_records(owner), numbered(0, 12));
  EXPECT_EQ(count_keys(".log"), 3U);
  const auto merged = std::exchange(bucket.objects, unmerged);

  TestCopier& drill = restore(1000, time);
  drill.ownership.set_read_only(true);
  const auto puts = bucket.count(sim::SimBucket::Operation::kPut);
  run(drill);
  commit(4);
  bucket.objects = merged;
  drill.copier.want_audit();
  run(drill);
  EXPECT_EQ(remote_records(drill), numbered(0, 10));
  EXPECT_EQ(std::tuple(open_losses(), drill.status().error), std::tuple("", ""));
  EXPECT_EQ(bucket.count(sim::SimBucket::Operation::kPut), puts);
}

}  // namespace
}  // namespace broker::tier
