// Copiers of real partitions against the simulated bucket, through elections, faults and restores.
#include "broker/tier/copy/partition_copier.h"

#include <gtest/gtest.h>

#include "broker/tier/copy/log_review.h"
#include "broker/tier/copy/test_copiers.h"

namespace broker::tier {
namespace {

using namespace std::chrono_literals;
using base::Offset;
using sim::SimBucket;
using test::Copying;
using test::TestCopier;

TEST_F(Copying, CopiesClosedSegmentsAndDeletesOldManifests) {
  TestCopier& copier = copy_first(11);
  EXPECT_EQ(copied(leader()), 10);
  EXPECT_EQ(remote_records(copier), numbered(0, 10));
  for (const char* suffix : {".log", ".indexes", ".rsm-manifest"})
    EXPECT_EQ(count_keys(suffix), 5U);
  EXPECT_EQ(std::tuple(count_keys(".page"), count_keys(".manifest"), count_keys(".claim")),
            std::tuple(2U, 1U, 0U));
  EXPECT_EQ(copier.status().remote_segments, 5U);
  EXPECT_EQ(copier.status().lag_ms, 0);
}

TEST_F(Copying, AnIdleLeaderWritesNothingAndABusyOneContinues) {
  copy_first(11);
  const auto puts = bucket.count(SimBucket::Operation::kPut);
  TestCopier& second = elect_and_start(2);
  run(second);
  // It had not heard the copied offset, so it needed a claim and a manifest of its own.
  EXPECT_EQ(copied(leader()), 10);
  const auto after_takeover = bucket.count(SimBucket::Operation::kPut);
  EXPECT_EQ(after_takeover, puts + 2);
  replicate();
  TestCopier& third = elect_and_start(3);
  run(third);
  EXPECT_EQ(bucket.count(SimBucket::Operation::kPut), after_takeover);
  EXPECT_EQ(remote_records(third), numbered(0, 10));
  commit(4);
  run(third);
  EXPECT_EQ(remote_records(third), numbered(0, 14));
  EXPECT_EQ(count_keys(".log"), 7U);
}

TEST_F(Copying, ANewLeaderFreesNothingAboveItsHighWatermark) {
  for (int i = 0; i < 3; ++i) append(leader(), std::to_string(i));
  flush(leader());
  // The followers acknowledge the records, and 2 does not hear that they are committed.
  for (const int id : {2, 3}) catch_up(at(id));
  TestCopier& old = start_copier();
  run(old);
  ASSERT_EQ(copied(leader()), 2);
  elect(2);
  announce();
  ASSERT_LT(leader().partition->bounds().visible.value(), 2);
  TestCopier& next = start_copier();
  run(next);
  EXPECT_EQ(copied(leader()), -1);
  replicate();
  run(next);
  EXPECT_EQ(copied(leader()), 2);
}

TEST_F(Copying, ADeposedLeaderDoesNotActOnItsLateManifest) {
  TestCopier& old = copy_first(3);
  commit(4);
  elect(2);
  tell(at(2));
  tell(at(3));
  catch_up(at(3));
  TestCopier& next = start_copier();
  run(next);
  run(old);
  EXPECT_EQ(copied(at(1)), 2);
  EXPECT_EQ(old.raised_to, 1);
  EXPECT_TRUE(old.status().error.contains("has stopped copying"));
  EXPECT_EQ(remote_records(next), numbered(0, 6));
}

TEST_F(Copying, AnEpochThatTheBucketHasSeenIsRaisedAndNotUsedAgain) {
  copy_first(3);
  copiers.clear();
  commit(2);
  const auto puts = bucket.count(SimBucket::Operation::kPut);
  TestCopier& again = start_copier();
  run(again);
  EXPECT_EQ(again.raised_to, 1);
  EXPECT_EQ(bucket.count(SimBucket::Operation::kPut), puts);
}

TEST_F(Copying, EveryFaultAtEveryRequestLosesNothing) {
  using enum SimBucket::Fault;
  bucket.faults.late_max = 300ms;
  for (const SimBucket::Fault fault : {kRefused, kAnswerLost, kHalfDone, kLate, kRepeated}) {
    for (int failing = 0; failing < 11; ++failing) {
      TestCopier& copier = elect_and_start(1 + (failing % 3));
      commit(2);
      bucket.choose_fault = [fault, left = failing](const SimBucket::Request&) mutable {
        return left-- == 0 ? fault : kNone;
      };
      run(copier, 1500ms);
      const std::int64_t end = leader().partition->bounds().end.value() - 2;
      ASSERT_EQ(remote_records(copier), numbered(0, end)) << failing;
      ASSERT_EQ(copier.status().error, "");
      copiers.clear();
    }
  }
}

TEST_F(Copying, ReportsAnOutageAndItsLagAndRecovers) {
  TestCopier& copier = copy_first(3);
  bucket.faults.error = io::ObjectError::Kind::kUnavailable;
  commit(4);
  run(copier);
  EXPECT_EQ(copied(leader()), 2);
  EXPECT_GE(copier.status().lag_ms, 3000);
  EXPECT_EQ(copier.table.failing().size(), 1U);
  bucket.faults.error.reset();
  run(copier);
  EXPECT_EQ(std::tuple(copied(leader()), copier.status().lag_ms, copier.status().error),
            std::tuple(6, 0, ""));
}

TEST_F(Copying, WaitsForOwnershipTheQuotaAndCopyingToBeEnabled) {
  TestCopier& copier = copy_first(3);
  commit(2);
  const auto puts = bucket.count(SimBucket::Operation::kPut);
  config->remote_copy_disable = true;
  run(copier);
  EXPECT_EQ(copier.status().lag_ms, 0);
  config->remote_copy_disable = false;
  copier.ownership.revoke("Another cluster owns the prefix.");
  run(copier);
  EXPECT_EQ(copier.status().error, "Another cluster owns the prefix.");
  EXPECT_EQ(remote_records(copier), numbered(0, 2));
  copier.quota_wait = 1h;
  copier.ownership.grant(base::Instant::max());
  run(copier);
  EXPECT_EQ(bucket.count(SimBucket::Operation::kPut), puts);
  copier.quota_wait = {};
  run(copier);
  EXPECT_EQ(copied(leader()), 4);
}

TEST_F(Copying, TheLagConfigsHoldSegmentsBack) {
  commit(7);
  const std::uint64_t record_size = leader().partition->bounds().size_bytes / 7;
  const auto due_end = [&](std::int64_t ms, std::int64_t bytes, base::WallMs now) {
    config->remote_copy_lag_ms = ms;
    config->remote_copy_lag_bytes = bytes;
    return review_log(*leader().partition, nullptr, now).due_end.value();
  };
  EXPECT_EQ(due_end(500, -1, 1499), 0);
  EXPECT_EQ(due_end(500, -1, 1500), 6);
  EXPECT_EQ(due_end(500, -1, 999), 6) << "The timestamps are in the future.";
  EXPECT_EQ(due_end(-1, static_cast<std::int64_t>(3 * record_size), 9999), 4);
  EXPECT_EQ(due_end(-1, -1, 9999), 0);
  TestCopier& copier = start_copier();
  copier.copier.set_due_end(Offset(4));
  run(copier);
  EXPECT_EQ(copied(leader()), 4);
}

TEST_F(Copying, RetentionCountsBothTiersOnceAndObjectsGoAfterTheGrace) {
  TestCopier& copier = copy_first(11);
  const auto record_size = static_cast<std::int64_t>(copier.status().remote_bytes / 10);
  config->retention_bytes = 5 * record_size;
  apply_config();
  const Offset start = review_log(*leader().partition, copier.copier.manifest().get(), 0).start;
  ASSERT_EQ(start, Offset(6));
  copier.move_start(leader().partition, start);
  run(copier, 300ms);
  EXPECT_EQ(remote_records(copier), numbered(6, 10));
  EXPECT_EQ(count_keys(".log"), 5U);
  run(copier);
  EXPECT_EQ(std::tuple(count_keys(".log"), count_keys(".page")), std::tuple(2U, 1U));
}

TEST_F(Copying, UncopiedSegmentsExpireUnlessRemoteOnesPrecedeThem) {
  commit(5);
  config->retention_ms = 10;
  apply_config();
  EXPECT_EQ(review_log(*leader().partition, nullptr, 5000).start, Offset(5));
  TestCopier& copier = start_copier();
  run(copier);
  free_copied(leader());
  EXPECT_EQ(review_log(*leader().partition, nullptr, 5000).start, Offset(0));
}

TEST_F(Copying, LeavingTieringDeletesEverySegment) {
  TestCopier& copier = copy_first(7);
  free_copied(leader());
  config = std::make_shared<config::TopicConfig>(*config);
  config->remote_storage_enable = false;
  apply_config();
  run(copier);
  // Nothing is deleted until the metadata also records that tiering was turned off.
  EXPECT_EQ(extent(), "0 6 7");
  role.has_left_tiering = true;
  announce();
  run(copier);
  EXPECT_EQ(extent(), "6 6 7");
  EXPECT_EQ(bucket.objects.size(), 1U);
  EXPECT_FALSE(copier.table.status({1, 1}, 0));
}

TEST_F(Copying, AnUncleanLeaderThatIsBehindContinuesAtTheManifestsEnd) {
  commit(3);
  elect(1);
  shrink_isr(3);
  copy_first(6);
  elect_uncleanly(3);
  TestCopier& copier = start_copier();
  run(copier);
  EXPECT_EQ(extent(), "0 8 8");
  commit(3);
  run(copier);
  EXPECT_EQ(remote_records(copier), numbered(0, 10));
}

TEST_F(Copying, AnUncleanLeaderThatHasDivergedKeepsOnlyTheSharedPart) {
  commit(5);
  elect(1);
  shrink_isr(3);
  copy_first(6);
  elect_uncleanly(3);
  leader().partition->tiers.end_manifest_wait(role.set.leader_epoch);
  for (const char* value : {"x", "y", "z", "z"}) append(leader(), value);
  replicate();
  TestCopier& copier = start_copier();
  copier.reaches_controller = false;
  run(copier);
  EXPECT_EQ(count_keys(".log"), 5U) << "Nothing is cut before the loss is recorded.";
  copier.reaches_controller = true;
  run(copier);
  EXPECT_EQ(open_losses(), "cut: t-0, offsets 5 to 9");
  auto expected = numbered(0, 5);
  expected.insert({{5, "x"}, {6, "y"}, {7, "z"}});
  EXPECT_EQ(remote_records(copier), expected);
  EXPECT_EQ(copier.copier.manifest()->find(Offset(4))->size, test::one_record("4").size());
  EXPECT_EQ(count_keys(".log"), 7U) << "The two segments that were dropped stay in the bucket.";
  EXPECT_NE(copier.copier.manifest()->cut_ms, 0);
}

TEST_F(Copying, RecordsOfAnEpochThatWasUsedTwiceAreNotTakenForTheBuckets) {
  commit(4);
  elect(1);
  shrink_isr(3);
  copy_first(7);
  copiers.clear();
  // Replica 3 and the metadata are as they were before the second epoch.
  role.leader = base::BrokerId(3);
  role.set.isr = {role.leader};
  ++role.set.partition_epoch;
  tell(leader());
  for (const char* value : {"x", "y", "z"}) append(leader(), value);
  replicate();
  TestCopier& first = start_copier();
  run(first);
  ASSERT_EQ(first.raised_to, 2);
  elect(3);
  tell(leader());
  TestCopier& second = start_copier(first.copier.hand_over(role.set.leader_epoch));
  run(second);
  auto expected = numbered(0, 4);
  expected.insert({{4, "x"}, {5, "y"}});
  EXPECT_EQ(remote_records(second), expected);
  EXPECT_EQ(extent(), "0 0 7");
}

TEST_F(Copying, ARestoreContinuesAtTheChosenTimeAndKeepsTheOldObjects) {
  shrink_isr(3);
  TestCopier& old = copy_first(7);
  const base::WallMs time = leader().clock.wall_ms();
  commit(4);
  run(old);
  auto before = bucket.objects;
  TestCopier& copier = restore(1000, time);
  EXPECT_FALSE(leader().partition->bounds().is_leader);
  run(copier);
  EXPECT_EQ(extent(), "0 6 6");
  commit(3);
  run(copier);
  EXPECT_EQ(remote_records(copier), numbered(0, 8));
  copier.move_start(leader().partition, Offset(8));
  run(copier);
  EXPECT_EQ(count_keys(".log"), 5U);
  for (const auto& [key, object] : before) EXPECT_TRUE(bucket.objects.contains(key)) << key;
}

TEST_F(Copying, ATransactionThatIsOpenInACutSegmentIsAbortedByARestore) {
  shrink_isr(3);
  Manifest manifest = *copy_first(3).copier.manifest();
  record::BatchBuilder builder({.transactional = true,
                                .producer_id = base::ProducerId(9),
                                .producer_epoch = base::ProducerEpoch(0),
                                .base_sequence = 0});
  builder.add(1000, std::nullopt, base::as_bytes("t"));
  base::Bytes batch = builder.build();
  record::set_base_offset(batch, Offset(2));
  const RemoteSegment part{.start = Offset(2), .end = Offset(3), .size = batch.size()};
  bucket.objects[keys.log(part)].bytes = std::string(base::as_text(batch)) + "the dropped part";
  ASSERT_TRUE(tier::append(manifest, part, manifest.epochs));
  bucket.objects[keys.manifest(manifest.name)].bytes = encode_manifest(manifest);
  run(restore(1000, 0));
  ASSERT_EQ(extent(), "0 3 4");
  const auto aborted = leader().partition->with_log(
      [](Log& log) { return log.aborted_transactions(Offset(2), Offset(4)).value(); });
  ASSERT_EQ(aborted.size(), 1U);
  EXPECT_EQ(aborted[0].first_offset, Offset(2));
}

TEST_F(Copying, ARestoreRaisesTheEpochAboveTheManifests) {
  shrink_isr(3);
  role.set.leader_epoch = base::LeaderEpoch(7);
  announce();
  copy_first(3);
  TestCopier& copier = restore(8, 0);
  // The old cluster had elections without records after its last backup.
  Manifest later = decode_manifest(bucket.objects.rbegin()->second.bytes).value();
  later.name.leader_epoch = base::LeaderEpoch(20);
  bucket.objects[keys.manifest(later.name)].bytes = encode_manifest(later);
  run(copier);
  EXPECT_EQ(copier.raised_to, 20);
  EXPECT_FALSE(leader().partition->bounds().is_leader);
}

TEST_F(Copying, AMissingOrDamagedManifestStopsCopyingAndDeletesNothing) {
  copy_first(5);
  replicate();
  free_copied(at(2));
  const auto [key, object] = *bucket.objects.rbegin();
  bucket.objects[key].bytes.back() ^= 1;
  TestCopier& copier = elect_and_start(2);
  run(copier);
  EXPECT_TRUE(copier.table.find({1, 1}, 0).error.contains("its checksum is wrong"));
  bucket.objects.erase(key);
  run(copier);
  EXPECT_TRUE(copier.status().error.contains("has no manifest")) << copier.status().error;
  EXPECT_EQ(extent(), "0 4 5");
  bucket.objects[key] = object;
  run(copier);
  EXPECT_EQ(remote_records(copier), numbered(0, 4));
}

}  // namespace
}  // namespace broker::tier
