// Reads small compacted topics, such as the schema registry's, into a backup and writes them back.
// Compacted topics cannot be tiered, so the backup is their only copy in the bucket.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "broker/tier/backup/bucket_calls.h"
#include "common/client/record.h"

namespace broker::tier {

// Each backup contains a table whole, so a larger one is left out, and the broker reports that.
inline constexpr std::size_t kTableBytesMax = std::size_t{64} << 20U;

using PartitionEnds = std::map<client::TopicPartition, std::int64_t>;

// Returns the last stable offset of each partition.
io::Task<Try<PartitionEnds>> read_table_ends(client::Client& client, meta::TopicPtr topic);
// Reads the topic up to `ends`. Records without a key are left out.
io::Task<Try<proto::BackupTable>> read_table(client::Client& client, meta::TopicPtr topic,
                                             PartitionEnds ends);
// Writes the rows whose keys the topic lacks, so it continues after an interruption. `table`
// outlives the task.
io::Task<Try<void>> write_table(BucketCalls& calls, meta::Bucket bucket, meta::TopicPtr topic,
                                const proto::BackupTable* table);

}  // namespace broker::tier
