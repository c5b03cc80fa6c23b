// Keys and manifests survive a round trip, damaged ones are refused, and edits agree with a plain
// list of segments.
#include "broker/tier/core/manifest.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "broker/tier/core/manifest_edits.h"
#include "broker/tier/core/segment_objects.h"
#include "common/base/random.h"

namespace broker::tier {
namespace {

using base::LeaderEpoch;
using base::Offset;

const PartitionKeys kTestKeys("p/", "a-b", {1, 2}, 7);

RemoteSegment numbered_segment(std::int64_t start, std::int64_t end) {
  return {.start = Offset(start),
          .end = Offset(end),
          .id = stamped_id({1, LeaderEpoch(0), 1}, static_cast<std::uint32_t>(start)),
          .size = 100,
          .max_timestamp = end * 10,
          .copied_ms = end * 100,
          .indexes = {.times = {.position = 8, .size = 12, .checksum = 0xfedcba98}}};
}

// Each segment has ten offsets.
Manifest manifest_of(std::int64_t count, std::size_t page_entries,
                     const std::vector<RemoteEpoch>& epochs = {{LeaderEpoch(0), Offset(0)}}) {
  Manifest manifest{.name = {1, epochs.back().leader_epoch, 1}};
  for (std::int64_t i = 0; i < count; ++i) {
    EXPECT_TRUE(append(manifest, numbered_segment(i * 10, (i + 1) * 10), epochs));
    spill(manifest, stamped_id(manifest.name, static_cast<std::uint32_t>(i)), page_entries);
  }
  return manifest;
}

std::vector<RemoteSegment> segments_of(const Manifest& manifest) {
  std::vector<RemoteSegment> all;
  manifest.for_each(Offset(0), [&](const RemoteSegment& segment) {
    all.push_back(segment);
    return true;
  });
  return all;
}

Manifest stored_and_read(const Manifest& manifest) {
  EXPECT_TRUE(check_manifest(manifest));
  Manifest read = decode_manifest(encode_manifest(manifest)).value();
  for (std::size_t i = 0; i < read.pages.size(); ++i) {
    read.pages[i].segments = std::make_shared<const std::vector<RemoteSegment>>(
        decode_page(encode_page(manifest.pages[i]), read.pages[i]).value());
  }
  return read;
}

std::set<std::string> keys_listed_by(const Manifest& manifest) {
  std::set<std::string> keys;
  for (const RemoteSegment& segment : segments_of(manifest)) {
    for (const KeyKind kind : {KeyKind::kLog, KeyKind::kIndexes, KeyKind::kSegmentManifest})
      keys.insert(kTestKeys.object(kind, segment.start, segment.id));
  }
  for (const Page& page : manifest.pages)
    keys.insert(kTestKeys.object(KeyKind::kPage, page.start, page.id));
  return keys;
}

// Goal: to release 7cd35a5, the bytes are those of a manifest with another time.
TEST(TierManifest, StoresADiscardWithoutANewField) {
  for (const std::int64_t from : {std::int64_t{0}, std::int64_t{13}, INT64_MAX / 2}) {
    Manifest manifest = manifest_of(3, 2);
    manifest.written_ms = manifest.cut_ms = 500;
    Manifest plain = manifest;
    plain.written_ms = -1 - from;
    manifest.discarded_from = Offset(from);
    EXPECT_EQ(encode_manifest(manifest), encode_manifest(plain));
    for (const base::WallMs cut_ms : {500, 0}) {
      manifest.cut_ms = cut_ms;
      const Manifest read = stored_and_read(manifest);
      EXPECT_EQ(read.discarded_from, Offset(from));
      EXPECT_EQ(read.written_ms, 500);
      EXPECT_EQ(read.cut_ms, cut_ms);
    }
  }
}

TEST(TierKeys, NewerNamesAreListedFirstAndParseBack) {
  const std::vector<ManifestName> rising = {{1, LeaderEpoch(0), 0},
                                            {1, LeaderEpoch(0), 9},
                                            {1, LeaderEpoch(0), 10},
                                            {1, LeaderEpoch(1), 0},
                                            {1, LeaderEpoch(INT32_MAX), UINT32_MAX},
                                            {kGenerationMax, LeaderEpoch(0), 1}};
  std::string before = "~";
  for (const ManifestName& name : rising) {
    const std::string key = kTestKeys.manifest(name);
    EXPECT_LT(key, std::exchange(before, key));
    EXPECT_EQ(parse_key("p/", key).value().name, name);
    EXPECT_EQ(stamp_of(stamped_id(name, 5)), name);
  }
  base::Random random(1);
  for (int i = 0; i < 1000; ++i) EXPECT_FALSE(stamp_of(base::Uuid::random(random)));
}

TEST(TierKeys, OnlyOurOwnKeysParse) {
  const std::string folder = "p/a-b-AAAAAAAAAAEAAAAAAAAAAg/";
  const std::string file = "00000000000000000042-AAAAAAAAAAMAAAAAAAAABA";
  ASSERT_EQ(kTestKeys.object(KeyKind::kLog, Offset(42), {3, 4}), folder + "7/" + file + ".log");
  const ParsedKey parsed = parse_key("p/", folder + "7/" + file + ".rsm-manifest").value();
  EXPECT_EQ(std::tuple(parsed.topic, parsed.partition, parsed.kind, parsed.start),
            std::tuple("a-b", 7, KeyKind::kSegmentManifest, Offset(42)));
  for (const std::string& key :
       {std::string(), std::string("p/"), folder, folder + "7/", folder + "07/" + file + ".log",
        folder + "-1/" + file + ".log", folder + "7/" + file + ".txt",
        folder + "7/x" + file + ".log", folder + "7/manifests/1.claim",
        "q" + folder.substr(1) + "7/" + file + ".log",
        folder + "7/manifests/9999999998-9999999999-9999999999.manifest"})
    EXPECT_FALSE(parse_key("p/", key)) << key;
}

TEST(TierManifest, RefusesEveryChangedByteAndEveryPrefix) {
  const Manifest manifest = manifest_of(5, 3);
  const std::string bytes = encode_manifest(manifest);
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    std::string changed = bytes;
    changed[i] = static_cast<char>(changed[i] ^ 1);
    EXPECT_FALSE(decode_manifest(changed)) << i;
    EXPECT_FALSE(decode_manifest(bytes.substr(0, i))) << i;
  }
  Manifest with_gap = manifest;
  with_gap.pages.clear();
  EXPECT_EQ(decode_manifest(encode_manifest(with_gap)).error(),
            "its segments do not cover its offsets");
  EXPECT_FALSE(decode_page(encode_page(manifest.pages[0]), {.end = Offset(30), .id = {9, 9}}));
}

TEST(TierManifest, StaysSmallWithAHundredThousandSegments) {
  const Manifest manifest = manifest_of(100'000, kPageEntries);
  EXPECT_LT(encode_manifest(manifest).size(), 40'000U);
  EXPECT_EQ(manifest.totals().bytes, 10'000'000U);
  EXPECT_EQ(manifest.find(Offset(555'555))->start, Offset(555'550));
  EXPECT_EQ(manifest.find(Offset(1'000'000)), nullptr);
  EXPECT_EQ(manifest.find_by_time(5'001, Offset(0))->start, Offset(500));
  EXPECT_EQ(manifest.largest_timestamp_segment(Offset(0))->end, manifest.end);
}

// Makes one random edit to both.
void edit_both(Manifest& manifest, std::vector<RemoteSegment>& model, base::Random& random) {
  const Offset offset(random.between(manifest.start.value(), manifest.end.value() + 2));
  if (random.chance(1, 8)) {
    trim(manifest, offset);
    std::erase_if(model, [&](const RemoteSegment& each) { return each.end <= offset; });
  } else if (random.chance(1, 8) && offset < manifest.end) {
    std::optional<RemoteSegment> part = *manifest.find(offset);
    part->end = offset;
    if (part->start == offset || offset == manifest.start) part.reset();
    cut(manifest, offset, part);
    std::erase_if(model, [&](const RemoteSegment& each) { return each.end > offset; });
    if (part) model.push_back(*part);
  } else {
    const std::int64_t start = manifest.end.value() + (random.chance(1, 5) ? 3 : 0);
    RemoteSegment segment = numbered_segment(start, start + random.between(1, 5));
    segment.id.low = random.next();
    EXPECT_TRUE(append(manifest, segment, {{LeaderEpoch(0), Offset(0)}}));
    spill(manifest, {segment.id.high, random.next()}, 3);
    if (!model.empty()) model.back().end = segment.start;
    model.push_back(segment);
  }
}

TEST(TierManifest, EditsAgreeWithAListAndDropExactlyWhatLeaves) {
  base::Random random(38);
  Manifest manifest;
  std::vector<RemoteSegment> model;
  for (int step = 0; step < 1500; ++step) {
    const Manifest before = manifest;
    edit_both(manifest, model, random);
    manifest = stored_and_read(manifest);
    ASSERT_EQ(segments_of(manifest), model) << step;
    std::set<std::string> left = keys_listed_by(before);
    for (const std::string& key : keys_listed_by(manifest)) left.erase(key);
    const auto dropped = dropped_keys(before, manifest, kTestKeys, 1);
    ASSERT_EQ(std::multiset(dropped.begin(), dropped.end()),
              std::multiset(left.begin(), left.end()));
    ASSERT_TRUE(dropped_keys(before, manifest, kTestKeys, 2).empty());
  }
}

TEST(TierManifest, ComparesItsLineageWithALog) {
  Manifest manifest =
      manifest_of(6, 2, {{LeaderEpoch(0), Offset(0)}, {LeaderEpoch(2), Offset(35)}});
  trim(manifest, Offset(20));
  using enum Lineage::Kind;
  struct Case {
    std::int64_t start, local_start, end;
    std::vector<std::pair<int, int>> epochs;
    Lineage::Kind kind;
    std::int64_t offset = 0;
    bool was_truncated = false;
  };
  const std::vector<Case> cases = {
      {0, 60, 90, {{0, 0}, {2, 35}, {3, 60}}, kAgrees},
      {0, 60, 90, {{0, 0}, {2, 38}}, kAgrees},
      {70, 70, 90, {{3, 70}}, kAgrees},
      {0, 0, 0, {{3, 0}}, kBehind},
      {0, 0, 40, {{0, 0}, {2, 35}, {3, 40}}, kBehind},
      {0, 0, 40, {{0, 0}, {2, 35}}, kDiverged, 40, true},
      {0, 0, 41, {{0, 0}, {2, 35}, {3, 40}}, kDiverged, 40},
      {0, 0, 38, {{0, 0}}, kDiverged, 35},
      {0, 0, 90, {{0, 0}, {1, 30}}, kDiverged, 30},
      {0, 0, 5, {{0, 0}, {3, 4}}, kDiverged, 4},
      {0, 61, 90, {{0, 0}, {2, 35}}, kGap},
  };
  for (const Case& each : cases) {
    LeaderLog log{.start = Offset(each.start),
                  .local_start = Offset(each.local_start),
                  .end = Offset(each.end),
                  .was_truncated = each.was_truncated};
    for (const auto& [epoch, start] : each.epochs)
      log.epochs.push_back({LeaderEpoch(epoch), Offset(start)});
    EXPECT_EQ(compare_lineage(manifest, log), (Lineage{each.kind, Offset(each.offset)}))
        << &each - cases.data();
  }
}

TEST(TierManifest, RetainsByTimeAndByTheSizeOfBothTiers) {
  const Manifest manifest = manifest_of(5, 2);
  const std::vector<std::pair<TotalRetention, std::int64_t>> cases = {
      {{.now = 9999}, 0},
      {{.ms = 100, .now = 300}, 10},
      {{.ms = 100, .now = 301}, 20},
      {{.bytes = 300}, 20},
      {{.bytes = 301}, 10},
      {{.bytes = 300, .uncopied_bytes = 200}, 40},
      {{.ms = 0, .bytes = 400, .now = 301}, 30},
      {{.bytes = 0}, 50}};
  for (const auto& [retention, start] : cases)
    EXPECT_EQ(first_retained_remote(manifest, Offset(0), retention), Offset(start)) << start;
}

TEST(TierManifest, DescribesASegmentAsAivensPluginDoes) {
  RemoteSegment segment{
      .start = Offset(10), .end = Offset(20), .id = {3, 4}, .size = 8 << 20, .max_timestamp = 5};
  const std::string object = join_indexes({.offsets = base::as_bytes("12345678"),
                                           .producers = base::as_bytes("pp"),
                                           .epochs = base::as_bytes("e")},
                                          segment.indexes);
  EXPECT_EQ(base::as_text(index_part(object, segment.indexes.producers).value()), "pp");
  EXPECT_FALSE(index_part("12345678pqe", segment.indexes.producers));
  const SegmentOrigin origin{
      .topic = "t",
      .topic_id = {1, 2},
      .broker = base::BrokerId(9),
      .epochs = {
          {LeaderEpoch(0), Offset(0)}, {LeaderEpoch(1), Offset(5)}, {LeaderEpoch(4), Offset(15)}}};
  EXPECT_EQ(encode_segment_manifest(segment, origin),
            R"({"version":"1","chunkIndex":{"type":"fixed","originalChunkSize":4194304,)"
            R"("originalFileSize":8388608,"transformedChunkSize":4194304,)"
            R"("finalTransformedChunkSize":4194304},"segmentIndexes":{"offset":{"position":0,)"
            R"("size":8},"timestamp":{"position":8,"size":0},"producerSnapshot":{"position":8,)"
            R"("size":2},"leaderEpoch":{"position":10,"size":1},"transaction":null},)"
            R"("compression":false,"remoteLogSegmentMetadata":{"remoteLogSegmentId":)"
            R"({"topicIdPartition":{"topicId":"AAAAAAAAAAEAAAAAAAAAAg","topicPartition":)"
            R"({"topic":"t","partition":0}},"id":"AAAAAAAAAAMAAAAAAAAABA"},"startOffset":10,)"
            R"("endOffset":19,"maxTimestampMs":5,"brokerId":9,"eventTimestampMs":0,)"
            R"("segmentLeaderEpochs":{"1":10,"4":15}}})");
}

// Goal: each kind of wrong edit is found before a write, also one that a decoder would accept.
TEST(TierManifest, WrongEditsFailTheCheck) {
  const auto error_after = [](void (*edit)(Manifest&)) {
    Manifest manifest = manifest_of(6, 3);
    edit(manifest);
    const auto valid = check_manifest(manifest);
    return valid ? "" : valid.error();
  };
  EXPECT_EQ(error_after([](Manifest&) {}), "");
  EXPECT_EQ(error_after([](Manifest& it) { it.tail.pop_back(); }),
            "its segments do not cover its offsets");
  EXPECT_EQ(error_after([](Manifest& it) { std::swap(it.tail[1], it.tail[2]); }),
            "its segments do not follow each other");
  EXPECT_EQ(error_after([](Manifest& it) { it.epochs.push_back({LeaderEpoch(0), Offset(5)}); }),
            "its leader epochs are out of order");
  EXPECT_EQ(error_after([](Manifest& it) { it.tail[0].size = 1ULL << 32U; }),
            "its content is malformed");
  EXPECT_EQ(error_after([](Manifest& it) {
              it.pages[0].segments = std::make_shared<std::vector<RemoteSegment>>(it.tail);
            }),
            "the segments of its new page do not cover the page's offsets");
}

}  // namespace
}  // namespace broker::tier
