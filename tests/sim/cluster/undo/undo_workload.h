// The workload `tiered-undo`. An operator deletes records by mistake while producers write, and
// restores the topic while the bucket, the controller and the copying broker fail.
#pragma once

#include "tests/sim/world.h"

namespace sim {

// Each record that was acknowledged before the time must be at its old offset, or be named in a
// loss. No loss excuses one that had been uploaded. The new topic must also accept records.
void run_tiered_undo(World& world);

}  // namespace sim
