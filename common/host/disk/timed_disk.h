// An io::Disk over several file systems, of which one may hang: a call that is not answered in time
// fails with EIO, and so does every later one on that file system. To those above it is a dead
// disk, and the others go on. The last file system that works is waited for.
//
// A call into the kernel cannot be taken back, so each is made by a thread that can be left behind,
// on a copy of its bytes. Thread-safe. docs/decisions/0020-disks-that-hang.md.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/io/disk.h"

namespace host {

// The directories, grouped by the file system that they are on or will be made on.
std::vector<std::vector<std::string>> by_file_system(const std::vector<std::string>& directories);

// Paths under none of the directories go straight to `inner`.
std::shared_ptr<io::Disk> timed_disk(std::shared_ptr<io::Disk> inner,
                                     const std::vector<std::vector<std::string>>& file_systems,
                                     std::chrono::milliseconds timeout);

}  // namespace host
