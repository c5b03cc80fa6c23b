#include "broker/tier/cleanup/cleanup.h"

#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "broker/tier/core/backup.h"
#include "broker/tier/core/orphans.h"
#include "common/base/level.h"
#include "common/meta/apply.h"
#include "common/meta/tier/bucket.h"
#include "tests/sim/sim_clock.h"
#include "tests/sim/sim_executor.h"
#include "tests/sim/sim_object_store.h"

namespace broker::tier {
namespace {

using std::chrono::seconds;

// Runs the cleanup of broker 1 on a simulated bucket. The topic "t" has one partition.
class CleanupTest : public testing::Test {
 protected:
  CleanupTest() {
    proto::RecordBatch batch;
    auto& feature = *batch.add_records()->mutable_feature();
    feature.set_name("moldau.version");
    feature.set_level(base::kLossLevel);
    batch.add_records()->mutable_broker()->set_broker_id(1);
    apply(batch);
    set_bucket({.generation = 2});
    start();
  }

  void start() {
    cleanup_.start({store_, executor_, clock_, diag_, config_, base::BrokerId(1),
                    [this] { return image_; }, [this] { return may_write_; },
                    [this](const meta::Loss& loss) {
                      reported_ = loss.topic;
                      return is_acknowledged_;
                    }});
  }
  void apply(const proto::RecordBatch& batch) {
    image_ =
        meta::apply_entry(image_, image_->offset() + 1, 1, batch.SerializeAsString()).value().image;
  }
  void set_bucket(meta::Bucket bucket) {
    bucket.name = "bucket";
    proto::RecordBatch batch;
    *batch.add_records()->mutable_bucket() = meta::record_of(bucket);
    apply(batch);
  }
  void create_topic(std::int32_t restored_epoch = 0) {
    proto::RecordBatch batch;
    auto& topic = *batch.add_records()->mutable_topic();
    topic.set_name("t");
    topic.set_restored_epoch(restored_epoch);
    meta::to_proto(kId, topic.mutable_topic_id());
    auto& partition = *batch.add_records()->mutable_partition();
    meta::to_proto(kId, partition.mutable_topic_id());
    partition.add_replicas(1);
    partition.add_isr(1);
    partition.set_leader(1);
    auto& config = *batch.add_records()->mutable_config();
    config.set_resource(proto::CONFIG_RESOURCE_TOPIC);
    config.set_name("t");
    config.set_key("remote.storage.enable");
    config.set_value("true");
    apply(batch);
  }
  void delete_topic() {
    proto::RecordBatch batch;
    meta::to_proto(kId, batch.add_records()->mutable_remove_topic()->mutable_topic_id());
    apply(batch);
  }

  std::string put(const std::string& key, std::string bytes = "") {
    bucket_.objects[key] = {std::move(bytes), bucket_.wall_ms()};
    return key;
  }
  static ManifestName name(std::int64_t generation, std::int32_t epoch, std::uint32_t sequence) {
    return {generation, base::LeaderEpoch(epoch), sequence};
  }
  std::string put_segment(const ManifestName& stamp, std::uint32_t number) {
    return put(keys_.object(KeyKind::kLog, base::Offset(0), stamped_id(stamp, number)));
  }
  // The manifest's only segment is in a page. Returns the keys of all three objects.
  std::vector<std::string> put_manifest(const ManifestName& as) {
    const RemoteSegment segment{.end = base::Offset(10), .id = stamped_id(as, 0), .size = 100};
    const Page page{.end = segment.end,
                    .id = stamped_id(as, 1),
                    .segments = std::make_shared<const std::vector<RemoteSegment>>(1, segment)};
    const Manifest manifest{
        .name = as, .topic_id = kId, .end = segment.end, .epochs = {{}}, .pages = {page}};
    return {put(keys_.log(segment)),
            put(keys_.object(KeyKind::kPage, page.start, page.id), encode_page(page)),
            put(keys_.manifest(as), encode_manifest(manifest))};
  }
  std::size_t count_present(const std::vector<std::string>& keys) const {
    std::size_t count = 0;
    for (const std::string& key : keys) count += bucket_.objects.count(key);
    return count;
  }

  static constexpr base::Uuid kId{.high = 7, .low = 9};
  sim::World world_{1};
  sim::SimExecutor executor_{world_, "broker"};
  sim::SimClock clock_{world_};
  sim::SimBucket bucket_{world_};
  sim::SimObjectStore store_{bucket_, "broker"};
  base::SilentDiag diag_;
  config::TierConfig config_{.prefix = "p/",
                             .retry_backoff_max_ms = 500,
                             .delete_delay_ms = 20'000,
                             .delete_grace_ms = 10'000,
                             .orphan_grace_ms = 5'000,
                             .cleanup_interval_ms = 1'000,
                             .orphan_interval_ms = 1'000,
                             .backup_retention_ms = 100'000};
  const PartitionKeys keys_{"p/", "t", kId, 0};
  meta::ImagePtr image_ = std::make_shared<const meta::Image>();
  bool may_write_ = true;
  bool is_acknowledged_ = true;
  std::string reported_;
  Cleanup cleanup_;
};

// Goal: a deleted topic's objects go after the delay, and nothing else does. Method: there are more
// of them than a listing holds, the bucket fails often, and the broker's clock jumps.
TEST_F(CleanupTest, DeletesOnlyOurObjectsOfADeletedTopic) {
  create_topic();
  std::vector<std::string> ours = put_manifest(name(2, 0, 1));
  for (std::uint32_t i = 0; i < 1'100; ++i) ours.push_back(put_segment(name(2, 0, 2), i));
  const std::vector<std::string> foreign = {
      put(keys_.object(KeyKind::kLog, base::Offset(0), {.high = 0x4000, .low = 1})),
      put(keys_.folder() + "notes.txt"), put("p/other/file"),
      put(AbsenceMarker::folder("p/") + "x"),
      put(PartitionKeys("q/", "t", kId, 0).manifest(name(2, 0, 1)))};
  bucket_.unfinished_uploads.push_back({ours.back(), world_.now()});
  delete_topic();
  bucket_.faults.refused_percent = bucket_.faults.half_done_percent = 10;
  world_.run_for(seconds(5));
  clock_.wall_offset = 3'600'000;
  world_.run_for(seconds(14));
  EXPECT_EQ(count_present(ours), ours.size());
  EXPECT_EQ(cleanup_.stats().deleted_topics, 1);

  world_.run_for(seconds(30));
  EXPECT_EQ(count_present(foreign), foreign.size());
  EXPECT_EQ(bucket_.objects.size(), foreign.size());
  EXPECT_TRUE(bucket_.unfinished_uploads.empty());
  EXPECT_EQ(cleanup_.stats().deleted_topics + cleanup_.stats().unknown_topics, 0);
}

// Goal: an unknown topic waits for the backup retention, counted from when it was first found.
// Method: its objects are already older than that, and the cleanup is restarted meanwhile.
TEST_F(CleanupTest, ReportsAnUnknownTopicAndWaitsForTheBackupRetention) {
  const auto ours = put_manifest(name(2, 0, 1));
  for (auto& [key, object] : bucket_.objects) object.modified_ms -= 1'000'000;
  world_.run_for(seconds(60));
  cleanup_.stop();
  start();
  world_.run_for(seconds(39));
  EXPECT_EQ(count_present(ours), ours.size());
  EXPECT_EQ(cleanup_.stats().unknown_topics, 1);
  world_.run_for(seconds(10));
  EXPECT_TRUE(bucket_.objects.empty());
}

// Goal: nobody has asked to delete an unknown topic, so it stays until that is acknowledged.
TEST_F(CleanupTest, KeepsAnUnknownTopicUntilItsLossIsAcknowledged) {
  is_acknowledged_ = false;
  const auto ours = put_manifest(name(2, 0, 1));
  world_.run_for(seconds(200));
  EXPECT_EQ(count_present(ours), ours.size());
  EXPECT_EQ(reported_, "t");
  is_acknowledged_ = true;
  world_.run_for(seconds(10));
  EXPECT_TRUE(bucket_.objects.empty());
}

// Goal: deleted objects stay for their retention, counted from the manifest that dropped them, and
// for as long as their topic is being restored.
TEST_F(CleanupTest, KeepsWhatARestoreToAnEarlierTimeNeeds) {
  config_.deleted_retention_ms = 60'000;
  create_topic();
  const auto deleted = put_manifest(name(2, 0, 1));
  world_.run_for(seconds(100));
  const auto current = put_manifest(name(2, 0, 2));
  world_.run_for(seconds(59));
  set_bucket({.generation = 2, .topic_restores = {{.name = "copy", .source_name = "t"}}});
  world_.run_for(seconds(60));
  EXPECT_EQ(count_present(deleted), deleted.size());
  set_bucket({.generation = 2});
  world_.run_for(seconds(30));
  EXPECT_EQ(count_present(deleted), 0);
  EXPECT_EQ(count_present(current), current.size());
}

// Goal: a topic that returns, as after a restore of the controllers, keeps its objects.
TEST_F(CleanupTest, KeepsADeletedTopicThatReturns) {
  const auto ours = put_manifest(name(2, 0, 1));
  create_topic();
  delete_topic();
  world_.run_for(seconds(10));
  EXPECT_EQ(bucket_.objects.size(), ours.size() + 1);
  create_topic();
  world_.run_for(seconds(200));
  EXPECT_EQ(count_present(ours), ours.size());
  EXPECT_EQ(bucket_.objects.size(), ours.size());
}

// Goal: no request is sent without ownership, during a restore, or by a second broker.
TEST_F(CleanupTest, DoesNothingUnlessItIsInCharge) {
  may_write_ = false;
  world_.run_for(seconds(5));
  may_write_ = true;
  set_bucket({.generation = 2, .restore_stage = meta::RestoreStage::kOffsets});
  world_.run_for(seconds(5));
  set_bucket({.generation = 2});
  proto::RecordBatch batch;
  batch.add_records()->mutable_broker()->set_broker_id(0);
  apply(batch);
  world_.run_for(seconds(5));
  EXPECT_EQ(bucket_.count(sim::SimBucket::Operation::kList), 0);
}

// Goal: orphans go after both graces, but not what the next manifest may name.
TEST_F(CleanupTest, DeletesOrphansButNoUploadUnderWay) {
  create_topic();
  std::vector<std::string> orphans = put_manifest(name(2, 3, 8));
  orphans.push_back(put(keys_.manifest(name(2, 4, 0))));
  orphans.push_back(put_segment(name(2, 3, 9), 5));
  orphans.push_back(put_segment(name(2, 4, 2), 5));
  std::vector<std::string> kept = put_manifest(name(2, 4, 2));
  kept.push_back(put_segment(name(2, 4, 3), 5));
  kept.push_back(put(keys_.object(KeyKind::kLog, base::Offset(0), {.high = 0x4000, .low = 1})));
  bucket_.unfinished_uploads = {{kept.front(), world_.now()}, {"p/other/file", world_.now()}};
  world_.run_for(seconds(15));
  EXPECT_EQ(count_present(orphans), orphans.size());
  world_.run_for(seconds(10));
  EXPECT_EQ(count_present(orphans), 0);
  EXPECT_EQ(count_present(kept), kept.size());
  EXPECT_EQ(cleanup_.stats().deleted_objects, orphans.size());
  ASSERT_EQ(bucket_.unfinished_uploads.size(), 1);
  EXPECT_EQ(bucket_.unfinished_uploads.front().key, "p/other/file");
}

// Goal: nothing counts as an orphan while the newest manifest is unknown or cannot be read.
TEST_F(CleanupTest, LeavesAPartitionWhoseManifestIsInDoubt) {
  create_topic();
  const std::string orphan = put_segment(name(2, 0, 1), 5);
  const auto named = put_manifest(name(2, 0, 2));
  const std::string claim = put(keys_.manifest(name(2, 1, 0)));
  world_.run_for(seconds(30));
  bucket_.objects.erase(claim);
  for (const std::string& key : {named[1], named[2]}) {
    const std::uint64_t errors = cleanup_.stats().errors;
    bucket_.objects.at(key).bytes.back() ^= 1;
    world_.run_for(seconds(30));
    bucket_.objects.at(key).bytes.back() ^= 1;
    EXPECT_GT(cleanup_.stats().errors, errors);
  }
  EXPECT_EQ(bucket_.objects.size(), named.size() + 1);
  world_.run_for(seconds(30));
  EXPECT_FALSE(bucket_.objects.contains(orphan));
}

// Goal: what a leader has dropped after an unclean election stays for the backup retention.
TEST_F(CleanupTest, KeepsOrphansAfterACut) {
  create_topic();
  const auto dropped = put_manifest(name(2, 1, 1));
  const Manifest cut{.name = name(2, 2, 1), .topic_id = kId, .cut_ms = bucket_.wall_ms()};
  put(keys_.manifest(cut.name), encode_manifest(cut));
  world_.run_for(seconds(100));
  EXPECT_EQ(count_present(dropped), dropped.size());
  world_.run_for(seconds(60));
  EXPECT_EQ(count_present(dropped), 0);
}

// Goal: what a restore has cut off stays for the backup retention.
TEST_F(CleanupTest, KeepsEarlierGenerationsAfterARestore) {
  create_topic();
  set_bucket({.generation = 2,
              .restore_stage = meta::RestoreStage::kDone,
              .restored_ms = bucket_.wall_ms()});
  const auto earlier = put_manifest(name(1, 9, 9));
  const auto current = put_manifest(name(2, 1, 1));
  world_.run_for(seconds(100));
  EXPECT_EQ(count_present(earlier), earlier.size());
  world_.run_for(seconds(20));
  EXPECT_EQ(count_present(earlier), 0);
  EXPECT_EQ(count_present(current), current.size());
}

// Goal: a restore can also be corrected after a restored topic has been deleted.
TEST_F(CleanupTest, KeepsEarlierGenerationsOfADeletedTopic) {
  create_topic();
  set_bucket({.generation = 2,
              .restore_stage = meta::RestoreStage::kDone,
              .restored_ms = bucket_.wall_ms()});
  const auto earlier = put_manifest(name(1, 9, 9));
  const auto current = put_manifest(name(2, 1, 1));
  delete_topic();
  world_.run_for(seconds(100));
  EXPECT_EQ(count_present(earlier), earlier.size());
  EXPECT_EQ(count_present(current), 0);
  EXPECT_EQ(cleanup_.stats().deleted_topics, 1);
  world_.run_for(seconds(10));
  EXPECT_TRUE(bucket_.objects.empty());
}

// Goal: what a restore has not brought back goes after the backup retention. Method: the topic was
// restored with one partition of two, and then as a topic that is not tiered.
TEST_F(CleanupTest, DeletesWhatWasNotRestored) {
  for (const bool is_tiered : {true, false}) {
    create_topic(is_tiered ? 1000 : 0);
    set_bucket({.generation = 2,
                .restore_stage = meta::RestoreStage::kDone,
                .restore_backup = backup_key("", {1, 1}),
                .restored_ms = bucket_.wall_ms(),
                .ancestors = {{.generation = 1}}});
    const auto first = put_manifest(name(1, 9, 9));
    const PartitionKeys second("p/", "t", kId, 1);
    const std::string earlier = put(second.manifest(name(1, 0, 1)));
    const std::string current = put(second.manifest(name(2, 0, 1)));
    world_.run_for(seconds(100));
    EXPECT_EQ(bucket_.objects.size(), first.size() + 2);
    world_.run_for(seconds(10));
    EXPECT_EQ(count_present(first), is_tiered ? first.size() : 0);
    EXPECT_FALSE(bucket_.objects.contains(earlier));
    EXPECT_TRUE(bucket_.objects.contains(current));
    delete_topic();
  }
}

}  // namespace
}  // namespace broker::tier
