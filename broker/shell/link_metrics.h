// The broker's metrics of cluster links. The active controller has those of lag and problems.
#pragma once

#include "broker/link/links.h"
#include "common/host/metrics/metrics.h"

namespace broker::shell {

void add_link_metrics(host::Metrics& metrics, const Links& links);

}  // namespace broker::shell
