#include "broker/tier/copy/log_review.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "broker/log/retention/remote_time.h"
#include "broker/log/retention/retention.h"
#include "broker/tier/core/manifest_edits.h"

namespace broker::tier {
namespace {

// After an election the copied offset may be inside a segment, whose first part must not count
// twice. If that cannot be measured, the segment does not count at all, which deletes less.
std::uint64_t local_bytes_from(Log& log, base::Offset from) {
  std::uint64_t bytes = 0;
  for (std::size_t index = 0; index < log.segment_count(); ++index) {
    const SegmentFacts facts = log.segment_facts(index);
    if (facts.base >= from) {
      bytes += facts.size;
    } else if (facts.end > from) {
      const auto slice =
          log.read({.from = from, .upper_bound = facts.end, .bytes_max = 1, .may_block = true});
      if (slice && slice->bytes.length > 0 && slice->base_offset < facts.end)
        bytes += facts.size - slice->bytes.position;
    }
  }
  return bytes;
}

base::Offset lag_due_end(Log& log, const config::TopicConfig& config, base::WallMs now) {
  const std::int64_t lag_ms = config.remote_copy_lag_ms < 0 ? config.effective_local_retention_ms()
                                                            : config.remote_copy_lag_ms;
  const std::int64_t lag_bytes = config.remote_copy_lag_bytes < 0
                                     ? config.effective_local_retention_bytes()
                                     : config.remote_copy_lag_bytes;
  base::Offset due_end =
      std::max(log.start_offset(), log.copied_offset().value_or(base::Offset(0)));
  std::uint64_t following = log.size_bytes();
  for (std::size_t index = 0; index + 1 < log.segment_count(); ++index) {
    const SegmentFacts facts = log.segment_facts(index);
    following -= facts.size;
    if (facts.end <= due_end) continue;
    if (lag_bytes < 0 || following < static_cast<std::uint64_t>(lag_bytes)) {
      if (lag_ms < 0) break;
      // A timestamp that is unknown or in the future must not keep the segment on the disk.
      const base::WallMs newest = log.largest_timestamp(index).value_or(-1);
      if (newest >= 0 && newest <= now && now - newest < lag_ms) break;
    }
    due_end = facts.end;
  }
  return due_end;
}

// Segments also expire while they cannot be copied. Moving the start also deletes the records below
// the local start offset, so those must have expired too, or be beyond retention.bytes.
base::Offset start_without_manifest(Log& log, const config::TopicConfig& config, base::WallMs now,
                                    base::Offset visible) {
  if (log.local_start_offset() == log.start_offset() ||
      (config.retention_ms >= 0 &&
       remote_time(log, config.timestamp_after_max_ms) < now - config.retention_ms)) {
    return std::max(log.local_start_offset(), retention_start(log, now, visible));
  }
  const RetentionCheck by_size{.limits = {.bytes = config.retention_bytes}, .upper_bound = visible};
  return first_retained_offset(log, by_size).value_or(log.start_offset());
}

}  // namespace

bool copies_at_once(const config::TopicConfig& config) {
  return config.remote_copy_lag_ms == 0 || config.remote_copy_lag_bytes == 0;
}

LogReview review_log(Partition& partition, const Manifest* manifest, base::WallMs now) {
  const auto config = partition.config();
  const base::Offset visible = partition.bounds().visible;
  LogReview review;
  TotalRetention retention{
      .ms = config->retention_ms, .bytes = config->retention_bytes, .now = now};
  bool deletes = false;
  partition.with_open_log([&](Log& log) {
    if (!copies_at_once(*config)) review.due_end = lag_due_end(log, *config, now);
    // A mirror deletes what its source has deleted, and nothing else.
    deletes = log.config().deletes && !partition.is_mirror();
    if (!deletes) return;
    review.start = log.start_offset();
    if (manifest == nullptr || manifest->end <= review.start) {
      review.start = start_without_manifest(log, *config, now, visible);
    } else if (retention.bytes >= 0) {
      retention.uncopied_bytes = local_bytes_from(log, manifest->end);
    }
  });
  if (deletes && manifest != nullptr)
    review.start = first_retained_remote(*manifest, review.start, retention);
  return review;
}

}  // namespace broker::tier
