#include "common/client/share/acquired_records.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "common/record/batch_view.h"
#include "common/record/builder.h"

namespace client {
namespace {

// The first batch has the offsets 10, 11, 13 and 14, and the second 20 and 21.
base::Bytes two_batches_with_gaps() {
  record::BatchBuilder first({.base_offset = base::Offset(10)});
  for (const std::int32_t delta : {0, 1, 3, 4}) first.add_at(delta, 0, std::nullopt, std::nullopt);
  record::BatchBuilder second({.base_offset = base::Offset(20)});
  for (const std::int32_t delta : {0, 1}) second.add_at(delta, 0, std::nullopt, std::nullopt);
  base::Bytes bytes = first.build();
  const base::Bytes more = second.build();
  bytes.insert(bytes.end(), more.begin(), more.end());
  return bytes;
}

// Returns the shown records as OFFSET*COUNT, then the runs, and then the error.
std::string describe_acquired(base::BytesView bytes, std::vector<AcquiredRange> ranges,
                              std::int64_t stop_at = -1) {
  std::string text;
  const AcquiredWalk walk = walk_acquired(
      bytes, std::move(ranges), {.topic = "t"}, [&](const FetchedRecord& record, int count) {
        text += std::to_string(record.offset) + "*" + std::to_string(count) + " ";
        return record.offset != stop_at;
      });
  for (const OffsetRun& run : walk.runs) {
    text += std::string(1, "SGUF"[static_cast<int>(run.kind)]) + std::to_string(run.first) + "-" +
            std::to_string(run.last) + " ";
  }
  return text + (walk.error ? walk.error->what : walk.is_stopped ? "stopped" : "done");
}

// Goal: only acquired records are shown, and an offset is a gap only if the batches prove that.
TEST(AcquiredRecords, ClassifiesEveryAcquiredOffset) {
  const struct {
    std::vector<AcquiredRange> ranges;
    std::int64_t stop_at;
    const char* expected;
  } cases[] = {
      {{}, -1, "done"},
      {{{11, 13, 2}}, -1, "11*2 13*2 S11-11 G12-12 S13-13 done"},
      {{{14, 20, 1}, {10, 10, 3}}, -1, "10*3 14*1 20*1 S10-10 S14-14 G15-19 S20-20 done"},
      {{{10, 10, 1}, {11, 11, 2}}, -1, "10*1 11*2 S10-11 done"},
      {{{12, 12, 1}}, -1, "G12-12 done"},
      {{{21, 23, 1}}, -1, "21*1 S21-21 U22-23 done"},
      {{{10, 14, 1}, {20, 21, 1}}, 11, "10*1 11*1 S10-11 U12-14 U20-21 stopped"},
  };
  for (const auto& each : cases)
    EXPECT_EQ(describe_acquired(two_batches_with_gaps(), each.ranges, each.stop_at), each.expected);
}

// Goal: the records of a damaged or incomplete batch are never taken for gaps.
TEST(AcquiredRecords, LeavesDamagedBatchesUnread) {
  base::Bytes bytes = two_batches_with_gaps();
  bytes.back() ^= std::byte{1};
  EXPECT_EQ(describe_acquired(bytes, {{14, 21, 1}}),
            "14*1 S14-14 F15-21 partition t-0: batch at offset 20: its checksum is wrong");
  bytes.pop_back();
  EXPECT_EQ(describe_acquired(bytes, {{14, 21, 1}}), "14*1 S14-14 U15-21 done");
}

// Goal: a failure concerns only the offsets of its batch, and only if some of them are acquired.
TEST(AcquiredRecords, ConfinesAFailureToItsBatch) {
  base::Bytes bytes = two_batches_with_gaps();
  bytes[record::Layout::kCrc] ^= std::byte{1};
  const std::string cause = "partition t-0: batch at offset 10: its checksum is wrong";
  EXPECT_EQ(describe_acquired(bytes, {{11, 14, 1}, {20, 21, 1}}), "F11-14 U20-21 " + cause);
  EXPECT_EQ(describe_acquired(bytes, {{20, 21, 1}}), "20*1 21*1 S20-21 done");
  bytes[record::Layout::kLastOffsetDelta + 2] = std::byte{1};
  EXPECT_EQ(describe_acquired(bytes, {{11, 14, 1}, {20, 21, 1}}), "F11-14 U20-21 " + cause);
  bytes[record::Layout::kMagic] = std::byte{9};
  EXPECT_TRUE(describe_acquired(bytes, {{11, 21, 1}}).starts_with("F11-11 U12-21 partition t-0"));
}

// Goal: ranges that no correct broker sends are an error.
TEST(AcquiredRecords, RefusesMalformedRanges) {
  const std::vector<AcquiredRange> cases[] = {
      {{11, 10, 1}}, {{-1, 10, 1}}, {{10, INT64_MAX, 1}}, {{10, 13, 1}, {13, 14, 1}}};
  for (const auto& ranges : cases) {
    EXPECT_EQ(describe_acquired(two_batches_with_gaps(), ranges),
              "partition t-0: the broker has sent malformed ranges of acquired records");
  }
}

}  // namespace
}  // namespace client
