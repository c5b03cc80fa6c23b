// The workload of clusters that are lost and restored from their bucket.
#pragma once

#include "tests/sim/world.h"

namespace sim {

// A cluster with a tiered topic, a group and a compacted topic is restored once or twice, to the
// latest state or to a time, while the bucket and the new cluster's processes fail. The old cluster
// is lost or still runs, and two restores may compete. The new brokers may have other defaults, or
// only a part of the bucket. See docs/internals/backup.md.
void run_tiered_restore(World& world);

}  // namespace sim
