// What reads need of a remote segment's .indexes object, in a form that is small enough to keep in
// memory. These are pure values, and the parser accepts any input.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "broker/log/segments/index_tail.h"
#include "broker/producer/aborted.h"
#include "broker/tier/core/manifest.h"
#include "broker/tier/read/batch_check.h"
#include "common/base/bytes.h"

namespace broker::tier {

// Each part is downloaded only when a read needs it.
enum class IndexPart : std::uint8_t { kOffsets, kTimes, kTransactions };

// Returns the bytes of the .indexes object that a part is made from.
IndexRange range_of(IndexPart part, const RemoteSegment& segment);

// Only the members of one part are set.
struct SegmentIndex {
  // Keeps those entries of the offset index that are at least `block_bytes` apart.
  static std::expected<SegmentIndex, std::string> parse(IndexPart part,
                                                        const RemoteSegment& segment,
                                                        base::BytesView bytes,
                                                        std::uint64_t block_bytes);

  // The batch that has `offset` starts between these two positions, or at one of them.
  struct Between {
    std::uint64_t low = 0;
    std::uint64_t high = 0;
  };
  Between positions_of(const RemoteSegment& segment, base::Offset offset) const;
  // Returns the first position at or after `position` at which a block starts or the segment ends.
  std::uint64_t boundary_from(const RemoteSegment& segment, std::uint64_t position) const;
  // Returns what the index says of the batches in [start, end).
  BatchCheck::Range range(const RemoteSegment& segment, std::uint64_t start,
                          std::uint64_t end) const;

  // No record below the result has a timestamp at or after `timestamp`.
  base::Offset offset_before(const RemoteSegment& segment, base::WallMs timestamp) const;

  // Adds the aborted transactions that overlap [start, end). Returns whether those are all, or
  // whether a later segment may have the marker of another.
  bool add_aborted(base::Offset start, base::Offset end, std::vector<AbortedTxn>& to) const;

  std::size_t memory_bytes() const;

  std::vector<OffsetEntry> blocks;  // The first block, at position 0, has no entry.
  std::vector<TimeEntry> times;
  std::vector<AbortedTxn> aborted;        // These have their markers in the segment, in that order.
  std::vector<AbortedTxn> aborted_later;  // These had theirs behind it when it was uploaded.
  base::Offset decided_end{0};  // No transaction from below it is open at the segment's end.
};

}  // namespace broker::tier
