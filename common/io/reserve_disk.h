// Reserves space for the writes that free a full disk, such as a checkpoint before segments are
// removed, or a metadata record that deletes a topic. The reserve is a file in one directory, and
// its size depends on the file system (FileSystem::headroom_bytes).
//
// As a Disk, it forwards every call. A call that finds no space releases a piece of the file and is
// repeated, but a sync never is. Pieces are released only when they are needed, so that another
// process that fills the disk cannot take them all. It is thread-safe, and every call may block.
// See docs/operations/disks.md.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/base/mutex.h"
#include "common/io/disk.h"

namespace io {

// The disk must outlive the files that were opened through it.
class ReserveDisk final : public Disk {
 public:
  // `on_full` is called when a write has found no space, before a piece is released.
  ReserveDisk(Disk& disk, const std::string& directory, std::function<void()> on_full);

  // Sets the size of the reserve, and allocates as much of it as fits. The holder of the
  // directory's lock calls this once.
  void hold(std::uint64_t bytes);
  std::uint64_t wanted_bytes() const { return wanted_; }
  // Allocates what was released again, but leaves one piece free for other directories on the disk.
  // Returns false if the disk has no space for all of it.
  bool refill();
  // Runs `work` again, with more space each time, for as long as it fails for lack of space.
  IoResult<void> with_reserve(const std::function<IoResult<void>()>& work);

  IoResult<std::shared_ptr<File>> open(const std::string& path, OpenMode mode) override;
  IoResult<void> make_directory(const std::string& path) override {
    return with_reserve([&] { return disk_.make_directory(path); });
  }
  IoResult<void> make_directories(const std::string& path) override {
    return with_reserve([&] { return disk_.make_directories(path); });
  }
  IoResult<void> rename(const std::string& from, const std::string& to) override {
    return with_reserve([&] { return disk_.rename(from, to); });
  }
  IoResult<void> remove(const std::string& path) override {
    return with_reserve([&] { return disk_.remove(path); });
  }
  IoResult<void> remove_all(const std::string& path) override {
    return with_reserve([&] { return disk_.remove_all(path); });
  }
  bool exists(const std::string& path) const override { return disk_.exists(path); }
  IoResult<std::vector<DirectoryEntry>> list(const std::string& path) const override {
    return disk_.list(path);
  }
  IoResult<void> sync_directory(const std::string& path) override {
    return disk_.sync_directory(path);
  }
  IoResult<void> sync_filesystem(const std::string& path) override {
    return disk_.sync_filesystem(path);
  }
  IoResult<Space> space(const std::string& path) const override { return disk_.space(path); }
  IoResult<FileSystem> file_system(const std::string& path) const override {
    return disk_.file_system(path);
  }
  IoResult<std::unique_ptr<DirectoryLock>> lock(const std::string& path) override {
    return disk_.lock(path);
  }
  void note_offline(const std::string& directory) override { disk_.note_offline(directory); }

 private:
  std::uint64_t piece_bytes() const;
  bool release(std::uint64_t bytes);

  Disk& disk_;
  const std::string path_;
  const std::function<void()> on_full_;
  std::atomic<std::uint64_t> wanted_{0};
  std::atomic<std::uint64_t> held_{0};  // changes only under the mutex
  base::Mutex mutex_;                   // is held while the file changes
};

}  // namespace io
