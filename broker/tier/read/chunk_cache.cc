#include "broker/tier/read/chunk_cache.h"

#include <algorithm>
#include <cerrno>
#include <utility>
#include <vector>

#include "broker/tier/read/limits.h"

namespace broker::tier {

// Its steps follow each other on `home` and on other threads, and never overlap.
struct ChunkCache::Download {
  io::Executor& home;
  ChunkPtr chunk;
  BatchCheck::Range range;
  RemoteSegment segment;
  std::string indexes_key;
  bool is_urgent = false;
  std::vector<ChunkPtr> evicted;  // Their files are deleted before this one is created.
  std::uint64_t room_needed = 0;

  std::optional<CacheRoom> room;
  io::IoResult<std::shared_ptr<ChunkWriter>> writer;  // is null if there is no room
  const BatchCheck* check = nullptr;

  // This blocks.
  io::IoResult<std::shared_ptr<ChunkWriter>> create_file() {
    ChunkFolder& folder = *chunk->folder;
    for (const ChunkPtr& old : std::exchange(evicted, {})) folder.remove(old->file);
    const auto measured = folder.room();
    if (!measured) return std::unexpected(measured.error());
    room = *measured;
    if (std::cmp_less(measured->usable, room_needed)) return nullptr;
    auto file = folder.create(chunk->file);
    if (!file) return std::unexpected(file.error());
    return std::make_shared<ChunkWriter>(std::move(*file), range);
  }
};

ChunkCache::ChunkCache(io::Disk& disk, std::shared_ptr<Downloads> downloads,
                       std::shared_ptr<IndexCache> indexes, const Options& options)
    : folder_(std::make_shared<ChunkFolder>(disk, options.places)),
      downloads_(std::move(downloads)),
      indexes_(std::move(indexes)),
      chunk_bytes_(options.chunk_bytes),
      table_(options.bytes_max, downloads_->stats()) {}

ChunkCache::Read ChunkCache::read(const SegmentAsk& ask, const SegmentIndex& index,
                                  const ReadSpec& spec) {
  Read read;
  DownloadPtr download;
  ChunkPtr chunk;
  {
    const base::Lock lock(mutex_);
    chunk = find_locked(ask, index, spec, read, download);
  }
  if (download != nullptr) start(download);
  if (chunk == nullptr) return read;
  ++downloads_->stats().hits;
  const auto file = chunk->file.get();
  auto slice = file ? slice_of_run(chunk->run, *file, spec) : std::unexpected(file.error());
  if (!slice) {
    // Somebody has deleted or changed the file, or another thread has just evicted it.
    const Missing missing = slice.error().code == ENOENT
                                ? Missing{}
                                : downloads_->report_cache_failure(
                                      chunk->file.path() + ": " + slice.error().what, ask.now());
    read.slice = ask.retry_at(ask.now() + read_limits::kBusyPause, missing);
    const base::Lock lock(mutex_);
    table_.evict(chunk);
    return read;
  }
  if (slice->ends_at_bound) {
    const base::Lock lock(mutex_);
    table_.set_spent(chunk);
  }
  read.slice = std::move(*slice);
  return read;
}

ChunkCache::ChunkPtr ChunkCache::first_from_locked(const std::string& key, std::uint64_t position,
                                                   base::Instant now) {
  while (true) {
    ChunkPtr chunk = table_.first_from(key, position);
    if (chunk == nullptr || chunk->state != Chunk::State::kFailed ||
        now < chunk->used_at + read_limits::kFailurePause) {
      return chunk;
    }
    table_.evict(std::move(chunk));
  }
}

// Returns the chunk that has the offset if it is ready. Otherwise `read` says why not.
ChunkCache::ChunkPtr ChunkCache::find_locked(const SegmentAsk& ask, const SegmentIndex& index,
                                             const ReadSpec& spec, Read& read,
                                             DownloadPtr& download) {
  const std::string key = ask.keys.log(ask.segment);
  const auto [low, high] = index.positions_of(ask.segment, spec.from);
  // Passes the chunks that lie below the offset. The batch starts at `position` or later.
  std::uint64_t position = low;
  ChunkPtr chunk = first_from_locked(key, position, ask.now());
  for (ChunkPtr each = chunk; each != nullptr && each->run.start <= std::max(high, position);
       each = first_from_locked(key, each->run.end, ask.now())) {
    const bool is_known = each->is_ready() || each->is_damage_below(spec.from);
    if (!is_known || each->run.start_offset > spec.from) continue;
    if (each->run.end_offset > spec.from) {
      position = each->run.start;
      chunk = each;
      break;
    }
    position = each->run.end;
    chunk = first_from_locked(key, position, ask.now());
    read.is_sequential = each->run.end_offset == spec.from;
  }
  read.is_at_end = position >= ask.segment.size;
  if (read.is_at_end) return nullptr;
  if (chunk == nullptr || chunk->run.start > position) {
    // A reader that has just arrived gets a small range first, because that takes less time.
    const std::uint64_t size = read.is_sequential ? std::min(spec.bytes_max, chunk_bytes_) : 0;
    const std::uint64_t end =
        index.boundary_from(ask.segment, std::max({high + 1, position + 1, position + size}));
    BatchCheck::Range range = index.range(ask.segment, position,
                                          chunk == nullptr ? end : std::min(end, chunk->run.start));
    range.wanted = spec.from;
    download = plan_locked(ask, key, range);
    if (download == nullptr) {
      read.slice = std::unexpected(Missing{});
      return nullptr;
    }
    ++downloads_->stats().misses;
    chunk = download->chunk;
    chunk->is_sequential = read.is_sequential;
  }
  if (chunk->state == Chunk::State::kFailed) {
    read.slice = ask.retry_at(chunk->used_at + read_limits::kFailurePause, chunk->missing);
    return nullptr;
  }
  read.chunk_end = chunk->run.end;
  read.is_sequential = chunk->is_sequential;
  if (!chunk->is_ready()) {
    read.slice = ask.wait_in(chunk->waiters);
    return nullptr;
  }
  chunk->was_read = true;
  table_.touch(chunk, ask.now());
  return chunk;
}

bool ChunkCache::read_ahead(const SegmentAsk& ask, const SegmentIndex& index, std::uint64_t start,
                            std::uint64_t end) {
  const std::string key = ask.keys.log(ask.segment);
  std::vector<DownloadPtr> downloads;
  {
    const base::Lock lock(mutex_);
    while (start < end) {
      ChunkPtr chunk = first_from_locked(key, start, ask.now());
      if (chunk == nullptr || chunk->run.start > start) {
        const std::uint64_t stop = index.boundary_from(ask.segment, start + chunk_bytes_);
        DownloadPtr download =
            plan_locked(ask, key,
                        index.range(ask.segment, start,
                                    chunk == nullptr ? stop : std::min(stop, chunk->run.start)));
        if (download == nullptr) break;
        chunk = download->chunk;
        chunk->is_sequential = true;
        downloads.push_back(std::move(download));
      }
      if (chunk->state == Chunk::State::kFailed) break;
      table_.touch(chunk, ask.now());
      start = chunk->run.end;
    }
  }
  for (const DownloadPtr& download : downloads) this->start(download);
  return start >= end;
}

// Returns null if the download cannot start now. The next download or sweep then deletes the files
// of what was evicted for it.
ChunkCache::DownloadPtr ChunkCache::plan_locked(const SegmentAsk& ask, const std::string& key,
                                                BatchCheck::Range range) {
  range.leader_epoch_max = ask.leader_epoch_max;
  const std::uint64_t size = range.end - range.start;
  const auto later = table_.make_room(size, ask.is_ahead, ask.now())
                         ? downloads_->begin(size, !ask.is_ahead, ask.now())
                         : ask.now() + read_limits::kBusyPause;
  if (later) {
    (void)ask.retry_at(*later);
    return nullptr;
  }
  auto chunk = std::make_shared<Chunk>(folder_, next_number_++, key);
  chunk->run = {.start = range.start, .end = range.end};
  table_.add(chunk);
  return std::make_shared<Download>(Download{.home = ask.wait.home(),
                                             .chunk = std::move(chunk),
                                             .range = range,
                                             .segment = ask.segment,
                                             .indexes_key = ask.keys.indexes(ask.segment),
                                             .is_urgent = !ask.is_ahead,
                                             .evicted = table_.take_evicted(),
                                             .room_needed = table_.room_needed(size)});
}

void ChunkCache::start(const DownloadPtr& download) {
  download->home.blocking([download] { download->writer = download->create_file(); },
                          [weak = weak_from_this(), download] {
                            if (const auto self = weak.lock()) self->on_created(download);
                          });
}

void ChunkCache::on_created(const DownloadPtr& download) {
  const std::uint64_t size = download->range.end - download->range.start;
  bool is_alone = false;
  {
    const base::Lock lock(mutex_);
    is_alone = table_.ready_bytes() + table_.loading_bytes() == size;
    if (download->room) table_.set_room(*download->room);
  }
  if (download->writer && *download->writer != nullptr) {
    return downloads_->store().get(
        {.key = download->chunk->key,
         .start = download->range.start,
         .length = size,
         .bytes_max = size,
         .file = *download->writer,
         .lane = io::ObjectLane::kRead,
         .is_urgent = download->is_urgent},
        download->home, [weak = weak_from_this(), download](io::ObjectResult<io::ObjectData> data) {
          if (const auto self = weak.lock()) self->on_downloaded(download, std::move(data));
        });
  }
  downloads_->end();
  // Other chunks make room for the next attempt, so only an empty cache has failed.
  Missing missing;
  if (!download->writer || is_alone) {
    missing = downloads_->report_cache_failure(
        download->writer ? "its file system is almost full" : download->writer.error().what,
        download->home.now());
  }
  finish(*download, std::unexpected(std::move(missing)));
  delete_evicted(download->home);
}

void ChunkCache::on_downloaded(const DownloadPtr& download, io::ObjectResult<io::ObjectData> data) {
  downloads_->end();
  const auto error = data ? std::nullopt : std::optional(std::move(data.error()));
  download->home.blocking(
      [download, has_failed = error.has_value()] {
        if (!has_failed) download->check = &(*download->writer)->finish();
        if (has_failed || download->check->run().size() == 0) {
          download->chunk->folder->remove(download->chunk->file);
        }
      },
      [weak = weak_from_this(), download, error] {
        const auto self = weak.lock();
        if (self == nullptr) return;
        const base::Instant now = download->home.now();
        if (error) {
          return self->finish(*download, std::unexpected(self->downloads_->report(*error, now)));
        }
        const BatchCheck& check = *download->check;
        Missing missing;
        if (!check.damage().empty()) {
          missing = self->downloads_->report_damage(download->chunk->key, check.damage(), now);
        }
        if (check.run().size() > 0) return self->finish(*download, check.run());
        self->indexes_->forget_offsets(download->indexes_key, download->segment);
        self->finish(*download, std::unexpected(std::move(missing)));
      });
}

void ChunkCache::finish(const Download& download, Remote<BatchRun> run) {
  const base::Lock lock(mutex_);
  if (run) {
    table_.set_ready(download.chunk, std::move(*run), download.home.now());
  } else {
    table_.set_failed(download.chunk, std::move(run.error()),
                      download.check == nullptr ? std::nullopt : download.check->damaged_run(),
                      download.home.now());
  }
  download.chunk->waiters.wake();
}

void ChunkCache::sweep(io::Executor& here) {
  bool measures = false;
  {
    const base::Lock lock(mutex_);
    table_.sweep(here.now());
    // A disk that hangs must not collect one more blocked thread every second.
    measures = table_.ready_bytes() > 0 && !std::exchange(is_measuring_, true);
  }
  if (!measures) return delete_evicted(here);
  const auto room = std::make_shared<io::IoResult<CacheRoom>>();
  here.blocking([room, folder = folder_] { *room = folder->room(); },
                [weak = weak_from_this(), room, &here] {
                  const auto self = weak.lock();
                  if (self == nullptr) return;
                  {
                    const base::Lock lock(self->mutex_);
                    self->is_measuring_ = false;
                    if (*room) self->table_.set_room(**room);
                  }
                  self->delete_evicted(here);
                });
}

void ChunkCache::delete_evicted(io::Executor& here) {
  std::vector<ChunkPtr> evicted;
  {
    const base::Lock lock(mutex_);
    evicted = table_.take_evicted();
  }
  if (evicted.empty()) return;
  here.blocking(
      [evicted = std::move(evicted)] {
        for (const ChunkPtr& chunk : evicted) chunk->folder->remove(chunk->file);
      },
      [] {});
}

void ChunkCache::delete_leftovers(io::Executor& here) {
  here.blocking([folder = folder_] { folder->clear_once(); }, [] {});
}

}  // namespace broker::tier
