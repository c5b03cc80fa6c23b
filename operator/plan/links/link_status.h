// Computes the status of a ClusterLink, and decides when it is worth a write. This code is pure.
#pragma once

#include "common/base/time.h"
#include "operator/plan/links/link_request.h"
#include "operator/plan/links/link_seen.h"
#include "operator/plan/readiness.h"

namespace kube {

// Returns whether a link that has its desired settings is copying, and why not. `have.link` is set.
Readiness link_health(const LinkHave& have, base::WallMs now);

// Adds the status as the plan's first action if it is due, and the events that go with it.
// `request` is null for an invalid spec, which keeps the token and the record of the last request.
void report_link(const LinkHave& have, const Readiness& readiness, const RequestStep* request,
                 base::WallMs now, Plan& plan);

}  // namespace kube
