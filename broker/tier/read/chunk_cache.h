// Keeps the records of remote segments in files, and downloads each part once for all who ask. A
// download ends in the cache whether or not anybody still waits for it. Any thread may use the
// cache, and no call blocks.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/tier/read/chunk_table.h"
#include "broker/tier/read/downloads.h"
#include "broker/tier/read/index_cache.h"
#include "common/base/mutex.h"

namespace broker::tier {

class ChunkCache final : public std::enable_shared_from_this<ChunkCache> {
 public:
  struct Options {
    std::vector<ChunkFolder::Place> places;
    std::uint64_t bytes_max = 0;
    std::uint64_t chunk_bytes = 0;
  };
  ChunkCache(io::Disk& disk, std::shared_ptr<Downloads> downloads,
             std::shared_ptr<IndexCache> indexes, const Options& options);

  struct Read {
    Remote<LogSlice> slice;
    bool is_at_end = false;  // The segment has no batch at or after the offset.
    // This is where read-ahead should begin, if a chunk is there or on its way.
    std::optional<std::uint64_t> chunk_end;
    bool is_sequential = false;
  };
  // `index` is the segment's offset index.
  Read read(const SegmentAsk& ask, const SegmentIndex& index, const ReadSpec& spec);
  // Keeps or downloads the chunks from the position `start` until `end` or a little beyond it.
  // Returns false if it had to stop before that.
  bool read_ahead(const SegmentAsk& ask, const SegmentIndex& index, std::uint64_t start,
                  std::uint64_t end);
  // Evicts what has expired, and what the file system has no room for. Call it every second.
  void sweep(io::Executor& here);
  void delete_leftovers(io::Executor& here);

 private:
  using ChunkPtr = ChunkTable::ChunkPtr;
  struct Download;
  using DownloadPtr = std::shared_ptr<Download>;

  ChunkPtr first_from_locked(const std::string& key, std::uint64_t position, base::Instant now)
      MOLDAU_REQUIRES(mutex_);
  ChunkPtr find_locked(const SegmentAsk& ask, const SegmentIndex& index, const ReadSpec& spec,
                       Read& read, DownloadPtr& download) MOLDAU_REQUIRES(mutex_);
  DownloadPtr plan_locked(const SegmentAsk& ask, const std::string& key, BatchCheck::Range range)
      MOLDAU_REQUIRES(mutex_);
  void start(const DownloadPtr& download);
  void on_created(const DownloadPtr& download);
  void on_downloaded(const DownloadPtr& download, io::ObjectResult<io::ObjectData> data);
  void finish(const Download& download, Remote<BatchRun> run);
  void delete_evicted(io::Executor& here);

  const std::shared_ptr<ChunkFolder> folder_;
  const std::shared_ptr<Downloads> downloads_;
  const std::shared_ptr<IndexCache> indexes_;
  const std::uint64_t chunk_bytes_;
  base::Mutex mutex_;
  ChunkTable table_ MOLDAU_GUARDED_BY(mutex_);
  std::uint64_t next_number_ MOLDAU_GUARDED_BY(mutex_) = 0;
  bool is_measuring_ MOLDAU_GUARDED_BY(mutex_) = false;
};

}  // namespace broker::tier
