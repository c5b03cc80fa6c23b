// The workload `link-moved-groups`: groups move to the link's cluster before one of their topics or
// partitions is mirrored, and begin to read it as soon as a broker shows it. None may skip a
// record.
#pragma once

#include "tests/sim/world.h"

namespace sim {

void run_moved_groups(World& world);

}  // namespace sim
