// Metrics of logins, ACLs and quotas. No principal or client id is a label: clients choose those.
#pragma once

#include "broker/access/gate.h"
#include "common/host/metrics.h"

namespace broker::shell {

void add_access_metrics(host::Metrics& metrics, const Gate& gate);

}  // namespace broker::shell
