// Copies, restores and removes the files of a stopped node, as an operator would. Every change is
// durable when the call returns.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "tests/sim/disk/sim_disk.h"

namespace sim {

// A backup has the contents of all files, by path.
using DiskBackup = std::map<std::string, std::string>;

DiskBackup back_up(SimDisk& disk);
// Replaces everything below /data.
void restore(SimDisk& disk, const DiskBackup& backup);
// Returns the files whose path contains `part` and ends with `ending`, sorted.
std::vector<std::string> files_with(const SimDisk& disk, const std::string& part,
                                    const std::string& ending = "");
// Removes the file or the directory.
void remove_manually(SimDisk& disk, const std::string& path);

}  // namespace sim
