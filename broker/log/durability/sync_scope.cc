#include "broker/log/durability/sync_scope.h"

#include <cerrno>
#include <utility>

#include "broker/log/full_disk.h"
#include "common/base/mutant.h"

namespace broker {

SyncScope::SyncScope(io::Disk& disk, std::string directory)
    : disk_(disk),
      directory_(std::move(directory)),
      file_system_(disk.file_system(directory_).value_or(io::FileSystem{})),
      trusted_(file_system_.honours_syncfs || MUTANT("syncfs-is-trusted-everywhere")) {}

std::vector<std::string> SyncScope::on_same_file_system(std::vector<std::string> paths) const {
  std::erase_if(paths, [&](const std::string& path) {
    const auto found = disk_.file_system(path);
    return !found || found->id != file_system_.id;
  });
  return paths;
}

bool SyncScope::examine(const std::string& folder) {
  if (!trusted_) return false;
  const auto found = disk_.file_system(folder);
  if ((found && found->id == file_system_.id) || MUTANT("syncfs-covers-linked-folders")) {
    return true;
  }
  const base::Lock lock(mutex_);
  elsewhere_.insert(folder);
  some_elsewhere_ = true;
  return false;
}

bool SyncScope::covers(const std::string& folder) const {
  if (!trusted_ || !some_elsewhere_) return trusted_;
  const base::Lock lock(mutex_);
  return !elsewhere_.contains(folder);
}

io::IoResult<void> SyncScope::sync() const {
  return as_sync_result(trusted_ ? disk_.sync_filesystem(directory_)
                                 : disk_.sync_directory(directory_));
}

io::IoResult<void> sync_files_in(io::Disk& disk, const std::string& folder) {
  const auto entries = disk.list(folder);
  if (!entries) return std::unexpected(entries.error());
  for (const io::DirectoryEntry& entry : *entries) {
    if (entry.is_directory) continue;
    const auto file = disk.open(folder + "/" + entry.name, io::OpenMode::kRead);
    if (!file && file.error().code == ENOENT) continue;
    if (!file) return std::unexpected(file.error());
    if (auto synced = as_sync_result((*file)->sync_data()); !synced) return synced;
  }
  return as_sync_result(disk.sync_directory(folder));
}

io::IoResult<void> as_sync_result(io::IoResult<void> result) {
  if (!result && is_full_disk(result.error())) result.error().code = EIO;
  return result;
}

}  // namespace broker
