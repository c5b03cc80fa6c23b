#include "broker/log/segments/segment_export.h"

#include <algorithm>
#include <cerrno>
#include <string>
#include <utility>

#include "broker/log/recovery/known_damage.h"
#include "broker/log/segments/batch_scanner.h"
#include "common/base/mutant.h"

namespace broker {
namespace {

// A remote reader downloads a whole index before its first record, and cuts its downloads at index
// entries. So a large range has few entries, and none is far from the next.
std::uint32_t export_index_interval(std::uint32_t configured, std::uint64_t size) {
  constexpr std::uint64_t kEntriesWanted = 4096;
  constexpr std::uint64_t kIntervalMax = 64 << 10;
  return static_cast<std::uint32_t>(
      std::min(kIntervalMax, std::max<std::uint64_t>(configured, size / kEntriesWanted)));
}

}  // namespace

io::IoResult<SegmentExport> SegmentExporter::run(base::Offset until) && {
  io::FileSlice& bytes = export_.bytes;
  const auto damaged = [&](std::uint64_t position, const std::string& why) {
    return io::io_failure(EBADMSG,
                          segment_->path(".log") + " at " + std::to_string(position) + ": " + why);
  };
  Segment indexed(*files_, segment_->directory(), export_.start, 0);  // It never opens a file.
  indexed.start_empty();
  const std::uint32_t interval = export_index_interval(index_interval_bytes_, bytes.length);
  BatchScanner scanner(*bytes.file, bytes.position, bytes.position + bytes.length);
  for (base::Offset next = export_.start;;) {
    const auto item = scanner.next();
    if (!item) return std::unexpected(item.error());
    if (!*item) break;
    const record::BatchView& batch = (*item)->view;
    if (batch.base_offset() < next || batch.base_offset() >= export_.end ||
        batch.last_offset_delta() < 0 || batch.next_offset() > export_.end) {
      return damaged((*item)->position, "the batch has an offset out of order");
    }
    if (batch.next_offset() > until) {
      bytes.length = indexed.size;
      break;
    }
    next = batch.next_offset();
    indexed.add_batch(batch, (*item)->size, interval);
    const auto is_intact = scanner.checksum_ok(**item);
    if (!is_intact) return std::unexpected(is_intact.error());
    if (*is_intact || MUTANT("tier-exports-damaged-batches")) continue;
    if (!disk_->exists(known_damage_path(segment_->directory(), batch))) {
      return damaged((*item)->position, "the batch has a wrong checksum");
    }
    diag_->error("log", "no replica has a damaged batch intact, so it goes to the bucket as it is",
                 {{"path", segment_->path(".log")},
                  {"offset", std::to_string(batch.base_offset().value())}});
  }
  if (indexed.size != bytes.length) return damaged(bytes.position + indexed.size, scanner.why());
  if (until < export_.end) {
    export_.end = until;
    export_.producers.clear();
    export_.epochs.truncate_end(until);
    std::erase_if(export_.aborted,
                  [&](const AbortedTxn& txn) { return txn.first_offset >= until; });
  }
  indexed.add_final_time_entry();
  export_.offset_index = indexed.offsets.encode_tail();
  export_.time_index = indexed.times.encode_tail();
  if (indexed.last_time_entry >= 0) export_.largest_timestamp = indexed.last_time_entry;
  return std::move(export_);
}

}  // namespace broker
