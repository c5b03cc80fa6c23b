// The files of the cache. A ChunkFolder creates and deletes them, a ChunkWriter fills one with the
// batches of a download that are intact, and slice_of_run() finds records in it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "broker/log/log.h"
#include "broker/log/segments/file_cache.h"
#include "broker/tier/read/batch_check.h"
#include "common/base/mutex.h"
#include "common/io/disk.h"

namespace broker::tier {

// Any thread may use it, and its calls block. Nothing in the folder is ever synced, and what an
// earlier process left there is deleted.
class ChunkFolder {
 public:
  ChunkFolder(io::Disk& disk, std::string path);

  std::string path_of(std::uint64_t number) const;
  FileCache& open_files() { return open_files_; }

  // Deletes what an earlier process left. Only the first call does anything.
  void clear_once();
  // Returns how many more bytes the folder may take. It is negative if the folder should shrink.
  io::IoResult<std::int64_t> room();
  io::IoResult<std::shared_ptr<io::File>> create(CachedFile& file);
  void remove(CachedFile& file);

 private:
  io::Disk& disk_;
  const std::string path_;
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
