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
  // The segments that upkeep has yet to seal are consecutive.
  segment->sealed = index == 0 || segments_[index - 1]->sealed;
  segments_.insert(segments_.begin() + static_cast<std::ptrdiff_t>(index), std::move(segment));
}

// A batch that cannot be read here is left to the scrubber.
io::IoResult<void> Log::find_producers_at_gaps(base::WallMs now) {
  for (std::size_t index = 0; had_gap_ && index < segments_.size(); ++index) {
    Segment& lost = *segments_[index];
    if (!lost.is_lost) continue;
    const auto from = load_newest_snapshot(lost.base(), now);
    if (!from) return std::unexpected(from.error());
    for (std::size_t i = index_of(*from); i < index; ++i) {
      auto replayed = replay(i, *from, end_, now);
      if (!replayed && replayed.error().code != EBADMSG) return replayed;
    }
    lost.stable_end = producers_.last_stable_offset(lost.base());
    if (!std::ranges::binary_search(snapshots_, lost.base()))
      lost.snapshot = encode_log_snapshot(producers_, config_.tiered);
  }
  return {};
}

}  // namespace broker
