// Prepares the second cluster of a deployment for its links, and checks what is its own.
#pragma once

#include "tests/sim/cluster/product/deployment.h"

namespace sim::product {

// The second cluster has a topic and a group of this name, on which the shop's user has no rights.
inline constexpr const char* kPayroll = "payroll";

void set_up_standby(Deployment& run);
// A reverse link skips a topic whose last partitions had not been mirrored before the failover.
void match_partition_counts(Deployment& run);
void check_payroll_is_private(Deployment& run);

}  // namespace sim::product
