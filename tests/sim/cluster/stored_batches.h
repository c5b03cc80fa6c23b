// Finds the batches of a replica on a simulated disk, for workloads that damage or compare them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/partition/partition.h"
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

// Returns whole batches, from the one that has the offset `from` to the end of the log.
std::string batches_from(broker::Log& log, base::Offset from);

// Returns the value of each key for a consumer that reads the replica up to `end` with
// read_committed.
using KeyValues = std::map<std::string, std::string>;
KeyValues committed_values(broker::Partition& replica, base::Offset end);

}  // namespace sim
