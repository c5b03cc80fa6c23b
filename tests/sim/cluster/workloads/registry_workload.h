// The workload of the schema registry. It has a library of its own, so that the other programs of
// the simulator do not link the gateway's.
#pragma once

#include "tests/sim/world.h"

namespace sim {

// Two gateways register and delete schemas at the same time through faults. No ID or version is
// given twice, nothing acknowledged is lost, and each gateway finds what the other acknowledged.
void run_registry(World& world);

}  // namespace sim
