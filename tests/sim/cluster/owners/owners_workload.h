// The workloads about which cluster may write under a prefix (docs/internals/ownership.md).
#pragma once

#include "tests/sim/world.h"

namespace sim {

// An operator starts drills, clones and restores beside a cluster, also during outages, and gives
// the prefix back to it. Only the owner may write, and the cluster may lose no record.
void run_tiered_owners(World& world);
// Three idle brokers with the default intervals must stay within their budget of requests.
void run_tiered_idle(World& world);

}  // namespace sim
