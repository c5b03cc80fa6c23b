// The check of downloaded batches, and the parser of a remote segment's indexes.
#include "broker/tier/read/batch_check.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "broker/tier/read/segment_index.h"
#include "broker/tier/read/test_segments.h"
#include "common/base/random.h"

namespace broker::tier::test {
namespace {

using base::Offset;
using record::Layout;

// It has the batches 100-101, 102-103, and so on up to 108-109.
TestSegment five_batches() {
  TestSegment segment(Offset(100));
  for (int i = 0; i < 5; ++i) segment.add(2, 30);
  return segment;
}

// Gives the offsets of the run, and "!" after any damage.
std::string checked_run(const TestSegment& segment, std::int64_t wanted, std::size_t piece) {
  BatchCheck::Range range = SegmentIndex().range(segment.entry, 0, segment.entry.size);
  range.wanted = Offset(wanted);
  range.leader_epoch_max = base::LeaderEpoch(9);
  BatchCheck check(range);
  for (std::size_t at = 0; at < segment.log.size(); at += piece) {
    check.add(base::as_bytes(std::string_view(segment.log).substr(at, piece)));
  }
  check.finish();
  const BatchRun& run = check.run();
  const std::string offsets =
      std::to_string(run.start_offset.value()) + "-" + std::to_string(run.end_offset.value());
  return (run.size() == 0 ? "" : offsets) + (check.damage().empty() ? "" : "!");
}

// Goal: the run has only intact batches, and includes the wanted offset if that can be reached.
// Method: change one byte of the third batch, and feed the bytes in pieces of several sizes.
TEST(BatchCheck, KeepsOnlyIntactBatches) {
  struct Case {
    std::size_t at;
    char flip;
    std::int64_t wanted;
    const char* run;
  };
  constexpr std::size_t kLowOffsetByte = Layout::kBaseOffset + 7;
  for (const Case& each : {Case{0, 0, 100, "100-110"},
                           {70, 1, -1, "100-104!"},
                           {70, 1, 103, "100-104!"},
                           {70, 1, 105, "!"},
                           {70, 1, 106, "106-110!"},
                           {Layout::kMagic, 1, 100, "100-104!"},
                           {Layout::kLeaderEpoch + 3, 0x10, 100, "100-104!"},
                           {Layout::kLength, 1, 100, "100-104!"},
                           {Layout::kLength, '\x80', 100, "100-104!"},
                           {Layout::kBaseOffset, 1, 106, "106-110!"},
                           {kLowOffsetByte, 1, 100, "100-104!"},
                           {kLowOffsetByte, 1, 104, "!"},
                           {kLowOffsetByte, 1, 108, "108-110!"},
                           {kLowOffsetByte, 0x0f, 100, "100-102!"}}) {
    TestSegment segment = five_batches();
    segment.log[segment.batches[2].position + each.at] ^= each.flip;
    for (const std::size_t piece : {1U, 7U, 61U, 1000U}) {
      EXPECT_EQ(checked_run(segment, each.wanted, piece), each.run)
          << "byte " << each.at << ", offset " << each.wanted << ", pieces of " << piece;
    }
  }
}

// Goal: an object that is too short counts as damaged. Method: cut it at every position.
TEST(BatchCheck, NoticesAShortObject) {
  TestSegment segment = five_batches();
  while (!segment.log.empty()) {
    segment.log.pop_back();
    EXPECT_TRUE(checked_run(segment, 100, 50).ends_with("!")) << segment.log.size();
  }
}

// Goal: a damaged index is refused. Even with a fitting checksum, it names only positions within
// the segment. Method: change random bytes of each part.
TEST(SegmentIndex, AcceptsAnyInput) {
  base::Random random(1);
  TestSegment segment = five_batches();
  append_aborted_txn(segment.aborted, {base::ProducerId(1), Offset(100), Offset(104), Offset(105)});
  const std::string intact = segment.indexes();
  int refused = 0;
  for (int round = 0; round < 600; ++round) {
    const auto part = static_cast<IndexPart>(round % 3);
    const IndexRange range = range_of(part, segment.entry);
    std::string bytes = intact.substr(range.position, range.size);
    ASSERT_TRUE(SegmentIndex::parse(part, segment.entry, base::as_bytes(bytes), 1));
    bytes[random.below(bytes.size())] ^= static_cast<char>(1 + random.below(255));
    EXPECT_FALSE(SegmentIndex::parse(part, segment.entry, base::as_bytes(bytes), 1));
    RemoteSegment forged = segment.entry;
    forged.indexes.offsets.checksum = base::crc32c(base::as_bytes(bytes));
    forged.indexes.times.checksum = forged.indexes.offsets.checksum;
    const auto index = SegmentIndex::parse(part, forged, base::as_bytes(bytes), 1);
    refused += index ? 0 : 1;
    if (!index) continue;
    const auto [low, high] = index->positions_of(segment.entry, Offset(105));
    EXPECT_TRUE(low < high && high <= segment.entry.size);
    EXPECT_LT(index->offset_before(segment.entry, INT64_MAX), segment.entry.end);
  }
  EXPECT_GT(refused, 200);
}

}  // namespace
}  // namespace broker::tier::test
