// Detects that a log directory's disk is full, and lets the directory start on a full disk. See
// docs/operations/disks.md.
#include <algorithm>
#include <cerrno>

#include "broker/log/directories/log_directory.h"
#include "common/base/mutant.h"

namespace broker {
namespace {

constexpr std::string_view kProbeFile = "/.moldau-space";
constexpr std::uint64_t kProbeBytes = 1 << 20;
// A disk is nearly full when less than a twentieth is free, as for the alert MoldauDiskNearlyFull.
constexpr std::uint64_t kNearlyFull = 20;
// Segments that have a copy in the bucket make room before that, while less than a tenth is free.
constexpr std::uint64_t kRoomWanted = 10;

}  // namespace

void LogDirectory::hold_reserve() {
  const std::uint64_t bytes = scope_.file_system().headroom_bytes;
  if (bytes == 0 || MUTANT("directory-holds-no-reserve")) return;
  reserve_.hold(bytes);
  health_.protect(reserve_);
}

// This writes a probe file, because quotas and reserved blocks make the free space misleading.
io::IoResult<void> LogDirectory::try_space() {
  const std::uint64_t headroom = scope_.file_system().headroom_bytes;
  const std::string path = path_ + std::string(kProbeFile);
  io::IoResult<void> wrote;
  if (!reserve_.refill()) {
    wrote = io::io_failure(ENOSPC, path_ + ": the disk has no space for the reserve file");
  } else if (const auto file = plain_disk_.open(path, io::OpenMode::kCreateEmpty)) {
    const base::Bytes zeros(headroom > 0 ? std::min(kProbeBytes, headroom) : kProbeBytes);
    wrote = (*file)->write_at(base::BytesView(zeros), 0);
    (void)plain_disk_.remove(path);
  } else {
    wrote = std::unexpected(file.error());
  }
  if (wrote) health_.note_space();
  if (!wrote && is_full_disk(wrote.error())) {
    health_.note_full();
    // A replay after a power loss would need space, and the reserve may be used up by then.
    if (headroom > 0) (void)journal_.recycle();
  }
  return wrote;
}

void LogDirectory::measure_space() {
  if (scope_.file_system().headroom_bytes == 0) return;
  if (!health_.full() && !reserve_.refill()) (void)try_space();
  const auto space = disk_.space(path_);
  nearly_full_ = space && space->free_bytes < space->total_bytes / kNearlyFull;
  const std::uint64_t room = space ? space->total_bytes / kRoomWanted : 0;
  bytes_wanted_ = space ? room - std::min(room, space->free_bytes) : 0;
  // Another process may have filled the disk while nothing is written here.
  if (nearly_full_ && space->free_bytes < kProbeBytes && !health_.full()) (void)try_space();
}

std::uint64_t LogDirectory::bytes_wanted() const {
  return failed() ? 0 : std::max<std::uint64_t>(bytes_wanted_, health_.full() ? 1 : 0);
}

// The previous process had already deleted these files logically, so their space is used before the
// reserve is.
io::IoResult<void> LogDirectory::remove_deleted_files() {
  const auto folders = disk_.list(path_);
  if (!folders) return std::unexpected(folders.error());
  // A folder must not return under its old name without its files.
  if (auto synced = as_sync_result(disk_.sync_directory(path_)); !synced) return synced;
  for (const io::DirectoryEntry& folder : *folders) {
    const std::string path = path_ + "/" + folder.name;
    if (!folder.is_directory) continue;
    if (folder.name.ends_with("-delete")) (void)disk_.remove_all(path);
    if (!PartitionName::parse(folder.name)) continue;
    const auto files = disk_.list(path);
    if (!files) continue;
    for (const io::DirectoryEntry& file : *files) {
      if (file.name.ends_with(".deleted")) (void)disk_.remove(path + "/" + file.name);
    }
  }
  return {};
}

io::IoResult<void> LogDirectory::retry_with_freed_space(
    const std::function<io::IoResult<void>()>& work) {
  if (auto done = work(); done || !is_full_disk(done.error())) return done;
  if (auto removed = remove_deleted_files(); !removed) return removed;
  return reserve_.with_reserve(work);
}

}  // namespace broker
