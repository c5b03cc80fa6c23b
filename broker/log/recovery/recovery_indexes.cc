// This part of recovery compares the indexes that the scan would not rebuild with their summaries
// (segments/index_summary.h). If one was lost or changed, the scan begins at its segment.
#include <algorithm>
#include <cerrno>
#include <string>

#include "broker/log/recovery/recovery.h"
#include "common/base/mutant.h"
#include "common/base/return_if_error.h"
#include "common/record/control.h"

namespace broker {
namespace {

// A segment that has filled a gap may begin with abort markers. An operator may then have put the
// lost file back, which has none there.
io::IoResult<bool> is_of_other_segment(base::BytesView index, const Segment& segment) {
  const auto first = read_aborted_txn(index);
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

io::IoResult<bool> has_batch_below(const Segment& segment, std::uint64_t position,
                                   base::Offset end) {
  if (position >= segment.size) return false;
  const auto file = segment.file();
  RETURN_IF_ERROR(file);
  BatchScanner scanner(**file, position, segment.size);
  const auto item = scanner.next();
  RETURN_IF_ERROR(item);
  return *item && (*item)->view.next_offset() <= end;
}

}  // namespace

base::Offset Recovery::snapshot_at_or_below(base::Offset offset) const {
  const auto above = std::ranges::upper_bound(log_.snapshots_, offset);
  return above == log_.snapshots_.begin() ? base::Offset(0) : *std::prev(above);
}

io::IoResult<void> Recovery::check_indexes(const Names& names) {
  const auto& segments = log_.segments_;
  for (const auto& segment : segments) segment->set_aborted({});
  believed_ = hints_.clean_shutdown
                  ? base::Offset(INT64_MAX)
                  : snapshot_at_or_below(std::max(hints_.recovery_point, hints_.log_start));
  for (std::size_t index = 0; index < segments.size(); ++index) {
    const Segment& segment = *segments[index];
    if (segment.size == 0 || segment.base() >= believed_) continue;
    const auto is_intact = check_indexes_of(index, names);
    RETURN_IF_ERROR(is_intact);
    if (*is_intact || MUTANT("recovery-believes-txn-indexes")) continue;
    log_.services_.diag.warn("log",
                             "an index or its summary is lost or damaged, so the log is scanned",
                             {{"segment", segment.path(".log")}});
    unchecked_from_ = snapshot_at_or_below(segment.base());
    break;
  }
  return {};
}

// Returns false if they cannot be trusted. Otherwise the segment knows its aborted transactions.
io::IoResult<bool> Recovery::check_indexes_of(std::size_t index, const Names& names) {
  Segment& segment = *log_.segments_[index];
  const bool may_have_grown = !hints_.clean_shutdown && index == log_.index_of(believed_ - 1);
  io::Disk& disk = log_.services_.disk;
  const auto read = [&](std::string_view suffix) -> io::IoResult<std::string> {
    return names.has(suffix, segment.base()) ? disk.read_file(segment.path(suffix)) : "";
  };
  const auto text = read(".txnindex");
  RETURN_IF_ERROR(text);
  const auto summary_text = read(kSummarySuffix);
  RETURN_IF_ERROR(summary_text);
  const auto last = last_in_file(segment.times, segment.time_file());
  RETURN_IF_ERROR(last);
  const base::WallMs time = last->value_or(TimeEntry{}).timestamp;
  base::BytesView entries = base::as_bytes(*text);
  const auto summary = IndexSummary::decode(base::as_bytes(*summary_text));
  const auto is_behind = summary ? has_batch_below(segment, summary->log_bytes, believed_) : false;
  RETURN_IF_ERROR(is_behind);
  const bool has_changed =
      summary && (may_have_grown ? *is_behind : summary->log_bytes != segment.size);
  const bool is_new =
      (!summary || has_changed) && may_be_of_other_writer(segment, names, summary.has_value());
  if (!is_new &&
      (!summary || *is_behind || !summary->matches(segment.size, entries, time, may_have_grown)))
    return false;
  const auto is_foreign = is_of_other_segment(entries, segment);
  RETURN_IF_ERROR(is_foreign);
  if (*is_foreign) return false;
  entries = aborted_txns_below(entries, base::Offset(INT64_MAX));
  if (entries.size() < text->size() && !may_have_grown) return false;
  segment.set_aborted(entries);
  segment.largest = *last;
  segment.last_time_entry = time;
  // If a full disk or a power loss prevents this, it is repeated, or the log is scanned.
  if (is_new) {
    const std::string path = segment.path(kSummarySuffix);
    const auto file = disk.open(path, io::OpenMode::kCreateEmpty);
    const base::Bytes content = segment.summary().encode();
    if (file && !(*file)->write_at(base::BytesView(content), 0)) (void)disk.remove(path);
  }
  return true;
}

// Apache Kafka and earlier releases write no summaries. Their indexes are taken as they are, since
// a takeover or an upgrade cannot wait for a scan of all data. After a rollback, such a release has
// added segments behind those with a summary, and has changed the size of others.
bool Recovery::may_be_of_other_writer(const Segment& segment, const Names& names,
                                      bool has_summary) const {
  if (log_.topic_id_ && !hints_.may_lack_summaries) return false;
  if (names.converted.contains(segment.base())) return true;
  if (!names.has(".index", segment.base())) return false;
  if (has_summary) return true;
  const auto found = names.indexes.find(std::string(kSummarySuffix));
  return found == names.indexes.end() ||
         found->second.lower_bound(segment.base()) == found->second.end();
}

}  // namespace broker
