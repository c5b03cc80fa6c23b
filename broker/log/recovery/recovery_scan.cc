// The part of recovery that looks at data: which bytes past the recovery point are whole batches.
#include <algorithm>
#include <array>
#include <cerrno>

#include "broker/log/recovery/known_damage.h"
#include "broker/log/recovery/recovery.h"
#include "broker/log/segments/copy_file.h"
#include "common/base/mutant.h"
#include "common/record/old_format.h"

namespace broker {

namespace {

// Entries from the front of an index file for as long as they rise and `good` holds.
template <class Entry, class Good>
io::IoResult<std::vector<Entry>> good_entries(io::Disk& disk, const std::string& path, Good good) {
  constexpr std::uint64_t kBytesMax = 64 << 20;
  std::vector<Entry> entries;
  auto file = disk.open(path, io::OpenMode::kRead);
  if (!file) {
    if (file.error().code == ENOENT) return entries;
    return std::unexpected(file.error());
  }
  auto size = (*file)->size();
  if (!size) return std::unexpected(size.error());
  base::Bytes bytes(std::min(*size, kBytesMax));
  auto got = (*file)->read_at(bytes, 0);
  if (!got) return std::unexpected(got.error());
  for (std::size_t at = 0; at + Entry::kSize <= *got; at += Entry::kSize) {
    const Entry entry = Entry::decode(bytes.data() + at);
    if (!good(entry) || (!entries.empty() && entry.key() <= entries.back().key())) break;
    entries.push_back(entry);
  }
  return entries;
}

// No checksum covers a batch's offset. A gap before it may be compaction's, but not if the batch
// behind it goes on as if there were none.
bool has_jumped(const record::BatchView& batch, base::Offset due, const io::File& file,
                std::uint64_t behind) {
  if (batch.base_offset() == due) return false;
  std::array<std::byte, sizeof(std::int64_t)> next{};
  const auto got = file.read_at(next, behind);
  return got && *got == next.size() &&
         base::load_be<std::int64_t>(next.data()) == due.value() + batch.last_offset_delta() + 1;
}

// Returns up to where the file's leader epochs are kept. Below the local start offset they are
// right, and a loss of power may have brought back an old segment without those behind it.
base::Offset kept_end(base::Offset scan_start, base::Offset local_start) {
  if (MUTANT("tier-recovery-drops-remote-epochs")) return scan_start;
  return std::max(scan_start, local_start);
}

}  // namespace

io::IoError Recovery::damaged() const {
  return {EBADMSG, log_.directory_ + ": records below the recovery point " +
                       std::to_string(hints_.recovery_point.value()) +
                       " are damaged or missing; the log can be read up to offset " +
                       std::to_string(log_.end_.value()) +
                       (report_.why.empty() ? "" : " (" + report_.why + ")")};
}

io::IoResult<void> Recovery::scan() {
  report_.scanned = true;
  auto& segments = log_.segments_;
  // What is below the start need not be there at all.
  const base::Offset point =
      std::max(std::min(hints_.recovery_point, unchecked_from_.value_or(hints_.recovery_point)),
               hints_.log_start);
  if (front_is_missing(point)) return drop_all(point);
  // A snapshot says that the indexes below it are complete. What is behind it is looked at, and the
  // end of the segment before it: a batch that was refused may have come back there.
  auto snapshot = log_.load_newest_snapshot(point, hints_.now);
  if (!snapshot) return std::unexpected(snapshot.error());
  trusted_ = *snapshot;
  floor_ = log_.index_of(trusted_ - 1);
  if (auto done = prepare_floor(*segments[floor_], trusted_); !done) return done;
  // What the file says of later epochs may be of a log that was truncated: the batches tell anew.
  const EpochCache stored = log_.epochs_;
  if (log_.epochs_.truncate_end(kept_end(log_.end_, log_.local_start_))) ++log_.epochs_version_;
  for (std::size_t i = floor_; i < segments.size(); ++i) {
    Segment& segment = *segments[i];
    if (i > floor_) {
      segment.start_empty();
      segment.size = 0;
      segment.checkpoint_size = 0;
      if (segment.base() != log_.end_ && !continues_behind_gap(segment.base(), stored)) {
        report_.why =
            "records before segment " + std::to_string(segment.base().value()) + " are missing";
        cut_ = i - 1;
        break;
      }
      log_.end_ = segment.base();
      segments[i - 1]->add_final_time_entry();
    }
    segment.sealed = false;
    if (auto done = scan_segment(segment, sizes_[i]); !done) return done;
    if (segment.size < sizes_[i]) {
      cut_ = i;
      break;
    }
  }
  // The recovery point of a copied log has stayed behind, but its closed segments were durable.
  const bool lost =
      (log_.end_ < hints_.recovery_point && hints_.recovery_point > hints_.log_start) ||
      (!log_.topic_id_ && cut_ && *cut_ + 1 < segments.size());
  if (lost) {
    report_.lost_below_recovery_point = true;
    if (!hints_.tolerate_loss) return std::unexpected(damaged());
  }
  // A snapshot that is ahead of the log is of no log that there is.
  trusted_ = std::min(trusted_, log_.end_);
  return apply_cut();
}

// The first segments were created, but their names never became durable, and those behind them are
// there by chance. A segment that was ever flushed, and every one of Kafka's, has a snapshot. A
// log from another cluster begins with its first segment.
bool Recovery::front_is_missing(base::Offset point) const {
  if (!log_.topic_id_) return false;
  const base::Offset front = log_.segments_.front()->base();
  return front > point && !std::ranges::binary_search(log_.snapshots_, front);
}

io::IoResult<void> Recovery::drop_all(base::Offset point) {
  report_.why = "records before segment " + std::to_string(log_.segments_.front()->base().value()) +
                " are missing";
  report_.removed_segments = log_.segments_.size();
  for (const std::uint64_t size : sizes_) report_.truncated_bytes += size;
  log_.end_ = hints_.log_start;
  if (hints_.recovery_point > hints_.log_start) {
    report_.lost_below_recovery_point = true;
    if (!hints_.tolerate_loss) return std::unexpected(damaged());
    cut_ = 0;
    if (auto kept = keep_damaged(); !kept) return kept;
  }
  return restart_at(point);
}

// Offsets may be missing between two segments of a log that Kafka compacted (ours end where the
// next begins), or where an append went so far ahead that the segment could not count to it. A
// snapshot of producers is written once the data and the `stored` epochs below it are durable:
// without one, what is missing was never durable.
bool Recovery::continues_behind_gap(base::Offset next, const EpochCache& stored) {
  if (next < log_.end_) return false;
  if (next - log_.end_ > INT32_MAX / 2) return true;
  if (log_.topic_id_ && !std::ranges::binary_search(log_.snapshots_, next)) return false;
  if (!hints_.was_complete) return log_.config_.compacted;
  for (const EpochStart& epoch : stored.entries()) {
    if (epoch.start >= log_.end_ && epoch.start < next)
      log_.assign_epoch(epoch.leader_epoch, epoch.start);
  }
  return true;
}

// What the floor's indexes say below `trusted` is kept, and scanning begins at their newest entry.
io::IoResult<void> Recovery::prepare_floor(Segment& segment, base::Offset trusted) {
  const std::uint64_t file_size = segment.size;
  io::Disk& disk = log_.services_.disk;
  const auto aborted = segment.aborted_entries(disk);
  if (!aborted) return std::unexpected(aborted.error());
  segment.start_empty();
  segment.set_aborted(aborted_txns_below(*aborted, trusted));
  segment.size = 0;
  segment.checkpoint_size = 0;
  log_.end_ = segment.base();
  if (!segment.exists) return {};
  const std::int64_t limit = trusted - segment.base();
  std::int32_t last_position = 0;
  auto offsets = good_entries<OffsetEntry>(disk, segment.path(".index"), [&](const auto& entry) {
    const bool good = entry.relative < limit && entry.position > last_position &&
                      static_cast<std::uint64_t>(entry.position) < file_size;
    last_position = entry.position;
    return good;
  });
  if (!offsets) return std::unexpected(offsets.error());
  if (offsets->empty()) return {};
  const OffsetEntry& newest = offsets->back();
  auto times = good_entries<TimeEntry>(disk, segment.path(".timeindex"), [&](const auto& entry) {
    return entry.relative <= newest.relative;
  });
  if (!times) return std::unexpected(times.error());
  // The batch that the newest entry names must be there and whole; else all is read.
  auto file = segment.file();
  if (!file) return std::unexpected(file.error());
  BatchScanner scanner(**file, static_cast<std::uint64_t>(newest.position), file_size);
  auto item = scanner.next();
  if (!item) return std::unexpected(item.error());
  if (!*item || segment.relative((*item)->view.last_offset()) != newest.relative) return {};
  auto whole = scanner.checksum_ok(**item);
  if (!whole) return std::unexpected(whole.error());
  if (!*whole) return {};
  const base::Offset resume = (*item)->view.base_offset();

  segment.offsets.set_persisted(offsets->size());
  segment.times.set_persisted(times->size());
  segment.size = segment.last_index_position = static_cast<std::uint64_t>(newest.position);
  segment.checkpoint_size = segment.size;
  if (!times->empty()) segment.largest = times->back();
  segment.last_time_entry = segment.largest->timestamp;
  log_.end_ = resume;
  BatchScanner front(**file, 0, file_size);
  auto first = front.next();
  if (!first) return std::unexpected(first.error());
  if (*first) segment.first_batch_timestamp = (*first)->view.max_timestamp();
  return {};
}

// What Kafka wrote before 0.11 is no damage, and must not be cut off where convert_old_segments()
// did not get to it: behind batches, or in a form that no Kafka wrote.
io::IoResult<void> Recovery::refuse_old_format(const Segment& segment, const io::File& file,
                                               std::uint64_t file_size) const {
  constexpr std::uint64_t kMessageMax = 16 << 20;
  if (segment.size >= file_size || hints_.tolerate_loss) return {};
  base::Bytes bytes(std::min(file_size - segment.size, kMessageMax));
  auto got = file.read_at(bytes, segment.size);
  if (!got) return std::unexpected(got.error());
  if (!record::is_old_message(base::BytesView(bytes).first(*got))) return {};
  return io::io_failure(EBADMSG, segment.path(".log") + " at " + std::to_string(segment.size) +
                                     ": a message from before Kafka 0.11 cannot be read here; "
                                     "nothing was truncated");
}

// Takes whole batches from `segment.size` on; where they end, the segment ends.
io::IoResult<void> Recovery::scan_segment(Segment& segment, std::uint64_t file_size) {
  if (!segment.exists) return {};
  auto file = segment.file();
  if (!file) return std::unexpected(file.error());
  BatchScanner scanner(**file, segment.size, file_size);
  while (true) {
    auto item = scanner.next();
    if (!item) return std::unexpected(item.error());
    if (!*item) break;
    const record::BatchView& batch = (*item)->view;
    std::string why;
    if (batch.base_offset() < log_.end_ || batch.last_offset_delta() < 0 ||
        batch.last_offset() - segment.base() > INT32_MAX ||
        has_jumped(batch, log_.end_, **file, scanner.position())) {
      why = "the batch has an offset out of order";
    } else if (!unchecked_from_ || batch.next_offset() > believed_ || batch.is_control()) {
      // Indexes need no records but markers. Other old damage is left to readers and the scrubber.
      auto whole = scanner.checksum_ok(**item);
      if (!whole) return std::unexpected(whole.error());
      if (!*whole && !log_.services_.disk.exists(known_damage_path(log_.directory_, batch)) &&
          !MUTANT("recovery-believes-all")) {
        why = "the batch has a wrong checksum";
      }
    }
    if (!why.empty()) {
      report_.why = segment.path(".log") + " at " + std::to_string(segment.size) + ": " + why;
      return {};
    }
    const auto latest = log_.epochs_.latest();
    if (!latest || *latest < batch.leader_epoch()) {
      log_.assign_epoch(batch.leader_epoch(), batch.base_offset());
    }
    segment.add_batch(batch, (*item)->size, log_.config_.index_interval_bytes);
    report_.scanned_bytes += (*item)->size;
    log_.end_ = batch.next_offset();
  }
  if (auto done = refuse_old_format(segment, **file, file_size); !done) return done;
  if (!scanner.why().empty()) {
    report_.why =
        segment.path(".log") + " at " + std::to_string(segment.size) + ": " + scanner.why();
  }
  return {};
}

// Durable data is about to be cut, as somebody has decided: it stays beside the log, for people.
io::IoResult<void> Recovery::keep_damaged() {
  io::Disk& disk = log_.services_.disk;
  const auto aside = [&](const Segment& segment) {
    const std::string path = segment.path(".log");
    return path.substr(0, path.rfind('/') + 1) + "damaged-" + path.substr(path.rfind('/') + 1);
  };
  for (std::size_t i = *cut_ + 1; i < log_.segments_.size(); ++i) {
    Segment& segment = *log_.segments_[i];
    segment.log_file().close();
    auto renamed = disk.rename(segment.path(".log"), aside(segment));
    if (!renamed && renamed.error().code != ENOENT) return renamed;
  }
  Segment& segment = *log_.segments_[*cut_];
  if (!segment.exists) return {};
  if (auto copied = copy_file(disk, segment.path(".log"), aside(segment)); !copied) return copied;
  return disk.sync_directory(log_.directory_);
}

// Cuts what was found to be no log: later segments one by one from the end, then the tail.
io::IoResult<void> Recovery::apply_cut() {
  auto& segments = log_.segments_;
  if (cut_ && report_.lost_below_recovery_point) {
    if (auto kept = keep_damaged(); !kept) return kept;
  }
  if (cut_) {
    while (segments.size() > *cut_ + 1) {
      report_.truncated_bytes += sizes_[segments.size() - 1];
      ++report_.removed_segments;
      if (auto removed = log_.remove_newest_segment(); !removed) return removed;
    }
    Segment& segment = log_.active();
    if (segment.exists && segment.size < sizes_[*cut_]) {
      report_.truncated_bytes += sizes_[*cut_] - segment.size;
      auto file = segment.file();
      if (!file) return std::unexpected(file.error());
      if (auto cut = (*file)->truncate(segment.size); !cut) return cut;
      if (auto synced = (*file)->sync_data(); !synced) return synced;
    }
  }
  // A log that ends below its start will start over there, with that snapshot.
  const base::Offset end = std::max(log_.end_, hints_.log_start);
  if (!log_.snapshots_.empty() && log_.snapshots_.back() > end) changed_ = true;
  return log_.remove_snapshots_above(end);
}

// The start is known to lie above all that is left: nothing of it counts, but what producers did
// below the start.
io::IoResult<void> Recovery::restart_at(base::Offset start) {
  // The batches that tell the newest epoch go: it is written down first.
  log_.epochs_.truncate_end(start);
  log_.epochs_.truncate_start(remote_start_.value_or(start));
  ++log_.epochs_version_;
  if (auto wrote = log_.write_epochs(); !wrote) return wrote;
  while (!log_.segments_.empty()) {
    if (auto removed = log_.remove_newest_segment(); !removed) return removed;
  }
  changed_ = true;
  log_.segments_.push_back(log_.make_segment(start, hints_.now));
  log_.end_ = start;
  trusted_ = start;
  floor_ = 0;
  if (auto removed = log_.remove_snapshots_above(start); !removed) return removed;
  while (!log_.snapshots_.empty() && log_.snapshots_.front() < start) {
    const std::string path = segment_path(log_.directory_, log_.snapshots_.front(), ".snapshot");
    if (auto removed = remove(path); !removed) return removed;
    log_.snapshots_.erase(log_.snapshots_.begin());
  }
  return {};
}

io::IoResult<void> Recovery::make_durable() {
  for (std::size_t i = floor_; i < log_.segments_.size(); ++i) {
    Segment& segment = *log_.segments_[i];
    segment.durable_size = segment.size;
    if (!segment.exists || hints_.synced || hints_.clean_shutdown) continue;
    auto file = segment.file();
    if (!file) return std::unexpected(file.error());
    if (auto synced = (*file)->sync_data(); !synced) return synced;
  }
  if (changed_ || (!hints_.synced && !hints_.clean_shutdown)) {
    if (auto synced = log_.services_.disk.sync_directory(log_.directory_); !synced) return synced;
  }
  log_.durable_end_ = log_.end_;
  return {};
}

}  // namespace broker
