// The workload of cluster links: two whole clusters in one world.
#pragma once

#include "tests/sim/world.h"

namespace sim {

// One cluster mirrors the other while both fail and the source's topics change. The mirrors are
// then promoted or failed over, and in most seeds a reverse link moves the topics back.
void run_link(World& world);

}  // namespace sim
