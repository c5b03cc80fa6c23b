// The bookkeeping of the cache of chunks: which parts of which segments it has, and which of them
// go first when it needs room. It does no I/O, and the lock of its ChunkCache guards it.
//
// A chunk is active while a reader is in it or approaches it. It is spent once a reader has reached
// its end, or nobody has used it for a while. Spent chunks go first, and read-ahead never displaces
// an active one.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/log/segments/file_cache.h"
#include "broker/tier/read/batch_check.h"
#include "broker/tier/read/chunk_file.h"
#include "broker/tier/read/remote_wait.h"
#include "broker/tier/read/stats.h"

namespace broker::tier {

// Consecutive batches of one segment, in one file of the cache.
struct Chunk {
  enum class State : std::uint8_t { kLoading, kActive, kSpent, kFailed, kEvicted };
  Chunk(std::shared_ptr<ChunkFolder> in, std::uint64_t number, std::string object)
      : folder(std::move(in)),
        file(folder->open_files(), folder->path_of(number)),
        key(std::move(object)) {}

  bool is_ready() const { return state == State::kActive || state == State::kSpent; }

  // Returns whether a reader at `offset` can pass it, although it has failed.
  bool is_damage_below(base::Offset offset) const {
    return state == State::kFailed && run.end_offset.value() > 0 && run.end_offset <= offset;
  }

  // Once the chunk is ready, any thread may use these without the lock.
  const std::shared_ptr<ChunkFolder> folder;
  CachedFile file;
  const std::string key;
  BatchRun run;  // Until then it has only the positions that were asked for.

  State state = State::kLoading;
  bool is_sequential = false;  // It was downloaded because a reader came from the chunk before.
  bool was_read = false;
  base::Instant used_at{};  // After a failure, this is the time of the failure.
  Missing missing;
  RemoteWaiters waiters;
  std::uint64_t charge = 0;  // is what it counts against the size of the cache
  std::list<std::shared_ptr<Chunk>>::iterator place;
};

class ChunkTable {
 public:
  using ChunkPtr = std::shared_ptr<Chunk>;

  ChunkTable(std::uint64_t bytes_max, ReadStats& stats);

  // Returns the segment's first chunk that ends above `position`, or null.
  ChunkPtr first_from(const std::string& key, std::uint64_t position) const;

  // Evicts what it may so that a chunk of this size fits, and returns whether it does.
  bool make_room(std::uint64_t size, bool is_ahead, base::Instant now);
  // The chunk is loading, and overlaps no other.
  void add(const ChunkPtr& chunk);
  // `run` lies within the positions that were asked for.
  void set_ready(const ChunkPtr& chunk, BatchRun run, base::Instant now);
  // If only a part has failed, `part` names it, and others may download the rest.
  void set_failed(const ChunkPtr& chunk, Missing missing, const std::optional<BatchRun>& part,
                  base::Instant now);
  // These do nothing unless the chunk is ready.
  void touch(const ChunkPtr& chunk, base::Instant now);
  void set_spent(const ChunkPtr& chunk);
  // This does nothing unless the chunk is ready or has failed.
  void evict(ChunkPtr chunk);

  // Shrinks or grows the cache to what its file system has room for.
  void set_room(const CacheRoom& room);
  // Returns the room that the file system must have for a chunk that was just added. Until the room
  // has been measured once, nothing else bounds the chunks that are loading.
  std::uint64_t room_needed(std::uint64_t size) const {
    return knows_room_ ? size : loading_bytes_;
  }
  void sweep(base::Instant now);
  // Returns the chunks whose files must now be deleted.
  std::vector<ChunkPtr> take_evicted() { return std::exchange(evicted_, {}); }

  std::uint64_t ready_bytes() const { return ready_bytes_; }
  std::uint64_t loading_bytes() const { return loading_bytes_; }

 private:
  using Chunks = std::list<ChunkPtr>;

  std::uint64_t charge_for(std::uint64_t size) const;
  Chunks& list_of(Chunk::State state);
  void narrow(const ChunkPtr& chunk, BatchRun run);
  void move_to(const ChunkPtr& chunk, Chunk::State state);

  const std::uint64_t configured_bytes_;
  ReadStats& stats_;
  std::uint64_t bytes_max_;
  bool knows_room_ = false;
  // The key has the position of the chunk's end.
  std::map<std::pair<std::string_view, std::uint64_t>, ChunkPtr> by_end_;
  // In each of these, the chunk that entered it first is first.
  Chunks loading_;
  Chunks active_;
  Chunks spent_;
  Chunks failed_;
  std::vector<ChunkPtr> evicted_;
  std::uint64_t active_charge_ = 0;  // includes the chunks that are loading
  std::uint64_t spent_charge_ = 0;
  std::uint64_t ready_bytes_ = 0;
  std::uint64_t loading_bytes_ = 0;
};

}  // namespace broker::tier
