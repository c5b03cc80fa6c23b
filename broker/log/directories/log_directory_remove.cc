// How partitions leave a log directory, and what it does with folders that are no partitions:
// docs/internals/log_format.md.
#include <set>

#include "broker/log/directories/log_directory.h"

namespace broker {
namespace {

constexpr std::string_view kDeleted = "-delete";
constexpr std::string_view kStray = "-stray";

}  // namespace

io::IoResult<std::string> LogDirectory::delete_partition(const PartitionName& name,
                                                         base::Random& random) {
  const std::string suffix =
      "-" + std::to_string(name.partition) + "." + random_hex(random) + std::string(kDeleted);
  const std::string to = path_ + "/" + name.topic.substr(0, kFileNameMax - suffix.size()) + suffix;
  if (auto renamed = rename_partition(name, to); !renamed) {
    return std::unexpected(renamed.error());
  }
  return to;
}

std::string LogDirectory::stray_path(const PartitionName& name, const base::Uuid& topic_id,
                                     std::string_view tag) const {
  const std::string tail =
      "-" + std::to_string(name.partition) + "." + topic_id.to_string() + std::string(tag);
  std::string to;
  for (int i = 1; to.empty() || disk_.exists(to); ++i) {
    const std::string suffix =
        tail + (i > 1 ? "." + std::to_string(i) : std::string()) + std::string(kStray);
    to = path_ + "/" + name.topic.substr(0, kFileNameMax - suffix.size()) + suffix;
  }
  return to;
}

io::IoResult<std::string> LogDirectory::make_stray(const PartitionName& name,
                                                   const base::Uuid& topic_id, base::WallMs now) {
  std::string path = stray_path(name, topic_id, std::string(kStraySince) + std::to_string(now));
  auto made = disk_.make_directory(path);
  if (made) made = disk_.sync_directory(path_);
  if (!noted(made)) return std::unexpected(made.error());
  has_new_strays_ = true;
  return path;
}

io::IoResult<void> LogDirectory::set_aside(const PartitionName& name, const base::Uuid& topic_id,
                                           std::string_view why, std::string_view tag) {
  const std::string to = stray_path(name, topic_id, tag);
  diag_.warn("log", why, {{"directory", partition_path(name)}, {"to", to}});
  return rename_partition(name, to);
}

io::IoResult<void> LogDirectory::rename_partition(const PartitionName& name,
                                                  const std::string& to) {
  if (auto left = journal_.release(partition_path(name)); !left) return left;
  if (auto renamed = disk_.rename(partition_path(name), to); !renamed) return renamed;
  if (auto synced = disk_.sync_directory(path_); !synced) {
    health_.fail(synced.error());
    return synced;
  }
  for (OffsetCheckpoint* checkpoint : {&recovery_points_, &starts_, &high_watermarks_}) {
    checkpoint->erase(name);
  }
  left_.forget(name);
  return {};
}

void LogDirectory::forget_damaged_journal() {
  if (had_damaged_journal_.exchange(false)) {
    (void)disk_.remove(path_ + std::string(kDamagedJournalFile));
  }
}

io::IoResult<void> LogDirectory::remove_leftovers() {
  had_damaged_journal_ = disk_.exists(path_ + std::string(kDamagedJournalFile));
  auto entries = disk_.list(path_);
  if (!entries) return std::unexpected(entries.error());
  for (const io::DirectoryEntry& entry : *entries) {
    const std::string path = path_ + "/" + entry.name;
    if (entry.is_directory && entry.name.ends_with(kStray)) {
      diag_.warn("log", "a directory that was set aside uses disk space and is not served",
                 {{"directory", path}});
    }
    if (!entry.is_directory || !entry.name.ends_with(kDeleted)) continue;
    diag_.info("log", "the directory of a deleted partition is removed", {{"directory", path}});
    if (auto removed = disk_.remove_all(path); !removed) return removed;
  }
  // Offsets of partitions that are gone must not be taken for those of a new one.
  std::set<PartitionName> there;
  std::set<PartitionName> named;  // also links whose disk is not mounted at present
  for (const io::DirectoryEntry& entry : *entries) {
    const auto name = PartitionName::parse(entry.name);
    if (name) named.insert(*name);
    if (entry.is_directory && name) there.insert(*name);
  }
  for (OffsetCheckpoint* checkpoint : {&recovery_points_, &starts_, &high_watermarks_}) {
    for (const auto& [name, offset] : checkpoint->all()) {
      if (!named.contains(name)) checkpoint->erase(name);
    }
  }
  left_.found(std::move(there));
  return {};
}

io::IoResult<void> LogDirectory::set_aside(const Future& future) {
  const std::string aside =
      future.path.substr(0, future.path.size() - kFuture.size()) + std::string(kStray);
  diag_.warn("log", "a future replica is set aside because its partition is not on this broker",
             {{"directory", future.path}, {"to", aside}});
  if (auto renamed = disk_.rename(future.path, aside); !renamed) return renamed;
  return disk_.sync_directory(path_);
}

}  // namespace broker
