#include "gateway/records/reading.h"

#include <algorithm>
#include <utility>

namespace gateway {

std::shared_ptr<const Chunk> ChunkCache::find(std::uint64_t source, std::int32_t partition,
                                              std::int64_t offset) const {
  // Chunks can overlap, so the one that ends next may begin too late.
  constexpr int kCandidates = 4;
  auto at = chunks_.upper_bound({source, partition, offset});
  const auto end = chunks_.upper_bound({source, partition, INT64_MAX});
  for (int tried = 0; tried < kCandidates && at != end; ++tried, ++at) {
    if (at->second->start <= offset) return at->second;
  }
  return nullptr;
}

void ChunkCache::add(std::uint64_t source, std::int32_t partition,
                     std::shared_ptr<const Chunk> chunk) {
  constexpr std::size_t kChunkOverhead = 1024;
  const auto [place, is_new] = chunks_.try_emplace({source, partition, chunk->next});
  if (is_new) {
    ages_.push_back(place->first);
  } else {
    size_ -= place->second->size + kChunkOverhead;
  }
  size_ += chunk->size + kChunkOverhead;
  place->second = std::move(chunk);
  while (size_ > kStreamCacheSizeMax && ages_.size() > 1) {
    size_ -= chunks_.extract(ages_.front()).mapped()->size + kChunkOverhead;
    ages_.pop_front();
  }
}

std::size_t work_of(const StoredRecord& stored, base::Duration printing_time) {
  const base::Duration time = std::min<base::Duration>(printing_time, kTimePerTurn);
  const auto by_time = static_cast<std::size_t>(time * std::int64_t{kWorkPerTurn} / kTimePerTurn);
  return std::max(stored.bytes.size() + kRecordOverhead, by_time);
}

}  // namespace gateway
