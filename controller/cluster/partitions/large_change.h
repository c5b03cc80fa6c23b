// A broker that comes or goes, or a config of all topics, can change more partitions than fit into
// one entry of the metadata log. Such a change takes several entries, and a new active controller
// may inherit only the first ones. That is safe for three reasons:
//
// - The change of each partition is valid alone.
// - The record of the cause is in the last entry. Without it, the broker repeats its request or its
//   session ends again, and an administrator gets a timeout.
// - In case the cause has passed meanwhile, each new active controller calls repair_leaders().
//
// The functions are pure.
#pragma once

#include <cstddef>
#include <vector>

#include "controller/cluster/decide.h"

namespace controller::cluster {

using EntryRecords = std::vector<const proto::Record*>;

// Returns an upper bound for the bytes of the entry.
std::size_t size_of(const EntryRecords& records);

// Returns at least one entry, which points into `records`. A change that fits into `entry_bytes`,
// or that must be atomic, stays whole.
std::vector<EntryRecords> split_change(const std::vector<proto::Record>& records,
                                       std::size_t entry_bytes);

// Holds a clean election for each partition that has no leader, or a fenced one.
std::vector<proto::Record> repair_leaders(const meta::Image& image, const Settings& settings);

}  // namespace controller::cluster
