// What /metrics shows of single groups: how many are in each state, and their lag. A group's lag is
// exported by its coordinator alone, for all partitions, wherever they are. The coordinators and
// the partitions' leaders are asked when somebody scrapes, from the scraping thread.
#pragma once

#include "broker/broker.h"
#include "common/host/metrics/metrics.h"

namespace broker::shell {

// `broker` outlives the registry.
void add_group_metrics(host::Metrics& metrics, Broker& broker);

}  // namespace broker::shell
