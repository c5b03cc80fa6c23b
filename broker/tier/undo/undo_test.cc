// Tests the search for a partition's past and its copy, in a simulated bucket that the test fills.
// The record at offset n has the timestamp 10 n, and each segment has ten of them.
#include <gtest/gtest.h>

#include <utility>

#include "broker/tier/core/manifest_edits.h"
#include "broker/tier/read/test_segments.h"
#include "broker/tier/undo/partition_clone.h"
#include "broker/tier/undo/past_partition.h"
#include "broker/tier/undo/restored_configs.h"
#include "tests/sim/disk/sim_disk.h"
#include "tests/sim/sim_clock.h"
#include "tests/sim/sim_executor.h"
#include "tests/sim/sim_object_store.h"

namespace broker::tier {
namespace {

class Undo : public ::testing::Test {
 protected:
  using Ranges = std::vector<std::pair<std::int64_t, std::int64_t>>;
  using End = PastPartition::End;

  Undo() {
    ownership.locate(1);
    ownership.grant(base::Instant::max());
  }
  ~Undo() override { home.kill(); }

  void commit(base::WallMs time) {
    ++manifest.name.sequence;
    manifest.written_ms = time;
    bucket.objects[keys.manifest(manifest.name)].bytes = encode_manifest(manifest);
  }
  void upload(int count = 1) {
    for (; count > 0; --count) {
      test::TestSegment segment(manifest.end);
      for (int i = 0; i < 10; ++i) segment.add(1, 100);
      segment.entry.id = stamped_id({.generation = 1, .sequence = manifest.name.sequence + 1}, 0);
      segment.entry.copied_ms = 10 * segment.entry.end.value();
      bucket.objects[keys.indexes(segment.entry)].bytes = segment.indexes();
      bucket.objects[keys.log(segment.entry)].bytes = segment.log;
      append(manifest, segment.entry, {{}});
      commit(segment.entry.copied_ms);
    }
  }

  template <class T>
  static io::Task<void> keep(io::Task<T> task, std::optional<T>* result) {
    *result = co_await std::move(task);
  }
  // The task is cancelled if it still waits after ten minutes.
  template <class T>
  T await(io::Task<T> task) {
    std::optional<T> result;
    io::TaskScope scope;
    scope.spawn(keep(std::move(task), &result));
    world.run_until([&] { return result.has_value(); }, std::chrono::minutes(10));
    return result ? *result : passing_undo_error("It still waits.");
  }
  PastPartition past(base::WallMs time, std::int64_t end_min = 0) {
    return await(find_past_partition(&context, {.origin = source,
                                                .generations = {{1, time}},
                                                .end_min = base::Offset(end_min),
                                                .given_up = given_up,
                                                .end_max = end_max,
                                                .replaced_from = replaced_from}))
        .value();
  }
  CopyResult<ClonedPartition> clone(const Manifest& from) {
    return await(clone_partition(
        &context,
        {source, {.topic = "new", .topic_id = {2, 2}}, from, {1, base::LeaderEpoch(1), 1}}));
  }
  std::string batches(const Manifest& of) const {
    const PartitionKeys place("", of.topic_id == source.topic_id ? "old" : "new", of.topic_id, 0);
    std::string all;
    of.for_each(of.start, [&](const RemoteSegment& segment) {
      all += bucket.objects.at(place.log(segment)).bytes.substr(0, segment.size);
      return true;
    });
    return all;
  }
  static Ranges ranges(const std::vector<MissingRange>& missing) {
    Ranges all;
    for (const MissingRange& each : missing) all.emplace_back(each.start.value(), each.end.value());
    return all;
  }
  std::uint64_t puts() const { return bucket.count(sim::SimBucket::Operation::kPut); }

  sim::World world{1};
  sim::SimClock clock{world};
  sim::SimExecutor home{world, "home"};
  sim::SimDisk disk{1};
  sim::SimBucket bucket{world};
  sim::SimObjectStore store{bucket, "broker"};
  Ownership ownership{clock};
  UndoContext context{
      .services = {store, home, ownership}, .disk = disk, .staging_path = "/cache/file"};
  const SegmentOrigin source{.topic = "old", .topic_id = {1, 1}};
  const PartitionKeys keys{"", "old", {1, 1}, 0};
  std::vector<MissingRange> given_up;
  base::Offset end_max{INT64_MAX};
  base::Offset replaced_from{INT64_MAX};
  Manifest manifest{.name = {.generation = 1}, .topic_id = {1, 1}};
};

TEST_F(Undo, FindsTheRecordsOfEveryTimeAfterTheirDeletion) {
  upload(3);
  trim(manifest, manifest.end);
  commit(400);
  for (base::WallMs time = 5; time < 400; time += 5) {
    const PastPartition found = past(time);
    EXPECT_EQ(found.manifest.start.value(), 0) << time;
    EXPECT_EQ(found.manifest.end.value(), std::min<std::int64_t>((time / 10) + 1, 30)) << time;
    EXPECT_EQ(found.end, time < 290 ? End::kExact : End::kOpen) << time;
    EXPECT_EQ(ranges(found.missing), Ranges()) << time;
  }
  EXPECT_EQ(past(105, 25).manifest.end.value(), 25);
}

TEST_F(Undo, NamesRecordsThatWereDeletedBeforeTheirUpload) {
  upload();
  trim(manifest, base::Offset(15));
  upload();
  const PastPartition found = past(205);
  EXPECT_EQ(found.manifest.end.value(), 21);
  EXPECT_EQ(ranges(found.missing), (Ranges{{10, 15}}));
}

TEST_F(Undo, NamesAGapThatTheSourceHasBridged) {
  upload();
  manifest.end = manifest.tail.back().end = base::Offset(15);
  upload();
  EXPECT_EQ(ranges(past(125).missing), (Ranges{{10, 15}}));
  given_up = {{base::Offset(10), base::Offset(15)}, {base::Offset(90), base::Offset(95)}};
  EXPECT_EQ(ranges(past(205).missing), (Ranges{{10, 15}}));
  bucket.objects.erase(keys.manifest({.generation = 1, .sequence = 1}));
  EXPECT_EQ(ranges(past(205).missing), (Ranges{{10, 15}}));
}

TEST_F(Undo, NamesRecordsWhoseHistoryHasExpired) {
  upload(2);
  const Manifest old = manifest;
  trim(manifest, base::Offset(10));
  commit(400);
  for (const std::string& key : dropped_keys(old, manifest, keys, 0)) bucket.objects.erase(key);
  EXPECT_EQ(ranges(past(300).missing), (Ranges{{0, 10}}));
  for (const std::uint32_t sequence : {1U, 2U})
    bucket.objects.erase(keys.manifest({.generation = 1, .sequence = sequence}));
  EXPECT_EQ(ranges(past(300).missing), (Ranges{{0, 10}}));
}

TEST_F(Undo, DoesNotContinueWithRecordsFromAfterACut) {
  upload(2);
  const Manifest old = manifest;
  cut(manifest, base::Offset(10));
  commit(manifest.cut_ms = 250);
  const PastPartition found = past(240);
  EXPECT_EQ(found.manifest.tail, old.tail);
  EXPECT_EQ(found.end, End::kDiverged);
}

TEST_F(Undo, LeavesOutWhatAResyncWasDiscarding) {
  upload(2);
  for (const std::int64_t from : {0, 10, 13}) {
    manifest.discarded_from = base::Offset(from);
    commit(250 + from);
    EXPECT_EQ(past(300).manifest.end.value(), from);
    EXPECT_EQ(ranges(past(300).missing), (Ranges{{from, 20}}));
    EXPECT_EQ(past(250 + from).manifest.end.value(), 20);
  }
  manifest.discarded_from.reset();
  commit(400);
  EXPECT_EQ(past(300).manifest.end.value(), 20) << "a failover has kept the records";
}

// Goal: the form of feature version 10 is not taken for a cut.
TEST_F(Undo, ContinuesBehindAResyncThatDiscardedNothing) {
  upload();
  manifest.discarded_from = base::Offset(5);
  commit(manifest.cut_ms = 180);
  manifest.discarded_from.reset();
  upload();
  EXPECT_EQ(past(175).manifest.end.value(), 18);
  EXPECT_EQ(past(175).end, End::kExact);
}

// Goal: the source's records have old timestamps, but this cluster had others at that time.
TEST_F(Undo, DoesNotContinueWithRecordsFromAfterAResync) {
  upload();
  manifest.discarded_from = base::Offset(13);
  commit(180);
  manifest.discarded_from.reset();
  upload();
  EXPECT_EQ(past(175).manifest.end.value(), 18) << "a failover has kept the records";
  manifest.cut_ms = 190;
  --manifest.name.sequence;
  commit(200);
  EXPECT_EQ(past(175).manifest.end.value(), 13);
  EXPECT_EQ(past(175).end, End::kDiverged);
}

TEST_F(Undo, DoesNotContinueWithRecordsFromAfterAnUncleanElection) {
  upload(2);
  replaced_from = base::Offset(13);
  const PastPartition found = past(175, 16);
  EXPECT_EQ(found.manifest.end, replaced_from);
  EXPECT_EQ(found.end, End::kDiverged);
  EXPECT_EQ(past(105).end, End::kExact);
}

TEST_F(Undo, WaitsWhileTheDiskOfTheCacheIsFull) {
  upload();
  context.piece_bytes = 100;
  disk.faults.capacity_bytes = manifest.tail.front().size;
  EXPECT_TRUE(clone(manifest).error().is_passing);
  EXPECT_TRUE(context.problem.contains("moldau.s3.cache.dir")) << context.problem;
  disk.faults.capacity_bytes.reset();
  EXPECT_EQ(batches(clone(manifest).value().manifest), batches(manifest));
}

// The pieces are smaller than a batch, so every segment passes through a file.
TEST_F(Undo, CopiesThroughAFileDespiteFaults) {
  upload(12);
  const Manifest old = past(1155).manifest;
  context.piece_bytes = 100;
  bucket.faults = sim::SimBucket::Faults::unreliable();
  const ClonedPartition cloned = clone(old).value();
  EXPECT_EQ(cloned.manifest.end.value(), 116);
  EXPECT_EQ(batches(cloned.manifest), batches(old));
  EXPECT_TRUE(disk.list("/cache")->empty());
}

TEST_F(Undo, ARepetitionWritesOnlyThePageAndTheManifest) {
  upload(kPageEntries + 2);
  const std::string first = encode_manifest(clone(manifest).value().manifest);
  const std::uint64_t before = puts();
  const Manifest second = clone(manifest).value().manifest;
  EXPECT_EQ(encode_manifest(second), first);
  EXPECT_EQ(batches(second), batches(manifest));
  EXPECT_EQ(puts(), before + 2);
}

TEST_F(Undo, NamesMissingAndDamagedSegments) {
  upload(6);
  bucket.objects.erase(keys.log(manifest.tail[0]));
  bucket.objects[keys.log(manifest.tail[2])].bytes[100] ^= 1;
  bucket.objects[keys.log(manifest.tail[3])].bytes[100] ^= 1;
  bucket.objects[keys.log(manifest.tail[5])].bytes.pop_back();
  const ClonedPartition cloned = clone(manifest).value();
  EXPECT_EQ(ranges(cloned.missing), (Ranges{{0, 10}, {20, 40}, {50, 60}}));
  EXPECT_EQ(cloned.manifest.totals().segments, 2U);
}

TEST_F(Undo, RebuildsLostIndexes) {
  upload(3);
  bucket.objects[keys.indexes(manifest.tail[1])].bytes[0] ^= 1;
  bucket.objects.erase(keys.indexes(manifest.tail[2]));
  const Manifest old = past(245).manifest;
  const ClonedPartition cloned = clone(old).value();
  EXPECT_EQ(ranges(cloned.missing), Ranges());
  EXPECT_EQ(cloned.manifest.end.value(), 25);
  EXPECT_EQ(batches(cloned.manifest), batches(old));
}

TEST_F(Undo, ALaterBackupOverrulesTimestamps) {
  upload(2);
  end_max = base::Offset(12);
  EXPECT_EQ(past(195).manifest.end, end_max);
  EXPECT_TRUE(past(195).ends_by_timestamps);
  EXPECT_FALSE(past(195, 12).ends_by_timestamps);
}

TEST_F(Undo, FailsWithoutPermissionAndWaitsWithoutOwnership) {
  upload();
  bucket.faults.error = io::ObjectError::Kind::kDenied;
  EXPECT_FALSE(clone(manifest).error().is_passing);
  bucket.faults = {};
  ownership.revoke("It is not confirmed.");
  EXPECT_TRUE(clone(manifest).error().is_passing);
  EXPECT_EQ(puts(), 0U);
}

TEST_F(Undo, LiftsOnlyARetentionThatDeletesAndThatTheUserHasNotChosen) {
  upload(2);
  const config::GivenValues given;
  const auto retention = [&](const char* key, const char* old,
                             const std::vector<std::string>& overrides) {
    proto::BackupMetadata::Topic topic;
    topic.add_configs()->set_key(key);
    topic.mutable_configs(0)->set_value(old);
    RestoredConfigs configs(topic, overrides);
    configs.protect(manifest, {.given = &given}, 1000);
    configs.put(topic);
    std::string all;
    for (const auto& entry : topic.configs()) all += entry.key() + "=" + entry.value() + " ";
    return all + (configs.notes().empty() ? "silent" : "noted");
  };
  EXPECT_EQ(retention("retention.ms", "999999999", {}), "retention.ms=999999999 silent");
  EXPECT_EQ(retention("retention.ms", "500", {}), "local.retention.ms=500 retention.ms=-1 noted");
  EXPECT_EQ(retention("retention.bytes", "9", {}),
            "local.retention.bytes=9 retention.bytes=-1 noted");
  EXPECT_EQ(retention("retention.ms", "-1", {"retention.ms=500"}), "retention.ms=500 noted");
}

}  // namespace
}  // namespace broker::tier
