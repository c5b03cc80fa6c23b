// Reports the state in the bucket that a cluster does not continue, before the cluster writes
// there. The tasks run on the home executor, and `calls` outlives them.
#pragma once

#include <cstdint>

#include "broker/tier/backup/bucket_calls.h"

namespace broker::tier {

// Records a loss for each generation from the cluster's own up to `last_generation` that has more
// than the cluster continues. Call it once no other cluster writes any more.
io::Task<Try<void>> report_newer_backups(BucketCalls& calls, meta::Bucket bucket,
                                         std::int64_t last_generation);

}  // namespace broker::tier
