// The workload `product` runs small applications on a random subset of all features, while an
// operator follows the manual under faults. docs/internals/simulation.md lists its checks.
#pragma once

#include "tests/sim/world.h"

namespace sim {

void run_product(World& world);

}  // namespace sim
