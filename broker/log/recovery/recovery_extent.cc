// This part of recovery finds out where a copied or tiered log starts, and whether segments are
// missing before the newest one.
#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <optional>
#include <ranges>
#include <string>

#include "broker/log/directories/offset_checkpoint.h"
#include "broker/log/recovery/recovery.h"
#include "broker/log/segments/local_start.h"
#include "common/base/mutant.h"
#include "common/base/return_if_error.h"

namespace broker {

io::IoResult<void> Recovery::load_compaction_marks(const Names& names) {
  if (!names.has_compaction_marks) return {};
  const auto found = read_compaction_marks(log_.services_.disk, log_.directory_);
  if (!found && found.error().code != EBADMSG) return std::unexpected(found.error());
  if (found) {
    log_.compaction_.marks = *found;
    return log_.lower_clean_end(log_.end_);
  }
  log_.services_.diag.warn(
      "log", "the broker assumes that compaction has removed tombstones up to the log's end",
      {{"error", found.error().what}});
  return log_.store_compaction_marks({.removed_end = log_.end_});
}

io::IoResult<void> Recovery::load_local_start(const Names& names) {
  if (!names.has_local_start || MUTANT("tier-forgets-the-local-start")) return {};
  auto found = read_local_start(log_.services_.disk, log_.directory_);
  if (!found && found.error().code == EBADMSG && hints_.tolerate_loss) {
    found = LocalStart{.local_start = names.logs.empty() ? base::Offset(0) : *names.logs.begin()};
    if (auto wrote = write_local_start(log_.services_.disk, log_.directory_, *found); !wrote) {
      return wrote;
    }
  }
  if (!found) return std::unexpected(found.error());
  log_.local_start_ = found->local_start;
  const base::Offset start = std::max(hints_.log_start, found->start);
  if (found->local_start > start) remote_start_ = start;
  hints_.log_start = std::max(start, found->local_start);
  return {};
}

// The operator copies the other cluster's checkpoint into the partition's folder.
io::IoResult<base::Offset> Recovery::start_of_copied_log() const {
  if (log_.topic_id_) return log_.segments_.front()->base();
  const std::string& folder = log_.directory_;
  OffsetCheckpoint copied(log_.services_.disk, folder + "/log-start-offset-checkpoint");
  RETURN_IF_ERROR(copied.load());
  const auto name = PartitionName::parse(folder.substr(folder.rfind('/') + 1));
  const auto start = name ? copied.get(*name) : std::nullopt;
  return start ? *start : start_of_first_epoch();
}

// Without that checkpoint, only the leader epochs show the start offset. Both Apache
// Kafka and Moldau also move the first leader epoch entry up to it. Segments below the start are
// deleted, so a start further on than the first segment means that the entries are incomplete.
io::IoResult<base::Offset> Recovery::start_of_first_epoch() const {
  const Segment& first = *log_.segments_.front();
  const auto& epochs = log_.epochs_.entries();
  if (epochs.empty() || first.size == 0 || MUTANT("takeover-forgets-the-start")) {
    return first.base();
  }
  const base::Offset start = epochs.front().start;
  if (start <= first.base()) return first.base();
  auto file = first.file();
  if (!file) return std::unexpected(file.error());
  BatchScanner scanner(**file, 0, first.size);
  const auto item = scanner.next();
  if (!item) return std::unexpected(item.error());
  // Messages from before Kafka 0.11 have no leader epoch, so no entry ever named them.
  if (!*item || (*item)->view.leader_epoch().value() < 0) return first.base();
  if (log_.segments_.size() > 1 && start > log_.segments_[1]->base()) {
    log_.services_.diag.warn(
        "log",
        "a copied log may have deleted records below its first leader epoch entry; they are "
        "served, because log-start-offset-checkpoint was not copied or does not name it",
        {{"log", log_.directory_}, {"offset", std::to_string(start.value())}});
    return first.base();
  }
  log_.services_.diag.info(
      "log", "a copied log starts at its first leader epoch entry; earlier records were deleted",
      {{"log", log_.directory_}, {"log_start_offset", std::to_string(start.value())}});
  return start;
}

// A tiered log that has lost .moldau-local-start or its first segments keeps its start offset,
// because a later one would delete the records in the bucket. A log that was emptied to start later
// has no leader epochs below its first segment. The gap is still reported, and no file is written,
// because only the manifest can tell whether those segments were copied.
std::optional<base::Offset> Recovery::start_below_first_segment() const {
  const auto& epochs = log_.epochs_.entries();
  if (!log_.config_.tiered || !log_.topic_id_ || epochs.empty()) return std::nullopt;
  const base::Offset start = std::max(hints_.log_start, epochs.front().start);
  return start < log_.start_ ? std::optional(start) : std::nullopt;
}

// Each segment that Moldau wrote ends where the next one begins, also after compaction. A segment
// that cannot be read is left to the scrubber.
void Recovery::find_gaps() {
  const auto& segments = log_.segments_;
  const auto note = [&](std::size_t next, base::Offset from, bool is_lost) {
    if (!report_.gap) {
      report_.gap = "the records before segment " + std::to_string(segments[next]->base().value()) +
                    " are missing";
    }
    if (is_lost) log_.insert_gap(next, log_.make_segment(from, hints_.now));
  };
  // A crash may come between emptying a log and writing down its new start.
  const bool was_emptied = log_.size_bytes() == 0 && log_.epochs_.entries().empty();
  if (log_.topic_id_ && segments.front()->base() > hints_.log_start && !was_emptied) {
    note(0, hints_.log_start, hints_.was_complete);
    log_.start_ = segments.front()->base();
  }
  for (std::size_t i = 0; i + 1 < segments.size(); ++i) {
    const Segment& segment = *segments[i];
    const base::Offset next = segments[i + 1]->base();
    if (segment.is_lost || next <= log_.start_ || next - segment.base() > INT32_MAX / 2) continue;
    const auto reaches = [&](std::int64_t offset) {
      const auto found = locate(segment, segment.size, base::Offset(offset), Wait::kMayBlock);
      return !found || found->value.has_value();
    };
    if (reaches(next.value() - 1)) continue;
    const auto offsets = std::views::iota(segment.base().value(), next.value());
    const base::Offset from(*std::ranges::partition_point(offsets, reaches));
    // A file that has lost all its bytes gives way to the gap.
    if (hints_.was_complete && from == segment.base())
      log_.segments_.erase(segments.begin() + static_cast<std::ptrdiff_t>(i--));
    note(i + 1, from, hints_.was_complete);
  }
}

}  // namespace broker
