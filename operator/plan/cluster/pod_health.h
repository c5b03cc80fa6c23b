// Decides how long a Pod has been unready, and whether that is a failure yet. This code is pure.
#pragma once

#include <optional>

#include "common/base/time.h"
#include "operator/plan/cluster/nodes.h"

namespace kube {

// Whether the Pod is so new that waiting for its volume or its image is normal.
bool is_young(const Json& pod, base::WallMs now);
// Returns when the Pod was last ready, was created, or should have terminated. Returns nothing if
// the Pod has no such timestamp.
std::optional<base::WallMs> away_since(const Json& pod);
// Whether an unready Pod has been unready for minutes. It may be recovering a large log, its
// Kubernetes Node may be gone, or it may never become ready.
bool is_silent(const Node& node, base::WallMs now);
// Whether the Pod is stuck, is between two crashes, or has been unready for minutes.
bool is_failing(const Node& node, base::WallMs now);

}  // namespace kube
