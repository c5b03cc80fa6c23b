// What all readers of one gateway share, which bounds their memory together.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <tuple>

#include "gateway/api/services.h"
#include "gateway/records/fetch.h"
#include "gateway/records/gate.h"

namespace gateway {

// The records that streams have fetched lately. Streams at the same position fetch only once.
class ChunkCache {
 public:
  // A source stands for one caller, topic and isolation level.
  std::shared_ptr<const Chunk> find(std::uint64_t source, std::int32_t partition,
                                    std::int64_t offset) const;
  void add(std::uint64_t source, std::int32_t partition, std::shared_ptr<const Chunk> chunk);

 private:
  using Key = std::tuple<std::uint64_t, std::int32_t, std::int64_t>;  // The last is Chunk::next.
  std::map<Key, std::shared_ptr<const Chunk>> chunks_;
  std::deque<Key> ages_;
  std::size_t size_ = 0;
};

// Returns what a record counts towards kWorkPerTurn. Decoding and filters can make a small one
// slow.
std::size_t work_of(const StoredRecord& stored, base::Duration printing_time);

struct Reading {
  Services& services;
  SchemaSource& schemas;
  Gate scans{services.executor, services.settings.scaled_to_memory(kScansMax)};
  Gate stream_fetches{services.executor, kStreamFetchesMax};
  ChunkCache chunks{};
  std::uint64_t last_source = 0;
  std::size_t stream_count = 0;
  std::map<std::string, std::size_t> stream_counts_by_user{};
  std::size_t large_events_size = 0;
};

}  // namespace gateway
