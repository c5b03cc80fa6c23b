// Moves the log start offset and removes the segments below it. retention/ decides how far.
#include <algorithm>
#include <cerrno>

#include "broker/log/log.h"
#include "broker/producer/log_snapshot.h"

namespace broker {

namespace {
constexpr std::string_view kSuffixes[] = {".log",      ".index",       ".timeindex",
                                          ".txnindex", kSummarySuffix, ".snapshot"};
}

io::IoResult<base::WallMs> Log::largest_timestamp(std::size_t index) {
  // Lost records, which another replica may have, expire with those behind them.
  if (segments_[index]->is_lost) return largest_timestamp(index + 1);
  Segment& segment = *segments_[index];
  if (!segment.largest) {
    auto last = last_in_file(segment.times, segment.time_file());
    if (!last) return std::unexpected(last.error());
    if (*last) segment.largest = **last;
    // Without entries nothing is known: as if the records had no timestamps.
  }
  // Records without a timestamp count from when they were written, or this process first saw them.
  if (segment.largest && segment.largest->timestamp >= 0) return segment.largest->timestamp;
  return std::max(segment.created, segment.written);
}

SegmentFacts Log::segment_facts(std::size_t index) const {
  return {.base = segments_[index]->base(), .end = end_of(index), .size = segments_[index]->size};
}

// Everything goes: the next record opens a new segment, whose file comes with it. Until then the
// start offset, made durable before anything is removed, tells recovery where the log goes on.
void Log::roll_for_removal(base::WallMs now) {
  if (active().size == 0) return;
  active().add_final_time_entry();
  auto next = make_segment(end_, now);
  next->snapshot = encode_log_snapshot(producers_, config_.tiered);
  segments_.push_back(std::move(next));
  recent_.clear();
}

io::IoResult<void> Log::advance_start(base::Offset offset) {
  if (offset > end_) {
    return io::io_failure(ERANGE,
                          directory_ + ": the log start offset " + std::to_string(offset.value()) +
                              " is above the log end offset " + std::to_string(end_.value()));
  }
  if (offset <= start_) return {};
  start_ = offset;
  if (epochs_.truncate_start(offset)) ++epochs_version_;
  producers_.on_log_start(offset);
  return {};
}

void Log::mark_start_durable(base::Offset offset) {
  durable_start_ = std::max(durable_start_, std::min(offset, start_));
}

Removal Log::take_removals() {
  Removal removal{.directory = directory_};
  std::size_t count = 0;
  collect_swap();
  collect_local_start();
  const base::Offset kept_from = std::max(durable_start_, local_start_);
  while (count + 1 < segments_.size() && segments_[count + 1]->base() <= kept_from) {
    // What compaction is about to replace goes later.
    if (swap_ && segments_[count] == swap_->olds().front()) break;
    ++count;
  }
  // What producers did in the files that go is known from the snapshot at their end: without one
  // they stay.
  const auto has_snapshot = [&](const Segment& segment) {
    return segment.snapshot || std::ranges::binary_search(snapshots_, segment.base());
  };
  while (count > 0 && !has_snapshot(*segments_[count])) --count;
  if (count == 0) return removal;
  if (const auto& snapshot = segments_[count]->snapshot) {
    removal.snapshots.push_back({segments_[count]->path(".snapshot"), *snapshot});
  }
  for (std::size_t i = 0; i < count; ++i) {
    const Segment& segment = *segments_[i];
    for (std::string_view suffix : kSuffixes) {
      std::string path = segment.path(suffix);
      removal.files.push_back(path + ".deleted");
      removal.renames.emplace_back(std::move(path), removal.files.back());
    }
    segment.log_file().renamed(segment.path(".log") + ".deleted");
    segment.offset_file().renamed(segment.path(".index") + ".deleted");
    segment.time_file().renamed(segment.path(".timeindex") + ".deleted");
  }
  segments_.erase(segments_.begin(), segments_.begin() + static_cast<std::ptrdiff_t>(count));
  const base::Offset first = segments_.front()->base();
  for (const base::Offset offset : snapshots_) {
    if (offset >= first) break;
    const std::string path = segment_path(directory_, offset, ".snapshot");
    if (std::ranges::find(removal.files, path + ".deleted") != removal.files.end()) continue;
    removal.files.push_back(path + ".deleted");
    removal.renames.emplace_back(path, removal.files.back());
  }
  std::erase_if(snapshots_, [&](base::Offset offset) { return offset < first; });
  return removal;
}

io::IoResult<void> Removal::rename_all(io::Disk& disk) const {
  if (auto wrote = write_side_files(disk, directory, snapshots); !wrote) return wrote;
  for (const auto& [from, to] : renames) {
    auto renamed = disk.rename(from, to);
    if (!renamed && renamed.error().code != ENOENT) return renamed;
  }
  return {};
}

io::IoResult<void> Removal::remove_all(io::Disk& disk) const {
  for (const std::string& path : files) {
    auto removed = disk.remove(path);
    if (!removed && removed.error().code != ENOENT) return removed;
  }
  return {};
}

}  // namespace broker
