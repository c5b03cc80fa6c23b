// Decides which objects the operator may change and delete. This code is pure.
#pragma once

#include "operator/plan/names.h"

namespace kube {

// Whether an operator of any release created the object for a Cluster of this name. A PVC that a
// person restored with a node's labels counts too. Secrets have their own mark (secret.h).
bool is_ours(const Names& names, const Json& object);

}  // namespace kube
