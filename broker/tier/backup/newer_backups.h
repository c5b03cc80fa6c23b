// Reports the state in the bucket that a cluster does not continue, before the cluster writes
// there. The tasks run on the home executor, and `calls` outlives them.
#pragma once

#include <cstdint>

#include "broker/tier/backup/bucket_calls.h"

namespace broker::tier {

// The mark rises in the metadata before each changed backup is written, so a backup with a higher
// mark is newer than the metadata. It shares the field with the generation's start, whose only
// later use is to keep earlier generations. Each backup prolongs that by a millisecond.
inline std::int64_t backup_mark(const meta::Bucket& bucket) { return bucket.restored_ms; }
inline void raise_backup_mark(meta::Bucket& bucket) { ++bucket.restored_ms; }

// Records a loss for each generation from the cluster's own up to `last_generation` that has more
// than the cluster continues. Call it once no other cluster writes any more.
io::Task<Try<void>> report_newer_backups(BucketCalls& calls, meta::Bucket bucket,
                                         std::int64_t last_generation);

}  // namespace broker::tier
