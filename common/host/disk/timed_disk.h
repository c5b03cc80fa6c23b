// Wraps an io::Disk that spans several file systems, one of which may hang. A call that times out
// fails with EIO, and so does every later call on that file system. Callers see a failed disk, and
// the other file systems keep working. The last working file system never times out. One whose
// directories are all offline (Disk::note_offline) does not count as working.
//
// A system call cannot be cancelled, so each runs on a thread that can be abandoned, with a copy of
// its bytes. The disk is thread-safe. See docs/decisions/0020-disks-that-hang.md.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/io/disk.h"

namespace host {

// Groups the directories by the file system that they are on, or will be created on.
std::vector<std::vector<std::string>> by_file_system(const std::vector<std::string>& directories);

// Paths under none of the directories go straight to `inner`.
std::shared_ptr<io::Disk> timed_disk(std::shared_ptr<io::Disk> inner,
                                     const std::vector<std::vector<std::string>>& file_systems,
                                     std::chrono::milliseconds timeout);

}  // namespace host
