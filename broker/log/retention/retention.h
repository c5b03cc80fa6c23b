// Applies the rules of retention_rules.h to a Log. The caller holds the partition's lock. Nothing
// is deleted here: the caller makes the result durable and passes it to Log::advance_start().
#pragma once

#include "broker/log/log.h"
#include "broker/log/retention/retention_rules.h"
#include "common/base/ids.h"
#include "common/base/time.h"
#include "common/io/disk.h"

namespace broker {

// Returns the log start offset that the topic's retention.ms and retention.bytes call for, which is
// never moved above `upper_bound`, the high watermark. If all records are to be deleted, this rolls
// the active segment. A time index that cannot be read is logged, and nothing is to be deleted.
base::Offset retention_start(Log& log, base::WallMs now, base::Offset upper_bound);

// Returns the local start offset that local.retention.ms and local.retention.bytes call for, which
// is never above the copied offset. The caller passes it to Log::prepare_local_start().
base::Offset local_retention_start(Log& log, base::WallMs now);

// Evaluates any limits and leaves the log's segments as they are. This may read the last entry of
// the time index of each expired segment, and of the next segment.
io::IoResult<base::Offset> first_retained_offset(Log& log, const RetentionCheck& check);

}  // namespace broker
