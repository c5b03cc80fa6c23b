// The metrics of reads from the bucket. A broker without a bucket has none of them.
#pragma once

#include "broker/node/node.h"
#include "common/host/metrics/metrics.h"

namespace broker::shell {

void add_remote_read_metrics(host::Metrics& metrics, const Node& node);

}  // namespace broker::shell
