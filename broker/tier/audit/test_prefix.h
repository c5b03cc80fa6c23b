// A simulated bucket with one partition, whose objects tests write as a leader would.
#pragma once

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "broker/tier/audit/prefix_audit.h"
#include "broker/tier/core/backup.h"
#include "broker/tier/core/manifest_edits.h"
#include "broker/tier/read/test_segments.h"
#include "common/meta/apply.h"
#include "tests/sim/sim_clock.h"
#include "tests/sim/sim_executor.h"
#include "tests/sim/sim_object_store.h"

namespace broker::tier::audit {

struct TestPrefix {
  explicit TestPrefix(int segment_count, std::uint64_t seed = 1) : world(seed), random(seed) {
    for (int i = 0; i < segment_count; ++i) copy();
    back_up();
  }

  ManifestName next_name() const {
    return {manifest.name.generation, manifest.name.leader_epoch, manifest.name.sequence + 1};
  }
  // Writes the objects of a segment with batches of five records.
  RemoteSegment upload(base::Offset start, int batch_count = 2, bool is_merged = false) {
    test::TestSegment segment(start);
    for (int i = 0; i < batch_count; ++i) segment.add(5, 10);
    RemoteSegment& entry = segment.entry;
    entry.id = stamped_id(next_name(), static_cast<std::uint32_t>(random.next()));
    entry.copied_ms = tick();
    EpochCache epochs;
    epochs.assign(base::LeaderEpoch(0), manifest.start);
    bucket.objects[keys.log(entry)].bytes = segment.log;
    bucket.objects[keys.indexes(entry)].bytes = join_indexes(
        {segment.offsets, segment.times, segment.producers, base::as_bytes(epochs.encode())},
        entry.indexes);
    bucket.objects[keys.object(KeyKind::kSegmentManifest, start, entry.id)].bytes =
        encode_segment_manifest(entry, {.broker = base::BrokerId(is_merged ? -1 : 1)});
    return entry;
  }
  void commit() {
    manifest.name = next_name();
    manifest.written_ms = tick();
    bucket.objects[keys.manifest(manifest.name)].bytes = encode_manifest(manifest);
  }
  void copy() {
    append(manifest, upload(manifest.end), {{}});
    commit();
  }
  base::WallMs back_up(bool has_progress = true) {
    proto::Backup backup = lineage;
    auto& topic = *backup.mutable_metadata()->add_topics();
    topic.set_name("t");
    topic.set_partitions(1);
    meta::to_proto(manifest.topic_id, topic.mutable_topic_id());
    topic.add_configs()->set_key("remote.storage.enable");
    topic.mutable_configs(0)->set_value("true");
    if (has_progress) {
      auto& progress = *backup.add_progress();
      *progress.mutable_topic_id() = topic.topic_id();
      progress.add_partitions()->set_start(manifest.start.value());
      progress.mutable_partitions(0)->set_copied(manifest.end.value());
    }
    bucket.objects[backup_key("", {manifest.name.generation, tick()})].bytes =
        encode_backup(backup.SerializeAsString());
    return clock.wall_ms();
  }
  base::WallMs tick() {
    ++clock.wall_offset;
    return clock.wall_ms();
  }
  void erase(const std::string& part) {
    EXPECT_GT(std::erase_if(bucket.objects, [&](auto& each) { return each.first.contains(part); }),
              0U);
  }

  // Returns the kinds of the findings. It fails the test if an object is changed or deleted.
  std::string check(Options options = {}) {
    tick();
    const auto before = bucket.objects;
    bucket.on_change = [&](const std::string&, const std::string& key, const auto* object) {
      EXPECT_TRUE(options.rebuilds && object != nullptr && !before.contains(key)) << key;
    };
    report = {};
    io::spawn(audit_into_report(options));
    while (report.points.empty()) world.run_for(std::chrono::seconds(1));
    bucket.on_change = nullptr;
    std::string kinds;
    for (const Finding& each : report.findings) kinds += (kinds.empty() ? "" : " ") + each.kind;
    return kinds;
  }
  io::Task<void> audit_into_report(Options options) {
    report = co_await audit_prefix({store, home, clock, random}, std::move(options));
  }
  // The result lacks its pages.
  Manifest newest() const {
    auto at = bucket.objects.lower_bound(keys.manifests_folder());
    while (at->first.ends_with(".claim")) ++at;
    return decode_manifest(at->second.bytes).value();
  }

  sim::World world;
  base::Random random;
  sim::SimExecutor home{world, "home"};
  sim::SimClock clock{world};
  sim::SimBucket bucket{world};
  sim::SimObjectStore store{bucket, "command"};
  Manifest manifest{.name = {.generation = 1}, .topic_id = {7, 7}};
  const PartitionKeys keys{"", "t", manifest.topic_id, 0};
  proto::Backup lineage;
  Report report;
};

}  // namespace broker::tier::audit
