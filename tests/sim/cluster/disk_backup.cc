#include "tests/sim/cluster/disk_backup.h"

#include "common/base/check.h"

namespace sim {

DiskBackup back_up(SimDisk& disk) {
  DiskBackup backup;
  for (const std::string& path : disk.files()) backup[path] = disk.read_file(path).value();
  return backup;
}

void restore(SimDisk& disk, const DiskBackup& backup) {
  CHECK(disk.remove_all("/data").has_value());
  for (const auto& [path, content] : backup) {
    CHECK(disk.make_directories(path.substr(0, path.rfind('/'))).has_value());
    CHECK(disk.replace_file(path, content).has_value());
  }
  CHECK(disk.sync_filesystem("/").has_value());
}

std::vector<std::string> files_with(const SimDisk& disk, const std::string& part,
                                    const std::string& ending) {
  std::vector<std::string> found = disk.files();
  std::erase_if(found, [&](const std::string& path) {
    return !path.contains(part) || !path.ends_with(ending);
  });
  return found;
}

void remove_manually(SimDisk& disk, const std::string& path) {
  CHECK(disk.remove_all(path).has_value());
  CHECK(disk.sync_filesystem("/").has_value());
}

}  // namespace sim
