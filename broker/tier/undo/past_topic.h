// Finds the topic that had a name at an earlier time. A backup can be an hour older than that time,
// so the next backup and the topic's folder tell of a topic or of partitions that came in between.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "broker/tier/backup/bucket_calls.h"
#include "broker/tier/undo/past_partition.h"

namespace broker::tier {

struct PastTopic {
  proto::BackupMetadata::Topic topic;  // It also has the configs that it had inherited.
  base::WallMs backup_ms = 0;          // The configs are from this time.
  std::int64_t backup_mark = 0;
  base::WallMs previous_valid_ms = 0;  // See proto::Backup.
  std::vector<meta::BucketAncestor> generations;
  // These are from the backups before and after the time. Either may be empty.
  proto::BackupProgress before;
  proto::BackupProgress after;

  base::Uuid id() const;
  PastQuery query(std::int32_t partition) const;
};

io::Task<CopyResult<PastTopic>> find_past_topic(UndoContext* context, BucketCalls* calls,
                                                std::string name, base::WallMs time_ms);

}  // namespace broker::tier
