// Reads small compacted topics, such as the schema registry's, into a backup and writes them back.
// Compacted topics cannot be tiered, so the backup is their only copy in the bucket.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "broker/tier/backup/bucket_calls.h"

namespace broker::tier {

// Each backup contains a table whole, so a larger one is left out, and the broker reports that.
inline constexpr std::size_t kTableBytesMax = std::size_t{64} << 20U;

using TableEnds = std::vector<std::int64_t>;  // It has an offset for each partition.

// Returns the last stable offsets.
io::Task<Try<TableEnds>> read_table_ends(client::Client& client, meta::TopicPtr topic);
// Reads the topic up to `ends`, or only its first `sample_count` records. Records without a key are
// left out.
io::Task<Try<proto::BackupTable>> read_table(client::Client& client, meta::TopicPtr topic,
                                             TableEnds ends,
                                             std::optional<std::size_t> sample_count = {});

struct WrittenTable {
  proto::BackupTable table;       // The topic has these rows now.
  std::size_t refused_count = 0;  // So many were larger than a segment.
};
// Writes the rows that the topic lacks, so it continues after an interruption. With `acks` of 1,
// the result lacks the rows that too few replicas have. `table` outlives the task.
io::Task<Try<WrittenTable>> write_table(BucketCalls& calls, meta::Bucket bucket,
                                        meta::TopicPtr topic, const proto::BackupTable* table,
                                        std::int16_t acks);

}  // namespace broker::tier
