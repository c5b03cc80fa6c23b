// Decides which of a log's oldest segments may be deleted, by Kafka's rules for time and size. The
// functions are pure. The limits and the upper bound are arguments, so the rules apply to any
// sequence of segments and to any pair of limits.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "common/base/ids.h"
#include "common/base/time.h"

namespace broker {

// A negative value means that there is no such limit.
struct RetentionLimits {
  std::int64_t ms = -1;
  std::int64_t bytes = -1;
};

struct RetentionCheck {
  RetentionLimits limits;
  base::WallMs now = 0;
  // No segment that ends above this offset is deleted.
  base::Offset upper_bound{0};
  // A segment is at least as old as its closing, even if it has timestamps of the future.
  bool ages_once_closed = false;
};

struct RetentionSegment {
  base::Offset end{0};
  std::uint64_t size = 0;
  // A segment does not expire while this is unset.
  std::optional<base::WallMs> largest_timestamp;
};

// Returns the offset below which records may be deleted. That is the end of a segment, or `start`
// if no segment may be deleted. `segments` are in the order of their offsets, and leave out an
// empty active segment.
//
// The oldest segments are deleted as long as they have expired, and then as long as the remaining
// ones have at least `limits.bytes`. Segments that end at or below `start` do not count as size.
base::Offset first_retained_offset(std::span<const RetentionSegment> segments, base::Offset start,
                                   const RetentionCheck& check);

// A timestamp may cost a read from the disk. The result above depends on a segment's timestamp only
// if it can expire and all earlier segments have expired.
bool can_expire(const RetentionSegment& segment, const RetentionCheck& check);
bool has_expired(const RetentionSegment& segment, const RetentionCheck& check);

}  // namespace broker
