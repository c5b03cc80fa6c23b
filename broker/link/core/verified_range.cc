#include "broker/link/core/verified_range.h"

#include <algorithm>

#include "broker/link/core/limits.h"
#include "common/base/mutant.h"

namespace broker {

RangeChange update_range(VerifiedPartition& partition, const PartitionBounds& bounds,
                         const RangeOptions& options, std::int64_t& waited_in_vain_ms) {
  LogComparison& log = partition.log;
  if (!partition.has_range && log.end == 0) log.end = bounds.source_end;
  const std::int64_t due_end = std::min(log.end, bounds.source_end);
  const std::int64_t end = std::min(bounds.source_end, bounds.copied_end());
  const std::int64_t uncopied_start = std::max(end, bounds.source_start);
  RangeChange change{.uncompared_count = std::max<std::int64_t>(due_end - uncopied_start, 0)};
  // compare_bounds() names what a promoted partition lacks.
  const bool is_behind =
      change.uncompared_count > 0 && !bounds.promoted_at && !MUTANT("verify-passes-any-lag");
  if (is_behind) {
    change.difference =
        "The offsets " + std::to_string(uncopied_start) + " to " + std::to_string(due_end - 1) +
        " were not compared, because " +
        (options.is_paused ? "the link is paused." : "the mirror has not copied them.");
  }
  if (!partition.has_range) {
    const bool waits_long = !options.is_paused && waited_in_vain_ms == 0;
    const auto wait = waits_long ? kVerifyGracePeriod : kVerifyShortGracePeriod;
    if (is_behind && partition.failing_ms < wait.count()) return {};
    if (is_behind) waited_in_vain_ms = wait.count();
    partition.has_range = true;
    partition.failing_ms = 0;
    const std::int64_t first = options.last_records > 0 ? end - options.last_records : 0;
    log = {.next = std::max(first, bounds.mirror_start),
           .end = end,
           .is_compacted = options.is_compacted};
    change.uncompared_count +=
        std::max<std::int64_t>(std::min(log.next, end) - bounds.source_start, 0);
  }
  log.has_source_moved_on = bounds.promoted_at && bounds.source_end > *bounds.promoted_at;
  log.has_mirror_moved_on = bounds.promoted_at && bounds.mirror_end > *bounds.promoted_at;
  log.narrow(std::max(bounds.source_start, bounds.mirror_start), end);
  return change;
}

}  // namespace broker
