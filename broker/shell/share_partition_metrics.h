// What /metrics shows of the share partitions that this broker leads.
#pragma once

#include "broker/share/share_partitions.h"
#include "common/host/metrics/metrics.h"

namespace broker::shell {

// `shares` outlives the registry.
void add_share_partition_metrics(host::Metrics& metrics, const SharePartitions& shares);

}  // namespace broker::shell
