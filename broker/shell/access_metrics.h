// The metrics of authentication, ACLs and quotas. Principals and client IDs are not labels, because
// clients choose them.
#pragma once

#include "broker/access/access_control.h"
#include "common/host/metrics/metrics.h"

namespace broker::shell {

void add_access_metrics(host::Metrics& metrics, const AccessControl& access_control);

}  // namespace broker::shell
