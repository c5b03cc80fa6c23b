#include "broker/tier/core/merge.h"

#include <gtest/gtest.h>

#include <set>

#include "broker/producer/aborted.h"
#include "broker/tier/core/manifest_edits.h"
#include "broker/tier/core/segment_objects.h"
#include "broker/tier/read/segment_index.h"
#include "common/base/random.h"
#include "common/record/builder.h"

namespace broker::tier {
namespace {

using base::Offset;
using Added = SegmentMerger::Added;

constexpr base::WallMs kDayMs = 86'400'000;

// A manifest that gets one small segment at a time, and is merged whenever that is due.
struct SlowPartition {
  void upload(base::WallMs now, std::uint64_t size) {
    append(manifest,
           {.start = manifest.end,
            .end = manifest.end + 10,
            .id = next_id(),
            .size = size,
            .max_timestamp = now,
            .copied_ms = now,
            .indexes = {.producers = {.size = 10}}},
           {});
    spill(manifest, next_id(), page_entries);
  }
  std::vector<RemoteSegment> merge(const MergeRule& rule) {
    auto parts = choose_merge(manifest, from, rule);
    if (parts.empty()) return parts;
    RemoteSegment merged = parts.back();
    merged.start = parts.front().start;
    merged.id = merged_id(next_id());
    replace(manifest, {merged}, [this] { return next_id(); }, page_entries);
    return parts;
  }
  base::Uuid next_id() { return stamped_id({.sequence = ++ids}, 0); }

  std::size_t page_entries = kPageEntries;
  Manifest manifest;
  Offset from{0};
  std::uint32_t ids = 0;
};

// Goal: a year of a slow partition takes less than 200 kB. Method: the default configs.
TEST(Merge, KeepsAYearOfASlowPartitionShort) {
  SlowPartition slow;
  for (base::WallMs now = 0; now < 365 * kDayMs; now += 900'000) {
    slow.upload(now, 10'000);
    if (now % kDayMs == 0)
      slow.merge({.count = 192,
                  .copied_before_ms = now - (7 * kDayMs),
                  .retention_ms = 365 * kDayMs,
                  .now = now});
  }
  EXPECT_LT(slow.manifest.totals().segments * sizeof(RemoteSegment), 150'000U);
  EXPECT_LE(slow.manifest.pages.size(), 3U);
}

// Goal: merges keep their limits, leave a valid manifest, and drop exactly their parts. Method:
// random sizes, pauses and retention, with pages of a few entries.
TEST(Merge, KeepsItsLimitsAndDropsOnlyItsParts) {
  const PartitionKeys keys("", "t", {1, 1}, 0);
  base::Random random(1);
  SlowPartition slow{.page_entries = 3};
  std::set<base::Uuid> merged_before;
  for (base::WallMs now = 0; now < 20'000; now += random.between(1, 60)) {
    slow.upload(now, 1 + random.below(140));
    trim(slow.manifest, slow.manifest.end - random.between(300, 600));
    const Manifest before = slow.manifest;
    const base::WallMs limit = now - random.between(0, 500);
    const auto parts = slow.merge({.count = 5,
                                   .copied_before_ms = limit,
                                   .retention_ms = 1000,
                                   .retention_bytes = 10'000,
                                   .now = now});
    if (parts.empty()) continue;
    ASSERT_LE(parts.back().max_timestamp - parts.front().max_timestamp, 100);
    std::vector<std::string> expected;
    for (const RemoteSegment& part : parts) {
      ASSERT_TRUE(part.size <= 125 && part.copied_ms < limit && !merged_before.contains(part.id));
      expected.push_back(keys.log(part));
    }
    merged_before.insert(slow.manifest.find(parts.front().start)->id);
    auto dropped = dropped_keys(before, slow.manifest, keys, 0);
    std::erase_if(dropped, [](const std::string& key) { return !key.ends_with(".log"); });
    ASSERT_EQ(dropped, expected);
    ASSERT_TRUE(check_manifest(slow.manifest));
    for (const Page& page : slow.manifest.pages)
      ASSERT_TRUE(decode_page(encode_page(page), page) == *page.segments);
  }
  EXPECT_GT(merged_before.size(), 50U);
}

// Adds a segment that has one record of 10 kB, whose timestamp is ten times its offset.
Added add_record(SegmentMerger& merger, std::int64_t offset,
                 const std::vector<AbortedTxn>& txns = {}, std::int64_t span = 1,
                 bool is_damaged = false) {
  record::BatchBuilder builder({});
  builder.add(10 * offset, std::nullopt, base::as_bytes(std::string(10'000, 'x')));
  base::Bytes batch = builder.build();
  record::set_base_offset(batch, Offset(offset));
  if (is_damaged) batch.back() ^= std::byte{1};
  base::Bytes aborted;
  for (const AbortedTxn& txn : txns) append_aborted_txn(aborted, txn);
  RemoteSegment segment{.start = Offset(offset),
                        .end = Offset(offset + span),
                        .size = batch.size(),
                        .max_timestamp = 10 * offset};
  const std::string indexes = join_indexes({.aborted = aborted}, segment.indexes);
  return merger.add(segment, base::as_text(batch), indexes);
}

// Goal: the reader finds offsets, times and aborted transactions in a merged segment.
TEST(Merge, BuildsIndexesThatTheReaderUnderstands) {
  const AbortedTxn txn{base::ProducerId(9), Offset(101), Offset(103), Offset(104)};
  SegmentMerger merger;
  for (std::int64_t offset = 100; offset < 108; ++offset) {
    const std::vector<AbortedTxn> txns(offset >= 101 && offset <= 103 ? 1 : 0, txn);
    ASSERT_EQ(add_record(merger, offset, txns), Added::kYes);
  }
  const SegmentMerger::Merged merged = std::move(merger).finish();
  const auto parsed = [&](IndexPart part) {
    const auto bytes = index_part(merged.indexes, range_of(part, merged.segment));
    return SegmentIndex::parse(part, merged.segment, bytes.value(), 1).value();
  };
  EXPECT_EQ(parsed(IndexPart::kOffsets).positions_of(merged.segment, Offset(105)).low,
            merged.log.size() / 2);
  EXPECT_EQ(parsed(IndexPart::kTimes).offset_before(merged.segment, 1050), Offset(104));
  EXPECT_EQ(parsed(IndexPart::kTransactions).aborted.size(), 1U);
  EXPECT_EQ(merged.segment.max_timestamp, 1070);
}

// Goal: no merge hides damage, or makes a consumer take committed records for aborted ones.
TEST(Merge, StopsAtDamageAtAGapAndAtATransactionThatEndedInAnotherWay) {
  const AbortedTxn txn{base::ProducerId(9), Offset(0), Offset(5), Offset(6)};
  SegmentMerger merger;
  ASSERT_EQ(add_record(merger, 0, {txn}), Added::kYes);
  EXPECT_EQ(add_record(merger, 1), Added::kMustStayApart);
  EXPECT_EQ(add_record(merger, 1, {txn}, 1, true), Added::kDamaged);
  ASSERT_EQ(add_record(merger, 1, {txn}, 6), Added::kYes);
  EXPECT_EQ(add_record(merger, 7), Added::kMustStayApart);
}

}  // namespace
}  // namespace broker::tier
