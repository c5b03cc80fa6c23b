// What of a log has to reach the medium, and what is known to have.
#include <algorithm>

#include "broker/log/durability/journal.h"
#include "broker/log/log.h"
#include "broker/producer/log_snapshot.h"
#include "common/base/check.h"

namespace broker {

FlushBatch Log::take_unflushed() {
  collect_upkeep();
  FlushBatch batch{.directory = directory_,
                   .sync_directory = names_dirty_,
                   .names_version = names_version_,
                   .end = end_,
                   .truncations = truncations_};
  // Only the newest segments can have anything that was not synced.
  for (auto it = segments_.rbegin(); it != segments_.rend(); ++it) {
    const Segment& segment = **it;
    if (!segment.exists) continue;
    if (!segment.is_durable()) {
      auto file = segment.file();
      if (!file) {
        // Missing: the partition was deleted. That says nothing about the medium.
        if (file.error().code == ENOENT)
          failed_ = file.error();
        else
          fail(file.error());
        return {.directory = directory_, .end = durable_end_, .truncations = truncations_};
      }
      batch.data.push_back({segment.base(), segment.size, segment.cuts, std::move(*file)});
    } else {
      break;
    }
  }
  if (!upkeep_ && upkeep_due()) batch.upkeep = upkeep_ = make_upkeep(ActiveIndexes::kWhenDue);
  return batch;
}

bool Log::fits_journal() const {
  const Segment& last = active();
  if (failed_ || names_dirty_ || !last.exists || last.cuts != last.durable_cuts) return false;
  if (segments_.size() > 1) {
    const Segment& before = *segments_[segments_.size() - 2];
    if (!before.exists || !before.is_durable()) return false;
  }
  return last.size - std::max(last.durable_size, last.journaled_size) <= Journal::kAppendMax;
}

std::optional<FlushBatch> Log::take_unjournaled() {
  if (!fits_journal()) return std::nullopt;
  FlushBatch batch{
      .directory = directory_, .end = end_, .truncations = truncations_, .for_journal = true};
  const Segment& last = active();
  const std::uint64_t from = std::max(last.durable_size, last.journaled_size);
  if (from == last.size) return batch;
  auto file = last.file();
  if (!file) return std::nullopt;
  batch.data.push_back({last.base(), last.size, last.cuts, std::move(*file), from});
  return batch;
}

std::optional<WrittenRange> Log::take_written(std::uint64_t least) {
  Segment& last = active();
  const std::uint64_t from = std::max(last.written_back, last.durable_size);
  const std::uint64_t to = last.size / io::File::kBlock * io::File::kBlock;
  if (to < from + least) return std::nullopt;
  const auto file = last.file();
  if (!file) return std::nullopt;
  last.written_back = to;
  return WrittenRange{*file, from, to - from};
}

void Log::mark_flushed(const FlushBatch& batch) {
  if (batch.truncations != truncations_) return;
  for (const FlushBatch::Data& data : batch.data) {
    const std::size_t index = index_of(data.segment);
    Segment& segment = *segments_[index];
    if (segment.base() != data.segment) continue;  // removed meanwhile
    auto& size = batch.for_journal ? segment.journaled_size : segment.durable_size;
    size = std::max(size, std::min(data.size, segment.size));
    segment.durable_cuts = std::max(segment.durable_cuts, data.cuts);
  }
  if (batch.sync_directory && batch.names_version == names_version_) names_dirty_ = false;
  durable_end_ = std::max(durable_end_, std::min(batch.end, end_));
}

bool Log::wants_flush() const {
  if (durable_end_ < end_ || names_dirty_ || !active().is_durable()) return true;
  if (upkeep_) return upkeep_->state.load(std::memory_order_acquire) != Upkeep::State::kPending;
  return upkeep_due();
}

bool Log::wants_upkeep() {
  collect_upkeep();
  return !upkeep_ && upkeep_due();
}

bool Log::upkeep_due() const {
  if (epochs_written_ != epochs_version_) return true;
  if (active().size - std::min(active().size, active().checkpoint_size) >=
      config_.checkpoint_bytes) {
    return true;
  }
  if (active().snapshot) return true;
  return segments_.size() > 1 && !segments_[segments_.size() - 2]->sealed;
}

// The indexes that `segment` still holds in memory, on to their files.
void Log::add_indexes(Upkeep& upkeep, const std::shared_ptr<Segment>& segment, bool sealing) const {
  Segment& from = *segment;
  upkeep.indexes.push_back(
      {from.path(".timeindex"), from.times.encode_tail(), from.times.file_position()});
  if (from.aborted.count() > 0) {
    upkeep.indexes.push_back(
        {from.path(".txnindex"), from.aborted.encode_tail(), from.aborted.file_position()});
  } else {
    upkeep.obsolete.push_back(from.path(".txnindex"));  // Recovery may have found a wrong one.
  }
  upkeep.indexes.push_back({from.path(kSummarySuffix), from.summary().encode()});
  upkeep.indexes.push_back(
      {from.path(".index"), from.offsets.encode_tail(), from.offsets.file_position()});
  upkeep.persisted.push_back({.segment = segment,
                              .size = from.size,
                              .offset_entries = from.offsets.count(),
                              .time_entries = from.times.count(),
                              .aborted_entries = from.aborted.count(),
                              .sealed = sealing});
}

std::shared_ptr<Upkeep> Log::take_checkpoint(std::uint64_t least) {
  collect_upkeep();
  if (upkeep_ || !may_append()) return nullptr;
  if (!upkeep_due() && active().size - std::min(active().size, active().checkpoint_size) < least) {
    return nullptr;
  }
  return upkeep_ = make_upkeep(ActiveIndexes::kAlways);
}

std::shared_ptr<Upkeep> Log::make_upkeep(ActiveIndexes active_indexes) {
  auto upkeep = std::make_shared<Upkeep>();
  upkeep->directory = directory_;
  upkeep->truncations = truncations_;
  upkeep->epochs_version = epochs_version_;
  if (epochs_written_ != epochs_version_) upkeep->epochs = epochs_.encode();
  std::size_t first = segments_.size() - 1;
  while (first > 0 && !segments_[first - 1]->sealed) --first;
  for (std::size_t i = first; i + 1 < segments_.size(); ++i) {
    add_indexes(*upkeep, segments_[i], true);
  }
  for (std::size_t i = first; i < segments_.size(); ++i) {
    if (!segments_[i]->snapshot) continue;
    upkeep->snapshots.push_back({segments_[i]->path(".snapshot"), *segments_[i]->snapshot});
    upkeep->snapshot_offsets.push_back(segments_[i]->base());
  }
  const std::uint64_t grown = active().size - std::min(active().size, active().checkpoint_size);
  if (active_indexes != ActiveIndexes::kWhenDue || grown >= config_.checkpoint_bytes) {
    if (active_indexes == ActiveIndexes::kClosing) active().add_final_time_entry();
    if (active().size > 0) add_indexes(*upkeep, segments_.back(), false);
    const bool there =
        std::ranges::find(upkeep->snapshot_offsets, end_) != upkeep->snapshot_offsets.end();
    if (!there) {
      upkeep->snapshots.push_back({segment_path(directory_, end_, ".snapshot"),
                                   encode_log_snapshot(producers_, config_.tiered)});
      upkeep->snapshot_offsets.push_back(end_);
    }
    // A snapshot that is not the base of a segment was an earlier one of this kind.
    for (const base::Offset offset : snapshots_) {
      if (offset >= end_ || segments_[index_of(offset)]->base() == offset) continue;
      upkeep->obsolete.push_back(segment_path(directory_, offset, ".snapshot"));
      upkeep->obsolete_offsets.push_back(offset);
    }
  }
  return upkeep;
}

// Takes note of upkeep that has ended.
void Log::collect_upkeep() {
  if (!upkeep_) return;
  const auto state = upkeep_->state.load(std::memory_order_acquire);
  if (state == Upkeep::State::kPending) return;
  const auto upkeep = std::exchange(upkeep_, nullptr);
  if (state == Upkeep::State::kSkipped || upkeep->truncations != truncations_) return;
  if (upkeep->epochs) {
    epochs_written_ = upkeep->epochs_version;
    if (epochs_written_ == epochs_version_) epochs_unsaved_from_.reset();
  }
  for (const Upkeep::Persisted& persisted : upkeep->persisted) {
    Segment& segment = *persisted.segment;
    segment.offsets.mark_persisted(persisted.offset_entries);
    segment.times.mark_persisted(persisted.time_entries);
    segment.aborted.mark_persisted(persisted.aborted_entries);
    segment.checkpoint_size = persisted.size;
    segment.sealed = segment.sealed || persisted.sealed;
  }
  for (const base::Offset offset : upkeep->snapshot_offsets) {
    const std::size_t index = index_of(offset);
    if (segments_[index]->base() == offset) segments_[index]->snapshot.reset();
    const auto place = std::ranges::lower_bound(snapshots_, offset);
    if (place == snapshots_.end() || *place != offset) snapshots_.insert(place, offset);
  }
  for (const base::Offset offset : upkeep->obsolete_offsets) std::erase(snapshots_, offset);
}

base::Offset Log::recovery_point() {
  collect_upkeep();
  base::Offset point = durable_end_;
  // What recovery would not find in files must be scanned.
  for (std::size_t i = segments_.size() - 1; i > 0 && !segments_[i - 1]->sealed; --i) {
    point = std::min(point, segments_[i - 1]->base());
  }
  // Epochs that are not in their file yet are found again in the batches that began them.
  return epochs_unsaved_from_ ? std::min(point, *epochs_unsaved_from_) : point;
}

io::IoResult<void> Log::close() {
  const auto begun = begin_close();
  if (!begun) return std::unexpected(begun.error());
  if (!*begun) return {};
  const FlushBatch& batch = **begun;
  auto written = batch.sync(services_.disk);
  if (written) written = batch.upkeep->run(services_.disk);
  if (!written) return std::unexpected(fail(written.error()));
  return finish_close(batch);
}

io::IoResult<std::optional<FlushBatch>> Log::begin_close() {
  if (closed_) return std::nullopt;
  if (auto may = may_append(); !may) return std::unexpected(may.error());
  stop_compaction();
  if (upkeep_) upkeep_->finish();
  collect_upkeep();
  const bool was_never_written =
      end_ == base::Offset(0) && segments_.size() == 1 && !active().exists;
  const bool is_as_found =
      clean_end_ == end_ && truncations_ == 0 && std::ranges::binary_search(snapshots_, end_);
  if (!names_dirty_ && (was_never_written || is_as_found)) {
    closed_ = true;
    return std::nullopt;
  }
  if (auto there = ensure_file(active()); !there) return std::unexpected(there.error());
  upkeep_ = make_upkeep(ActiveIndexes::kClosing);
  FlushBatch batch = take_unflushed();
  if (failed_) return std::unexpected(*failed_);
  batch.upkeep = upkeep_;
  return batch;
}

io::IoResult<void> Log::finish_close(const FlushBatch& batch) {
  CHECK(batch.upkeep->state != Upkeep::State::kPending);
  mark_flushed(batch);
  collect_upkeep();
  if (batch.upkeep->state == Upkeep::State::kSkipped) {
    return io::io_failure(ENOSPC,
                          directory_ + ": the disk is full, so the indexes cannot be written");
  }
  closed_ = true;
  return {};
}

}  // namespace broker
