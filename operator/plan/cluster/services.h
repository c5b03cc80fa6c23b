// This step of a plan applies the Services, the routes and the NetworkPolicy. This code is pure.
#pragma once

#include "operator/plan/cluster/draft.h"

namespace kube {

void reconcile_services(Draft& draft);
// Returns the actions that create Services by which nodes are about to be addressed. No Pod may be
// created if one of them fails.
Needs service_creations(const Draft& draft);

// Whether the operator creates the NetworkPolicy of the nodes.
bool wants_network_policy(const Draft& draft);

}  // namespace kube
