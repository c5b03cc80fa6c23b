// What a replica must know of the records below its first local segment. It comes from the leader,
// or from a manifest in the bucket.
#pragma once

#include "broker/log/segments/epoch_cache.h"
#include "common/base/bytes.h"
#include "common/base/ids.h"

namespace broker {

struct LogBase {
  base::Offset start{0};
  base::Offset local_start{0};
  EpochCache epochs;      // Those that begin at or above `local_start` are ignored.
  base::Bytes producers;  // This is a .snapshot file of `local_start`, or empty if there is none.
};

}  // namespace broker
