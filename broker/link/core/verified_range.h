// Chooses the offsets of a partition that a verification compares, and accounts for the others. It
// is pure.
#pragma once

#include <cstdint>
#include <string>

#include "broker/link/core/link_comparison.h"
#include "broker/link/core/verify_cursor.h"

namespace broker {

struct RangeOptions {
  std::int64_t last_records = 0;
  bool is_compacted = false;
  bool is_paused = false;
};

struct RangeChange {
  std::int64_t uncompared_count = 0;  // The source has so many offsets that are left out.
  std::string difference;             // It is a sentence, or empty.
};

// A mirror gets time to reach the end that its source had at the first call, and `partition` has no
// range until then. Later calls narrow the range. `waited_in_vain_ms` is shared by all partitions,
// so that a link that lags costs the whole wait only once.
RangeChange update_range(VerifiedPartition& partition, const PartitionBounds& bounds,
                         const RangeOptions& options, std::int64_t& waited_in_vain_ms);

}  // namespace broker
