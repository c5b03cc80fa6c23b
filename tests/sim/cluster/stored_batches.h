// Finds the batches of a replica on a simulated disk, for workloads that damage them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/base/ids.h"
#include "tests/sim/disk/sim_disk.h"

namespace sim {

// Returns the paths of the segments of a partition such as "orders-0", oldest first.
std::vector<std::string> segments_of(const SimDisk& disk, const std::string& partition);

// Returns the offsets of the batches in one segment, as far as it can be parsed.
std::vector<base::Offset> batches_in(SimDisk& disk, const std::string& segment);

// Flips a bit in the records of the batch at `offset`. A second call flips it back. Returns false
// if the disk has no such batch.
bool flip_in_batch(SimDisk& disk, const std::string& partition, base::Offset offset);

// Returns whether every batch of the partition's replica has the right checksum.
bool is_intact(SimDisk& disk, const std::string& partition);

}  // namespace sim
