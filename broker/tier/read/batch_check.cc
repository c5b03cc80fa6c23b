#include "broker/tier/read/batch_check.h"

#include <algorithm>

#include "broker/tier/read/limits.h"
#include "common/base/crc32c.h"

namespace broker::tier {

BatchCheck::BatchCheck(const Range& range)
    : range_(range),
      run_{.start = range.start, .end = range.start},
      position_(range.start),
      batch_start_(range.start),
      previous_end_(range.start),
      damage_start_(range.start) {}

void BatchCheck::add(base::BytesView bytes) {
  while (!bytes.empty() && !is_stopped_) {
    const std::uint64_t have = position_ - batch_start_;
    const bool is_in_header = have < header_.size();
    const std::uint64_t wanted = is_in_header ? header_.size() - have : batch_end_ - position_;
    const base::BytesView piece = bytes.first(std::min<std::uint64_t>(wanted, bytes.size()));
    bytes = bytes.subspan(piece.size());
    position_ += piece.size();
    if (is_in_header) {
      std::ranges::copy(piece, header_.data() + have);
      if (piece.size() < wanted) return;
      begin_batch();
    } else {
      crc_ = base::crc32c(piece, crc_);
    }
    if (!is_stopped_ && position_ == batch_end_) end_batch();
  }
}

void BatchCheck::finish() {
  if (!is_stopped_ && batch_start_ != range_.end) note_damage("is cut short");
  is_stopped_ = true;
}

void BatchCheck::begin_batch() {
  const std::int64_t size = std::int64_t{record::kLogOverhead} +
                            base::load_be<std::int32_t>(header_.data() + record::Layout::kLength);
  if (size < std::int64_t{record::kHeaderSize} ||
      batch_start_ + static_cast<std::uint64_t>(size) > range_.end) {
    is_stopped_ = true;  // Without a length, the next batch cannot be found.
    return note_damage("has a wrong length");
  }
  batch_end_ = batch_start_ + static_cast<std::uint64_t>(size);
  crc_ = base::crc32c(base::BytesView(header_).subspan(record::Layout::kAttributes));
}

void BatchCheck::end_batch() {
  using record::Layout;
  const base::Offset first(base::load_be<std::int64_t>(header_.data() + Layout::kBaseOffset));
  const std::int64_t delta = base::load_be<std::int32_t>(header_.data() + Layout::kLastOffsetDelta);
  const auto crc = base::load_be<std::int32_t>(header_.data() + Layout::kCrc);
  if (static_cast<std::uint32_t>(crc) != crc_ ||
      header_[Layout::kMagic] != std::byte{record::kMagicV2}) {
    note_damage("has a wrong checksum");
  } else if (base::load_be<std::int32_t>(header_.data() + Layout::kLeaderEpoch) >
             range_.leader_epoch_max.value()) {
    note_damage("has a leader epoch that the manifest contradicts");
  } else if (delta < 0 || first < range_.offset_min || first >= range_.end_offset_max - delta ||
             (batch_start_ == range_.start && first > range_.first_offset_max)) {
    note_damage("has offsets that the index contradicts");
  } else if (run_.size() > 0 && first < run_.end_offset) {
    // Either this batch or the one before it has a wrong offset, so both are left out.
    run_.end = previous_end_;
    run_.end_offset = previous_end_offset_;
    if (run_.marks.back().position >= run_.size()) run_.marks.pop_back();
    note_damage("has offsets below those of the batch before it");
  } else {
    return accept(first, first + (delta + 1));
  }
  is_stopped_ = run_.size() > 0 && run_.end_offset > range_.wanted;
  if (run_.size() > 0) damage_start_ = run_.end;
  if (!is_stopped_) run_ = {.start = batch_end_, .end = batch_end_};
  batch_start_ = batch_end_;
}

void BatchCheck::accept(base::Offset first, base::Offset next) {
  if (run_.size() == 0) {
    // A batch that was skipped may have held the wanted offset.
    is_stopped_ = !damage_.empty() && first > range_.wanted;
    if (is_stopped_) {
      damaged_run_ = {.start = damage_start_, .end = run_.start, .end_offset = first};
      return;
    }
    run_.start_offset = first;
    run_.end_offset = first;
  }
  if (run_.marks.empty() ||
      run_.size() - run_.marks.back().position >= read_limits::kMarkSpacingBytes) {
    run_.marks.push_back({.offset = static_cast<std::uint32_t>(first - run_.start_offset),
                          .position = static_cast<std::uint32_t>(run_.size())});
  }
  previous_end_ = run_.end;
  previous_end_offset_ = run_.end_offset;
  run_.end = batch_end_;
  run_.end_offset = next;
  batch_start_ = batch_end_;
}

void BatchCheck::note_damage(const char* what) {
  damage_ = "the batch at position " + std::to_string(batch_start_) + " " + what;
}

}  // namespace broker::tier
