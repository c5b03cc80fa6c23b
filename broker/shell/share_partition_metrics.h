// What /metrics shows of the share partitions that this broker leads.
#pragma once

#include "broker/node/node.h"
#include "common/host/metrics/metrics.h"

namespace broker::shell {

// `node` outlives the registry.
void add_share_partition_metrics(host::Metrics& metrics, const Node& node);

}  // namespace broker::shell
