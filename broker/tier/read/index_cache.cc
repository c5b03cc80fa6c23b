#include "broker/tier/read/index_cache.h"

#include <algorithm>
#include <utility>

#include "broker/tier/read/limits.h"

namespace broker::tier {

std::unexpected<Missing> SegmentAsk::retry_at(base::Instant time, Missing missing) const {
  if (!is_ahead) wait.retry_at(time);
  return std::unexpected(std::move(missing));
}

std::unexpected<Missing> SegmentAsk::wait_in(RemoteWaiters& waiters) const {
  if (!is_ahead) waiters.add(wait);
  return std::unexpected(Missing{});
}

IndexCache::IndexCache(std::shared_ptr<Downloads> downloads, std::uint64_t chunk_bytes)
    : downloads_(std::move(downloads)), chunk_bytes_(chunk_bytes) {}

Remote<IndexCache::Index> IndexCache::find(const SegmentAsk& ask, IndexPart part) {
  const std::uint64_t size = range_of(part, ask.segment).size;
  // Downloading all of a small segment takes less time than finding the right part of it.
  const bool is_small = part != IndexPart::kTransactions && ask.segment.size <= chunk_bytes_ / 4;
  if (size == 0 || is_small) return empty_;
  const Name name(ask.keys.indexes(ask.segment), ask.segment.size, part);
  {
    const base::Lock lock(mutex_);
    if (const auto known = by_name_.find(name); known != by_name_.end()) {
      Entry& entry = *known->second;
      if (entry.is_loading()) return ask.wait_in(entry.waiters);
      if (entry.index) {
        entry.used_at = ask.now();
        entries_.splice(entries_.end(), entries_, known->second);
        return entry.index;
      }
      const base::Instant retry_at = entry.used_at + read_limits::kFailurePause;
      if (ask.now() < retry_at) return ask.retry_at(retry_at, entry.index.error());
      erase_locked(known->second);
    }
    if (const auto later = downloads_->begin(size, !ask.is_ahead, ask.now())) {
      return ask.retry_at(*later);
    }
    const auto entry = entries_.insert(entries_.end(), {.name = name, .used_at = ask.now()});
    by_name_.emplace(name, entry);
    (void)ask.wait_in(entry->waiters);
  }
  download(ask, name);
  return std::unexpected(Missing{});
}

void IndexCache::download(const SegmentAsk& ask, const Name& name) {
  const IndexRange range = range_of(std::get<IndexPart>(name), ask.segment);
  io::Executor& home = ask.wait.home();
  auto parse = [weak = weak_from_this(), &home, name, segment = ask.segment,
                block_bytes = chunk_bytes_ /
                              read_limits::kBlocksPerChunk](io::ObjectResult<io::ObjectData> data) {
    const auto self = weak.lock();
    if (self == nullptr) return;
    self->downloads_->end();
    if (!data) {
      Missing missing = self->downloads_->report(data.error(), home.now());
      return self->finish(name, std::unexpected(std::move(missing)), home.now());
    }
    const auto parsed = std::make_shared<std::expected<SegmentIndex, std::string>>();
    home.blocking(
        [parsed, part = std::get<IndexPart>(name), segment, block_bytes,
         bytes = std::move(data->bytes)] {
          *parsed = SegmentIndex::parse(part, segment, base::as_bytes(bytes), block_bytes);
        },
        [weak, &home, name, parsed] {
          const auto cache = weak.lock();
          if (cache == nullptr) return;
          if (*parsed) return cache->finish(name, Index(parsed, &**parsed), home.now());
          Missing missing = cache->downloads_->report_damage(std::get<std::string>(name),
                                                             parsed->error(), home.now());
          cache->finish(name, std::unexpected(std::move(missing)), home.now());
        });
  };
  downloads_->store().get({.key = std::get<std::string>(name),
                           .start = range.position,
                           .length = range.size,
                           .bytes_max = read_limits::kIndexBytesMax,
                           .lane = io::ObjectLane::kRead,
                           .is_urgent = !ask.is_ahead},
                          home, std::move(parse));
}

void IndexCache::finish(const Name& name, Remote<Index> index, base::Instant now) {
  const base::Lock lock(mutex_);
  const auto entry = by_name_.at(name);
  entry->index = std::move(index);
  entry->used_at = now;
  entry->bytes = (2 * (sizeof(Entry) + std::get<std::string>(name).size())) +
                 (entry->index ? (*entry->index)->memory_bytes() : 0);
  bytes_ += entry->bytes;
  entries_.splice(entries_.end(), entries_, entry);
  entry->waiters.wake();
  trim_locked(now);
}

void IndexCache::forget_offsets(const std::string& key, const RemoteSegment& segment) {
  const base::Lock lock(mutex_);
  const auto known = by_name_.find(Name(key, segment.size, IndexPart::kOffsets));
  if (known != by_name_.end() && !known->second->is_loading()) erase_locked(known->second);
}

void IndexCache::sweep(base::Instant now) {
  const base::Lock lock(mutex_);
  trim_locked(now);
}

void IndexCache::trim_locked(base::Instant now) {
  const auto bytes_max =
      std::min(read_limits::kIndexMemoryBytes,
               static_cast<std::uint64_t>(downloads_->limits().index_cache_bytes));
  for (auto entry = entries_.begin(); entry != entries_.end();) {
    const auto kept_for = bytes_ > bytes_max ? read_limits::kJustUsed : read_limits::kExpiresAfter;
    if (now - entry->used_at < kept_for) return;
    entry = entry->is_loading() ? std::next(entry) : erase_locked(entry);
  }
}

IndexCache::Entries::iterator IndexCache::erase_locked(Entries::iterator entry) {
  bytes_ -= entry->bytes;
  by_name_.erase(entry->name);
  return entries_.erase(entry);
}

}  // namespace broker::tier
