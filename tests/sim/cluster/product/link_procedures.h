// What the operator does with cluster links, as the manual describes it.
#pragma once

#include "tests/sim/cluster/product/deployment.h"

namespace sim::product {

// Links a new cluster to the primary, and moves the applications there by a promotion or a
// failover. It may then reverse the link, and move them back.
void switch_regions(Deployment& run);

}  // namespace sim::product
