// Exports the traffic by cause and zone, and the consumers that send no zone.
#pragma once

#include "broker/node/node.h"
#include "common/host/metrics/metrics.h"

namespace broker::shell {

// The node outlives the registry.
void add_zone_metrics(host::Metrics& metrics, const Node& node);

}  // namespace broker::shell
