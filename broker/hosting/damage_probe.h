// Checks the records at one offset. This avoids the scan of a whole segment when a follower is
// stalled for a reason of its own. The check blocks, and may run on any thread.
#pragma once

#include <cerrno>
#include <cstdint>
#include <optional>

#include "broker/log/log.h"
#include "broker/log/recovery/scrubber.h"

namespace broker {

// `with_log` runs its argument with the log, under the log's lock.
bool is_damaged_at(base::Offset offset, auto with_log) {
  constexpr std::uint64_t kProbedBytes = 1 << 20;
  io::IoResult<LogSlice> slice;
  std::optional<SegmentView> view;
  EpochCache epochs;
  with_log([&](Log& log) {
    slice = log.read({.from = offset,
                      .upper_bound = log.end_offset(),
                      .bytes_max = 1,
                      .at_least_one_batch = true,
                      .may_block = true});
    if (slice && slice->bytes.length > 0) view = log.segment_view(slice->base_offset);
    epochs = log.epochs();
  });
  if (!slice) return slice.error().code != ERANGE && slice.error().code != ENODATA;
  if (!view) return slice->bytes.length > 0;
  BatchCursor cursor{.next = {.position = slice->bytes.position, .min_offset = view->facts.base}};
  const auto fault = check_batches(*slice->bytes.file, view->facts, epochs, cursor, kProbedBytes);
  return !fault || fault->has_value();
}

}  // namespace broker
