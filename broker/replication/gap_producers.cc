#include "broker/replication/gap_producers.h"

#include <cerrno>
#include <optional>

#include "broker/log/segments/batch_scanner.h"
#include "common/base/return_if_error.h"

namespace broker {
namespace {

// Loads the newest snapshot at or below the gap, and returns its offset. Nothing that happened
// below the log start offset matters.
io::IoResult<base::Offset> load_producers_before(const Log& log, const Gap& gap,
                                                 ProducerStates& producers, base::WallMs now) {
  const base::Offset first = log.local_start_offset();
  for (std::size_t index = log.segment_count(); index-- > 0;) {
    const base::Offset base = log.segment_facts(index).base;
    if (base > gap.from || base < first) continue;
    const auto snapshot = log.stored_snapshot(base);
    RETURN_IF_ERROR(snapshot);
    if (*snapshot && producers.load_snapshot(**snapshot, base, now)) return base;
  }
  if (first == gap.from && first > log.start_offset())
    return io::io_failure(ENODATA, "only the bucket knows which transactions are open there");
  producers.reset(first);
  return first;
}

}  // namespace

io::IoResult<void> scan_batches(CleanableLog& log, base::Offset from, base::Offset until,
                                const std::function<bool(const record::BatchView&)>& take) {
  while (from < until) {
    io::IoResult<LogSlice> slice;
    log.with_log([&](Log& own) {
      slice = own.read(
          {.from = from, .upper_bound = until, .bytes_max = UINT32_MAX, .may_block = true});
    });
    if (!slice && slice.error().code == ERANGE)
      return io::io_failure(ECANCELED, "the log has changed");
    RETURN_IF_ERROR(slice);
    const io::FileSlice& bytes = slice->bytes;
    if (bytes.length == 0) break;
    BatchScanner scanner(*bytes.file, bytes.position, bytes.position + bytes.length);
    while (true) {
      const auto item = scanner.next();
      RETURN_IF_ERROR(item);
      if (!*item) break;
      if (!take((*item)->view)) return {};
    }
    if (!scanner.why().empty())
      return io::io_failure(EBADMSG,
                            "this log has a damaged batch beside the gap: " + scanner.why());
    from = slice->end_bound;
  }
  return {};
}

io::IoResult<void> find_producers_at(CleanableLog& log, const Gap& gap, base::WallMs now) {
  ProducerStates producers({});
  std::optional<io::IoResult<base::Offset>> from;
  std::uint64_t truncations = 0;
  log.with_log([&](Log& own) {
    truncations = own.truncations();
    if (!own.knows_producers_at(gap)) from = load_producers_before(own, gap, producers, now);
  });
  if (!from) return {};
  RETURN_IF_ERROR(*from);
  RETURN_IF_ERROR(scan_batches(log, **from, gap.from, [&](const record::BatchView& batch) {
    producers.apply(batch, now);
    return true;
  }));
  log.with_log([&](Log& own) {
    if (own.truncations() == truncations) own.set_producers_in_gap(gap.from, producers);
  });
  return {};
}

}  // namespace broker
