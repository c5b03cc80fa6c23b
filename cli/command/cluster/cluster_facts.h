// What brokers say of the cluster as a whole: for `cluster info` and `broker list`.
#pragma once

#include <cstdint>
#include <map>

#include "cli/client/cluster.h"
#include "common/admin/brokers.h"
#include "common/cli/table.h"

namespace cli {

class Admin;

using admin::BrokerFacts;
using admin::ClusterFacts;

// Asks one broker for the cluster, and each that is up for its sizes. Throws Failure.
ClusterFacts gather_facts(Cluster& cluster);
// Only the brokers' addresses, and whether they are fenced. Throws Failure.
std::map<std::int32_t, BrokerFacts> registered_brokers(Cluster& cluster);
// Adds what only the controller knows. Another Kafka does without.
void add_draining(Admin& admin, ClusterFacts& facts);

Table broker_table(const ClusterFacts& facts);

}  // namespace cli
