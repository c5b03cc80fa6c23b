// This part of recovery writes a segment's transaction index again if the file was lost, or does
// not belong to the segment. Aborted records would otherwise be served as committed ones.
#include <algorithm>
#include <array>
#include <cerrno>

#include "broker/log/recovery/recovery.h"
#include "common/base/return_if_error.h"
#include "common/record/control.h"

namespace broker {

// A segment that has filled a gap may begin with abort markers. An operator may then have put the
// lost file back, which has none there.
io::IoResult<bool> Recovery::has_foreign_txn_index(const Segment& segment) const {
  std::array<std::byte, kAbortedTxnSize> bytes{};
  const auto index = log_.services_.disk.open(segment.path(".txnindex"), io::OpenMode::kRead);
  RETURN_IF_ERROR(index);
  const auto size = (*index)->read_at(bytes, 0);
  RETURN_IF_ERROR(size);
  if (*size < bytes.size()) return false;
  if (begins_with_hole(bytes)) return true;
  const auto first = read_aborted_txn(bytes);
  if (!first || first->last_offset != segment.base() || first->first_offset >= first->last_offset)
    return false;
  const auto file = segment.file();
  RETURN_IF_ERROR(file);
  BatchScanner scanner(**file, 0, segment.size);
  const auto item = scanner.next();
  RETURN_IF_ERROR(item);
  if (!*item) return false;
  const auto marker = record::parse_end_txn_marker((*item)->view);
  return !(*item)->view.is_control() || (marker && marker->commit);
}

io::IoResult<void> Recovery::mend_txn_indexes(const Names& names) {
  std::optional<std::size_t> replayed;
  for (std::size_t index = 0; index < log_.segments_.size(); ++index) {
    Segment& segment = *log_.segments_[index];
    const auto has = [&](std::string_view suffix) { return names.has(suffix, segment.base()); };
    io::IoResult<bool> is_wrong = false;
    segment.had_txn_index = has(".txnindex");
    if (segment.had_txn_index) {
      is_wrong = has_foreign_txn_index(segment);
      // A full disk leaves this to the next start.
      if (!has(kHasAbortsSuffix))
        (void)log_.services_.disk.open(segment.path(kHasAbortsSuffix), io::OpenMode::kCreate);
    } else if (segment.exists) {
      // A later snapshot proves that the indexes were written.
      const bool had_indexes = !log_.snapshots_.empty() && log_.snapshots_.back() > segment.base();
      is_wrong = has(kHasAbortsSuffix) || (had_indexes && !has(".index"));
    }
    RETURN_IF_ERROR(is_wrong);
    if (!*is_wrong) continue;
    const bool goes_on = replayed && *replayed + 1 == index &&
                         !std::ranges::binary_search(log_.snapshots_, segment.base());
    RETURN_IF_ERROR(rebuild_txn_index(index, goes_on));
    replayed = index;
  }
  return {};
}

// With `goes_on`, the log's producers are those at the segment's base already. Damage ends the
// replay of a segment, and is left to the scan and the scrubber.
io::IoResult<void> Recovery::rebuild_txn_index(std::size_t index, bool goes_on) {
  Segment& wanted = *log_.segments_[index];
  const auto from = goes_on ? wanted.base() : log_.load_newest_snapshot(wanted.base(), hints_.now);
  RETURN_IF_ERROR(from);
  base::Bytes entries;
  for (std::size_t at = log_.index_of(*from); at <= index; ++at) {
    const Segment& segment = *log_.segments_[at];
    const auto file = segment.file();
    RETURN_IF_ERROR(file);
    BatchScanner scanner(**file, 0, segment.size);
    while (true) {
      const auto item = scanner.next();
      RETURN_IF_ERROR(item);
      if (!*item) break;
      report_.scanned_bytes += (*item)->size;
      const auto ended = log_.producers_.apply((*item)->view, hints_.now);
      if (at == index && ended && ended->aborted) append_aborted_txn(entries, ended->index_entry());
    }
  }
  wanted.had_txn_index = !entries.empty();
  if (entries.empty()) {
    RETURN_IF_ERROR(remove(wanted.path(".txnindex")));
    return remove(wanted.path(kHasAbortsSuffix));
  }
  log_.services_.diag.warn("log", "a lost transaction index is written again",
                           {{"path", wanted.path(".txnindex")}});
  RETURN_IF_ERROR(log_.services_.disk.replace_file(wanted.path(kHasAbortsSuffix), ""));
  return log_.services_.disk.replace_file(wanted.path(".txnindex"), base::as_text(entries));
}

}  // namespace broker
