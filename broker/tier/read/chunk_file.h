// The files of the cache. A ChunkFolder creates and deletes them, a ChunkWriter fills one with the
// batches of a download that are intact, and slice_of_run() finds records in it.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/log/log.h"
#include "broker/log/segments/file_cache.h"
#include "broker/tier/read/batch_check.h"
#include "common/base/mutex.h"
#include "common/io/disk.h"

namespace broker::tier {

// These say how many more bytes the cache may take, and are negative if it must shrink.
struct CacheRoom {
  std::int64_t spare = 0;   // This is what nothing else needs soon.
  std::int64_t usable = 0;  // The cache takes this only to have `cache_bytes_min`.
  std::int64_t cache_bytes_min = 0;
};

// Any thread may use it, and its calls block. Nothing in the folder is ever synced, and what an
// earlier process left there is deleted.
class ChunkFolder {
 public:
  struct Place {
    std::string path;
    std::string log_directory;  // If the path is in one, that is never created here.
  };
  // It uses the first place, and goes on to the next whenever one fails. There is at least one.
  ChunkFolder(io::Disk& disk, std::vector<Place> places);

  std::string path_of(std::uint64_t number) const;
  FileCache& open_files() { return open_files_; }

  // Deletes what an earlier process left. Only the first call does anything.
  void clear_once();
  io::IoResult<CacheRoom> room();
  io::IoResult<std::shared_ptr<io::File>> create(CachedFile& file);
  void remove(CachedFile& file);

 private:
  io::IoResult<CacheRoom> room_in(const Place& place);
  void leave(std::size_t place);

  io::Disk& disk_;
  const std::vector<Place> places_;
  std::atomic<std::size_t> current_{0};
  FileCache open_files_;
  base::Mutex mutex_;
  bool is_cleared_ MOLDAU_GUARDED_BY(mutex_) = false;
};

// The object store writes a download to this file. It checks the bytes while they are in the
// processor's cache, and writes the run of intact batches to the start of the real file.
class ChunkWriter final : public io::File {
 public:
  ChunkWriter(std::shared_ptr<io::File> file, const BatchCheck::Range& range);

  // Call this after the download has succeeded. It blocks only if there was damage.
  const BatchCheck& finish();

  // Writes must follow each other, or begin again at position 0.
  using io::File::write_at;
  io::IoResult<void> write_at(std::span<const base::BytesView> parts,
                              std::uint64_t position) override;
  // A download uses none of these.
  io::IoResult<std::size_t> read_at(base::MutableBytes out, std::uint64_t position) const override;
  io::IoResult<std::size_t> read_cached_at(base::MutableBytes out,
                                           std::uint64_t position) const override;
  void prefetch(std::uint64_t /*position*/, std::uint64_t /*length*/) const override {}
  io::IoResult<void> sync_data() override;
  io::IoResult<void> truncate(std::uint64_t size) override;
  io::IoResult<void> reserve(std::uint64_t position, std::uint64_t length) override;
  io::IoResult<std::uint64_t> size() const override { return received_; }
  int native_handle() const override { return -1; }

 private:
  const std::shared_ptr<io::File> file_;
  const BatchCheck::Range range_;
  BatchCheck check_;
  std::uint64_t received_ = 0;
};

// Does for a chunk what Log::read() does for a segment. `spec.from` is below the end of `run`,
// which `file` holds.
io::IoResult<LogSlice> slice_of_run(const BatchRun& run, std::shared_ptr<const io::File> file,
                                    const ReadSpec& spec);

}  // namespace broker::tier
