// Checks what the applications see once the faults have ended, and whether the cluster's health has
// told the truth about it.
#pragma once

#include <optional>
#include <string>

#include "tests/sim/cluster/product/deployment.h"

namespace sim::product {

// Ends the faults. The primary must become healthy, the applications must make progress, and every
// input must get its output. The shop rests meanwhile.
void audit(Deployment& run);

// Returns the first finding of the region's health, or "" if it is healthy. As the manual says, the
// operator then lists and acknowledges the losses, which is how the ledger learns of them.
std::string attend_to_health(Deployment& run, Region& region);

// Reads a topic without open transactions. It returns nothing only if the run has failed.
std::optional<Contents> read_at_rest(Deployment& run, Region& region, const std::string& topic);

// Makes one attempt to send the dead letters back to the queue.
client::Try<void> redrive(Deployment& run);

}  // namespace sim::product
