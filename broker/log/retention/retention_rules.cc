#include "broker/log/retention/retention_rules.h"

#include <algorithm>

namespace broker {
namespace {

base::Offset retained_by_time(std::span<const RetentionSegment> segments, base::Offset start,
                              const RetentionCheck& check) {
  for (const RetentionSegment& segment : segments) {
    if (!has_expired(segment, check)) break;
    start = std::max(start, segment.end);
  }
  return start;
}

base::Offset retained_by_size(std::span<const RetentionSegment> segments, base::Offset start,
                              const RetentionCheck& check) {
  if (check.limits.bytes < 0) return start;
  const auto size_min = static_cast<std::uint64_t>(check.limits.bytes);
  const std::span<const RetentionSegment> live(
      std::ranges::upper_bound(segments, start, {}, &RetentionSegment::end), segments.end());
  std::uint64_t size = 0;
  for (const RetentionSegment& segment : live) size += segment.size;
  for (const RetentionSegment& segment : live) {
    if (segment.end > check.upper_bound || size - segment.size < size_min) break;
    size -= segment.size;
    start = segment.end;
  }
  return start;
}

}  // namespace

base::Offset first_retained_offset(std::span<const RetentionSegment> segments, base::Offset start,
                                   const RetentionCheck& check) {
  return retained_by_size(segments, retained_by_time(segments, start, check), check);
}

bool can_expire(const RetentionSegment& segment, const RetentionCheck& check) {
  return check.limits.ms >= 0 && segment.end <= check.upper_bound;
}

bool has_expired(const RetentionSegment& segment, const RetentionCheck& check) {
  return can_expire(segment, check) && segment.largest_timestamp &&
         check.now - *segment.largest_timestamp > check.limits.ms;
}

}  // namespace broker
