#include "broker/tier/read/chunk_file.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "broker/log/segments/index_search.h"
#include "broker/tier/read/limits.h"

namespace broker::tier {
namespace {

std::unexpected<io::IoError> only_for_downloads() {
  return io::io_failure(EOPNOTSUPP, "a chunk that is being downloaded can only be appended to");
}

// Returns the first batch of the run that ends above `target`, with its position in the file.
// EAGAIN means that the headers are not in the page cache.
io::IoResult<BatchPlace> find_in_run(const BatchRun& run, const io::File& file, base::Offset target,
                                     bool may_block) {
  using record::Layout;
  auto mark = std::ranges::upper_bound(run.marks, target - run.start_offset, {},
                                       [](const auto& each) { return std::int64_t{each.offset}; });
  if (mark != run.marks.begin()) --mark;
  std::array<std::byte, read_limits::kMarkSpacingBytes + record::kHeaderSize> buffer;
  // If the target is in a gap before the next mark, the batch of that mark is the result.
  for (; mark != run.marks.end(); ++mark) {
    const bool is_at_mark = target <= run.start_offset + std::int64_t{mark->offset};
    const base::MutableBytes out(
        buffer.data(), std::min<std::uint64_t>(is_at_mark ? record::kHeaderSize : buffer.size(),
                                               run.size() - mark->position));
    const auto got =
        may_block ? file.read_at(out, mark->position) : file.read_cached_at(out, mark->position);
    if (!got) return std::unexpected(got.error());
    if (*got < out.size()) return io::io_failure(may_block ? EIO : EAGAIN, "it is too short");
    for (std::uint64_t at = 0; at + record::kHeaderSize <= out.size();) {
      const std::byte* header = buffer.data() + at;
      const base::Offset first(base::load_be<std::int64_t>(header + Layout::kBaseOffset));
      const std::int64_t delta = base::load_be<std::int32_t>(header + Layout::kLastOffsetDelta);
      const std::uint64_t size =
          record::kLogOverhead +
          static_cast<std::uint32_t>(base::load_be<std::int32_t>(header + Layout::kLength));
      if (first < run.start_offset || first >= run.end_offset || size < record::kHeaderSize ||
          mark->position + at + size > run.size()) {
        return io::io_failure(EBADMSG, "it has changed since it was written");
      }
      if (first + delta >= target) {
        return BatchPlace{first, first + (delta + 1), mark->position + at, size};
      }
      at += size;
    }
  }
  return io::io_failure(EBADMSG, "it has changed since it was written");
}

// Shortens a slice to `bytes_max`. If it can, it ends the slice at a mark, so that the client drops
// no partial batch and its next read needs only one header.
void limit_slice(const BatchRun& run, const BatchPlace& first, const ReadSpec& spec,
                 LogSlice& slice) {
  slice.ends_at_bound = slice.bytes.length <= spec.bytes_max;
  if (slice.ends_at_bound) return;
  if (spec.bytes_max <= first.size) {
    const bool takes_batch = spec.at_least_one_batch || spec.bytes_max == first.size;
    slice.bytes.length = takes_batch ? first.size : 0;
    slice.end_bound = first.next_offset;
    return;
  }
  const auto after = std::ranges::upper_bound(run.marks, first.position + spec.bytes_max, {},
                                              &BatchRun::Mark::position);
  const bool ends_at_mark = (after - 1)->position > first.position;
  const auto bound = ends_at_mark ? after - 1 : after;
  slice.bytes.length = ends_at_mark ? bound->position - first.position : spec.bytes_max;
  if (bound == run.marks.end()) return;
  slice.end_bound = std::min(slice.end_bound, run.start_offset + std::int64_t{bound->offset});
}

// Starts writing the steps that the bytes in [from, to) have completed. If the cache stayed dirty,
// the next sync of its file system would write all of it, and producers would wait for that.
void write_back(io::File& file, std::uint64_t from, std::uint64_t to) {
  constexpr std::uint64_t kStep = 256 << 10;
  const std::uint64_t first = from / kStep * kStep;
  const std::uint64_t end = to / kStep * kStep;
  if (end > first) file.start_write_back(first, end - first);
}

}  // namespace

io::IoResult<LogSlice> slice_of_run(const BatchRun& run, std::shared_ptr<const io::File> file,
                                    const ReadSpec& spec) {
  const auto first = find_in_run(run, *file, spec.from, spec.may_block);
  const auto behind = first && spec.upper_bound < run.end_offset
                          ? find_in_run(run, *file, spec.upper_bound, spec.may_block)
                          : BatchPlace{.base_offset = run.end_offset, .position = run.size()};
  if (!first || !behind) {
    const io::IoError& error = first ? behind.error() : first.error();
    if (error.code != EAGAIN) return std::unexpected(error);
    return LogSlice{.bytes = {.file = std::move(file), .length = run.size()}, .cold = true};
  }
  if (behind->position <= first->position) return LogSlice{};
  LogSlice slice{.bytes = {.file = std::move(file),
                           .position = first->position,
                           .length = behind->position - first->position},
                 .base_offset = first->base_offset,
                 .end_bound = std::min(behind->base_offset, spec.upper_bound)};
  limit_slice(run, *first, spec, slice);
  return slice;
}

ChunkFolder::ChunkFolder(io::Disk& disk, std::vector<Place> places)
    : disk_(disk), places_(std::move(places)), open_files_(disk, read_limits::kOpenChunksMax) {}

std::string ChunkFolder::path_of(std::uint64_t number) const {
  return places_[current_].path + "/" + std::to_string(number) + ".chunk";
}

void ChunkFolder::leave(std::size_t place) {
  current_.compare_exchange_strong(place, (place + 1) % places_.size());
}

void ChunkFolder::clear_once() {
  const base::Lock lock(mutex_);
  if (std::exchange(is_cleared_, true)) return;
  // Files that stay after a failure are replaced when their numbers are used again.
  for (const Place& place : places_) {
    if (disk_.exists(place.path)) (void)disk_.remove_all(place.path);
  }
}

io::IoResult<CacheRoom> ChunkFolder::room() {
  clear_once();
  const std::size_t place = current_;
  auto found = room_in(places_[place]);
  if (!found) leave(place);
  return found;
}

io::IoResult<CacheRoom> ChunkFolder::room_in(const Place& place) {
  // An operator may delete the folder at any time.
  if (!disk_.exists(place.path)) {
    if (!place.log_directory.empty() && !disk_.exists(place.log_directory)) {
      return io::io_failure(ENOENT, "the log directory " + place.log_directory + " is gone");
    }
    if (auto made = disk_.make_directories(place.path); !made) return std::unexpected(made.error());
  }
  const auto space = disk_.space(place.path);
  if (!space) return std::unexpected(space.error());
  const auto part = [&](std::uint64_t percent, std::uint64_t bytes_max) {
    return static_cast<std::int64_t>(std::min(bytes_max, space->total_bytes / 100 * percent));
  };
  const auto free =
      static_cast<std::int64_t>(std::min<std::uint64_t>(space->free_bytes, INT64_MAX / 2));
  return CacheRoom{
      .spare = free - part(read_limits::kSparePercent, INT64_MAX / 2),
      .usable = free - part(read_limits::kFreePercent, read_limits::kFreeBytes),
      .cache_bytes_min = part(read_limits::kCachePercentMin, read_limits::kCacheBytesMin)};
}

io::IoResult<std::shared_ptr<io::File>> ChunkFolder::create(CachedFile& file) {
  const std::size_t place = current_;
  auto created = disk_.open(file.path(), io::OpenMode::kCreateEmpty);
  if (created) file.put(*created);
  if (!created && file.path().starts_with(places_[place].path)) leave(place);
  return created;
}

// A response that is being sent keeps the file open. It is closed last, so that otherwise its
// pages are freed on this thread.
void ChunkFolder::remove(CachedFile& file) {
  (void)disk_.remove(file.path());
  file.close();
}

ChunkWriter::ChunkWriter(std::shared_ptr<io::File> file, const BatchCheck::Range& range)
    : file_(std::move(file)), range_(range), check_(range) {}

io::IoResult<void> ChunkWriter::write_at(std::span<const base::BytesView> parts,
                                         std::uint64_t position) {
  if (position == 0) {
    check_ = BatchCheck(range_);
    received_ = 0;
  }
  if (position != received_) return only_for_downloads();
  for (const base::BytesView part : parts) {
    const std::uint64_t start = range_.start + received_;
    received_ += part.size();
    if (check_.is_stopped()) continue;
    check_.add(part);
    const std::uint64_t skipped = std::max(start, check_.run().start) - start;
    if (skipped == part.size()) continue;
    const std::uint64_t from = start + skipped - check_.run().start;
    auto wrote = file_->write_at(part.subspan(skipped), from);
    if (!wrote) return wrote;
    write_back(*file_, from, from + part.size() - skipped);
  }
  return {};
}

const BatchCheck& ChunkWriter::finish() {
  check_.finish();
  // No slice reaches beyond the run, so a failure only wastes space.
  if (!check_.damage().empty()) (void)file_->truncate(check_.run().size());
  return check_;
}

io::IoResult<std::size_t> ChunkWriter::read_at(base::MutableBytes, std::uint64_t) const {
  return only_for_downloads();
}
io::IoResult<std::size_t> ChunkWriter::read_cached_at(base::MutableBytes, std::uint64_t) const {
  return only_for_downloads();
}
io::IoResult<void> ChunkWriter::sync_data() { return only_for_downloads(); }
io::IoResult<void> ChunkWriter::truncate(std::uint64_t) { return only_for_downloads(); }
io::IoResult<void> ChunkWriter::reserve(std::uint64_t, std::uint64_t) {
  return only_for_downloads();
}

}  // namespace broker::tier
