// Keeps a drill from acting on production. A link can forward writes to its source, and workers
// run every connector in their restored config topic. This code is pure.
#pragma once

#include <optional>

#include "operator/plan/readiness.h"
#include "operator/types/json.h"

namespace kube {

// Returns why `resource`, a ClusterLink or a Connect of `cluster`, must not start.
std::optional<Readiness> held_in_drill(const Json& resource, const Json& cluster);

}  // namespace kube
