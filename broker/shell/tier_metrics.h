// The metrics of copying to the bucket. Only a partition's leader reports it.
#pragma once

#include "broker/tier/tiering.h"
#include "common/host/metrics/metrics.h"

namespace broker::shell {

// `tiering` outlives the registry.
void add_tier_metrics(host::Metrics& metrics, Tiering& tiering);

}  // namespace broker::shell
