// The part of a log that knows which of its records are lost (segments/gap.h).
#include <algorithm>
#include <cerrno>

#include "broker/log/log.h"
#include "broker/producer/log_snapshot.h"
#include "common/base/mutant.h"

namespace broker {

// A gap ends by itself once its records are deleted, or are left to the bucket.
std::optional<Gap> Log::gap_in(std::size_t index) const {
  if (!segments_[index]->is_lost || MUTANT("log-reads-across-gaps")) return std::nullopt;
  const Gap gap{std::max(segments_[index]->base(), local_start_offset()), end_of(index)};
  return gap.from < gap.until ? std::optional(gap) : std::nullopt;
}

std::optional<Gap> Log::next_gap(base::Offset from) const {
  if (!had_gap_) return std::nullopt;
  for (std::size_t index = index_of(from); index < segments_.size(); ++index) {
    if (const auto gap = gap_in(index)) return gap;
  }
  return std::nullopt;
}

io::IoError Log::gap_error(const Gap& gap) const {
  return {ENODATA, directory_ + ": the segment with the offsets " + gap.to_string() +
                       " is missing, and has not been copied from another replica yet"};
}

void Log::insert_gap(std::size_t index, std::shared_ptr<Segment> segment) {
  segment->is_lost = had_gap_ = true;
  without_aborts_.clear();
  // The segments that upkeep has yet to seal are consecutive.
  segment->sealed = index == 0 || segments_[index - 1]->sealed;
  segments_.insert(segments_.begin() + static_cast<std::ptrdiff_t>(index), std::move(segment));
}

void Log::set_producers_in_gap(base::Offset at, ProducerStates& producers) {
  std::size_t index = index_of(at);
  if (!gap_in(index)) return;
  if (segments_[index]->base() < at) insert_gap(++index, make_segment(at, 0));
  Segment& lost = *segments_[index];
  producers.on_high_watermark(at);
  lost.stable_end = producers.last_stable_offset(at);
  lost.snapshot = encode_log_snapshot(producers, config_.tiered);
}

bool Log::knows_producers_at(const Gap& gap) const {
  const Segment& lost = *segments_[index_of(gap.from)];
  return lost.stable_end && (lost.base() == gap.from || gap.from == start_);
}

// An open file could still be read, but its indexes may be gone with it.
bool Log::note_lost_files() {
  io::Disk& disk = services_.disk;
  if (!segment_view(start_) || swap_ || !disk.exists(directory_)) return false;
  bool has_new_gap = false;
  for (std::size_t index = index_of(local_start_offset()); index < segments_.size(); ++index) {
    const auto segment = segments_[index];
    if (segment->sealed && segment->exists && !disk.exists(segment->path(".log"))) {
      services_.diag.error("log", "the file of a segment has disappeared",
                           {{"path", segment->path(".log")}});
      segments_.erase(segments_.begin() + static_cast<std::ptrdiff_t>(index));
      insert_gap(index, make_segment(segment->base(), 0));
      has_new_gap = true;
    } else if (next_gap()) {
      continue;
    } else if (const auto entries = segment->aborted_entries(disk);
               !entries && entries.error().code == ENOENT) {
      // Only recovery can write it again. Until then, other replicas lead and health names it.
      (void)disk.open(segment->path(kSummarySuffix), io::OpenMode::kCreateEmpty);
      services_.health.fail(
          {ENOENT, segment->path(".txnindex") + " is lost or damaged; a restart writes it again"});
    }
  }
  return has_new_gap;
}

}  // namespace broker
