// Shows the metrics that clients push on /metrics, with the broker's own counts of them.
#pragma once

#include "common/host/metrics/metrics.h"

namespace broker {
class ClientMetrics;
}

namespace broker::shell {

// `clients` outlives `metrics`.
void add_telemetry_metrics(host::Metrics& metrics, ClientMetrics& clients);

}  // namespace broker::shell
