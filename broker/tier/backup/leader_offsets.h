// Asks the leaders of many partitions for their offsets, with one request for each broker. A
// partition whose leader does not answer is left out of the result, and fails nothing.
#pragma once

#include <cstdint>
#include <map>
#include <set>

#include "broker/tier/core/rewind.h"
#include "common/client/client.h"
#include "common/meta/image.h"

namespace broker::tier {

using BackupPartitions = std::set<BackupPartition>;
using LeaderOffsets = std::map<BackupPartition, std::int64_t>;

void add_partitions(const meta::Topic& topic, BackupPartitions& partitions);

// In all of these, `image` has the partitions.
io::Task<LeaderOffsets> read_stable_offsets(client::Client& client, meta::ImagePtr image,
                                            BackupPartitions partitions);
// Adds the progress of all partitions but the internal ones to `backup`, which outlives the task.
io::Task<void> add_progress(client::Client& client, meta::ImagePtr image,
                            ProgressByPartition previous, proto::Backup* backup);
// A leader that is asked for a partition loads its manifest before the others.
io::Task<RestoredRanges> read_restored_ranges(client::Client& client, meta::ImagePtr image,
                                              BackupPartitions partitions);

}  // namespace broker::tier
