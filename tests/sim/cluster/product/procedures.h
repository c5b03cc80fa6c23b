// What the operator does to one cluster, as the manual describes it.
#pragma once

#include "tests/sim/cluster/product/deployment.h"

namespace sim::product {

// Creates the primary's topics, ACLs and queue.
void set_up_primary(Deployment& run);
// Creates what a link does not copy: the applications' user and the quotas.
void set_up_clients(Deployment& run, Region& region);
void set_up_tiering(Deployment& run, Region& region);

// Starts faults, and runs one procedure of daily operation.
void run_routine(Deployment& run);
// Deletes the orders that the copier has finished, as Kafka Streams purges a repartition topic.
void purge_orders(Deployment& run);
// Loses the primary, and restores it from its bucket into a new cluster.
void restore_primary(Deployment& run);

}  // namespace sim::product
