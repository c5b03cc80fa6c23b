// Where damage ends, and whether a header leads a reader past its batch.
#include "broker/replication/batch_restore.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "common/record/builder.h"

namespace broker {
namespace {

// A segment has three batches of one size, at offsets 10, 11 and 12.
class BatchRestore : public testing::Test {
 protected:
  BatchRestore() {
    for (const std::int64_t offset : {10, 11, 12}) {
      record::BatchBuilder builder({.base_offset = base::Offset(offset)});
      builder.add(0, std::nullopt, base::as_bytes("value"));
      const base::Bytes batch = builder.build();
      batch_size = batch.size();
      segment.insert(segment.end(), batch.begin(), batch.end());
    }
  }
  DamagedRange range(bool ends_segment = true) const {
    return {.bytes = segment,
            .min_offset = base::Offset(10),
            .segment_end = base::Offset(13),
            .ends_segment = ends_segment};
  }

  base::Bytes segment;
  std::size_t batch_size = 0;
};

// Goal: damage in the records leaves the header usable, and a wrong length or offset count does
// not.
TEST_F(BatchRestore, ChecksThatAHeaderLeadsOn) {
  segment[batch_size - 2] ^= std::byte{1};
  EXPECT_TRUE(leads_to_next_batch(range()));
  for (const std::size_t field : {record::Layout::kLength, record::Layout::kLastOffsetDelta}) {
    segment[field + 3] ^= std::byte{1};
    EXPECT_FALSE(leads_to_next_batch(range())) << field;
    segment[field + 3] ^= std::byte{1};
  }
}

// Goal: damage extends past a batch that has only a plausible header, up to an intact batch.
TEST_F(BatchRestore, FindsTheNextIntactBatch) {
  std::fill_n(segment.begin(), record::kHeaderSize, std::byte{0});
  segment[2 * batch_size - 2] ^= std::byte{1};
  const DamageExtent extent = find_damage_extent(range()).value_or(DamageExtent{});
  EXPECT_EQ(extent.size, 2 * batch_size);
  EXPECT_EQ(extent.end, base::Offset(12));
}

// Goal: without an intact batch, the extent is known only if the whole rest of the segment was
// read.
TEST_F(BatchRestore, ExtendsDamageToTheEndOfTheSegment) {
  std::ranges::fill(segment, std::byte{0});
  EXPECT_FALSE(restore_batch(segment));
  EXPECT_FALSE(find_damage_extent(range(false)));
  const DamageExtent extent = find_damage_extent(range()).value_or(DamageExtent{});
  EXPECT_EQ(extent.size, segment.size());
  EXPECT_EQ(extent.end, base::Offset(13));
}

}  // namespace
}  // namespace broker
