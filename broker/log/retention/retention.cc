#include "broker/log/retention/retention.h"

#include <algorithm>
#include <cstddef>
#include <vector>

namespace broker {

base::Offset retention_start(Log& log, base::WallMs now, base::Offset upper_bound) {
  const LogConfig& config = log.config();
  if (!config.deletes) return log.start_offset();
  const RetentionCheck check{.limits = {.ms = config.retention_ms, .bytes = config.retention_bytes},
                             .now = now,
                             .upper_bound = upper_bound};
  const auto start = first_retained_offset(log, check);
  if (!start) {
    log.services().diag.error("log", "retention is skipped, because the time index cannot be read",
                              {{"log", log.directory()}, {"error", start.error().what}});
    return log.start_offset();
  }
  // A full disk cannot wait for the next roll to remove what DeleteRecords has deleted.
  const bool is_due = *start > log.start_offset() || log.services().health.full();
  if (*start == log.end_offset() && is_due) log.roll_for_removal(now);
  return *start;
}

base::Offset local_retention_start(Log& log, base::WallMs now) {
  const LogConfig& config = log.config();
  const auto copied = log.copied_offset();
  if (!copied) return log.local_start_offset();
  // Only records below the local start offset are read from the bucket.
  if (const auto gap = log.next_gap(); gap && gap->until <= *copied) return gap->until;
  const auto start = first_retained_offset(
      log, {.limits = {.ms = config.local_retention_ms, .bytes = config.local_retention_bytes},
            .now = now,
            .upper_bound = *copied,
            .ages_once_closed = true});
  if (start) return std::max(*start, log.local_start_offset());
  log.services().diag.error("log",
                            "local retention is skipped, because the time index cannot be read",
                            {{"log", log.directory()}, {"error", start.error().what}});
  return log.local_start_offset();
}

io::IoResult<base::Offset> first_retained_offset(Log& log, const RetentionCheck& check) {
  std::vector<RetentionSegment> segments;
  segments.reserve(log.segment_count());
  for (std::size_t index = 0; index < log.segment_count(); ++index) {
    const SegmentFacts facts = log.segment_facts(index);
    segments.push_back({.end = facts.end, .size = facts.size});
  }
  if (segments.back().size == 0) segments.pop_back();
  for (std::size_t index = 0; index < segments.size(); ++index) {
    RetentionSegment& segment = segments[index];
    if (!can_expire(segment, check)) break;
    const auto largest = log.largest_timestamp(index);
    if (!largest) return std::unexpected(largest.error());
    const bool is_capped = check.ages_once_closed && index + 1 < log.segment_count();
    segment.largest_timestamp = is_capped ? std::min(*largest, log.closed_at(index)) : *largest;
    if (!has_expired(segment, check)) break;
  }
  return first_retained_offset(segments, log.start_offset(), check);
}

}  // namespace broker
