// The workload `link-lost-source`: all replicas of a link's source lose the same segments while the
// link is paused. The mirror must keep what it has of those records, and report what it passes.
#pragma once

#include "tests/sim/world.h"

namespace sim {

void run_lost_source(World& world);

}  // namespace sim
