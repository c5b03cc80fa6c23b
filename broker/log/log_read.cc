// Reading from a log: from offsets to bytes of a segment.
#include <algorithm>
#include <array>
#include <cerrno>

#include "broker/log/log.h"

namespace broker {
namespace {

// A slice of more batches than this is left as it is: little of it is wasted.
constexpr std::uint64_t kTrimmedBatchesMax = 16;
// Sending fewer bytes than this costs less than the reads that would spare them.
constexpr std::uint64_t kTrimmedBatchBytesMin = 32 << 10;

// Takes the batch that was cut short off the end of a slice of large batches: the client would drop
// it and fetch it again. Reads only headers, and only from the page cache.
void end_on_whole_batch(const BatchPlace& first, LogSlice& slice) {
  const std::uint64_t length = slice.bytes.length;
  if (first.size < std::max(kTrimmedBatchBytesMin, length / kTrimmedBatchesMax)) return;
  std::array<std::byte, record::kLogOverhead> header;
  std::uint64_t whole = first.size;
  for (std::uint64_t i = 0; i < kTrimmedBatchesMax && whole < length; ++i) {
    const auto got = slice.bytes.file->read_cached_at(header, first.position + whole);
    if (!got || *got < header.size()) return;
    const base::Offset next(base::load_be<std::int64_t>(header.data()));
    const auto rest = base::load_be<std::int32_t>(header.data() + record::Layout::kLength);
    if (rest <= 0 || next < first.next_offset || next >= slice.end_bound) return;
    const std::uint64_t size = record::kLogOverhead + static_cast<std::uint64_t>(rest);
    if (whole + size > length) {
      slice.bytes.length = whole;
      // A fetch that waits for fetch.min.bytes sees by this that more is there than fits.
      slice.end_bound = next;
      return;
    }
    whole += size;
  }
}

}  // namespace

// The first batch that ends above `offset`: from memory near the end of the log, else by the index.
io::IoResult<Found<BatchPlace>> Log::find_batch(std::size_t index, base::Offset offset,
                                                Wait wait) const {
  if (index + 1 == segments_.size()) {
    if (const auto recent = recent_.find(offset)) {
      return Found<BatchPlace>{.value = BatchPlace{recent->base_offset, recent->next_offset,
                                                   recent->position, recent->size}};
    }
  }
  const Segment& segment = *segments_[index];
  if (segment.size == 0) return Found<BatchPlace>{};
  return locate(segment, segment.size, offset, wait);
}

// Where the bytes end that hold nothing at or above `bound`. Nothing: the medium is needed, as
// `slice` then says.
io::IoResult<std::optional<std::uint64_t>> Log::position_of(std::size_t index, base::Offset bound,
                                                            Wait wait, LogSlice& slice) const {
  const Segment& segment = *segments_[index];
  if (bound >= end_of(index)) return segment.size;
  auto found = find_batch(index, bound, wait);
  if (!found) return std::unexpected(found.error());
  if (found->cold) {
    slice.cold = true;
    slice.bytes = std::move(*found->cold);
    return std::nullopt;
  }
  return found->value ? found->value->position : segment.size;
}

io::IoResult<LogSlice> Log::read(const ReadSpec& spec) {
  if (spec.from < local_start_offset() || spec.from > end_) {
    return io::io_failure(ERANGE, directory_ + ": offset " + std::to_string(spec.from.value()) +
                                      " is outside [" +
                                      std::to_string(local_start_offset().value()) + ", " +
                                      std::to_string(end_.value()) + "]");
  }
  const base::Offset bound = std::min(spec.upper_bound, end_);
  const Wait wait = spec.may_block ? Wait::kMayBlock : Wait::kNever;
  LogSlice slice;
  slice.end_bound = spec.from;
  if (spec.from >= bound) return slice;
  for (std::size_t i = index_of(spec.from); i < segments_.size(); ++i) {
    const Segment& segment = *segments_[i];
    if (segment.base() >= bound) return slice;
    if (const auto gap = gap_in(i)) return std::unexpected(gap_error(*gap));
    auto found = find_batch(i, spec.from, wait);
    if (!found) return std::unexpected(found.error());
    if (found->cold) {
      slice.cold = true;
      slice.bytes = std::move(*found->cold);
      return slice;
    }
    // All of its offsets from there on were compacted away: the next segment goes on.
    if (!found->value) continue;
    const BatchPlace& place = *found->value;
    if (place.base_offset >= bound) return slice;
    auto end = position_of(i, bound, wait, slice);
    if (!end) return std::unexpected(end.error());
    if (!*end) return slice;
    if (**end <= place.position) return slice;  // the bound lies inside the first batch
    const std::uint64_t length = **end - place.position;
    slice.base_offset = place.base_offset;
    slice.end_bound = std::min(bound, end_of(i));
    slice.bytes.position = place.position;
    slice.bytes.length = std::min(length, spec.bytes_max);
    if (slice.bytes.length < place.size) {
      slice.bytes.length = spec.at_least_one_batch ? place.size : 0;
    }
    slice.ends_at_bound = slice.bytes.length == length;
    if (slice.bytes.length == 0) return slice;
    auto file = segment.file();
    if (!file) return std::unexpected(file.error());
    slice.bytes.file = std::move(*file);
    if (!slice.ends_at_bound) end_on_whole_batch(place, slice);
    return slice;
  }
  return slice;
}

OffsetLookup Log::prepare_lookup(base::WallMs timestamp, base::Offset upper_bound) const {
  // Behind a segment that has such a time, for batches whose headers name one that no record has.
  constexpr std::size_t kSpare = 16;
  OffsetLookup lookup;
  lookup.timestamp_ = timestamp;
  lookup.start_ = start_;
  lookup.end_ = std::min(upper_bound, end_);
  std::size_t end = segments_.size();
  for (std::size_t i = index_of(start_); i < end && segments_[i]->base() < lookup.end_; ++i) {
    if (const auto gap = gap_in(i)) {
      lookup.gap_ = gap_error(*gap);
      break;
    }
    const Segment& segment = *segments_[i];
    const base::WallMs largest =
        segment.largest ? segment.largest->timestamp : segment.largest_searched.load();
    if (segment.size == 0 || (largest >= 0 && largest < timestamp)) continue;
    lookup.add(segments_[i]);
    if (largest >= 0 && segment.base() >= start_ && !config_.compacted)
      end = std::min(end, i + kSpare);
  }
  return lookup;
}

OffsetLookup Log::prepare_max_timestamp(base::Offset upper_bound) const {
  OffsetLookup lookup;
  lookup.max_ = true;
  lookup.start_ = start_;
  lookup.end_ = std::min(upper_bound, end_);
  for (std::size_t i = index_of(start_); i < segments_.size() && segments_[i]->base() < lookup.end_;
       ++i) {
    if (const auto gap = gap_in(i)) lookup.gap_ = gap_error(*gap);
    if (segments_[i]->size > 0) lookup.add(segments_[i]);
  }
  return lookup;
}

}  // namespace broker
