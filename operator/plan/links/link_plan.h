// Plans the next steps for a ClusterLink. It is pure and has no memory. The rules are in
// docs/internals/operator.md.
#pragma once

#include <string>
#include <utility>

#include "common/base/time.h"
#include "operator/plan/action.h"
#include "operator/plan/links/link_seen.h"

namespace kube {

// This keeps the resource until its link and its credentials are removed.
inline constexpr const char* kLinkFinalizer = "moldau.dev/link";

Plan plan_link(const LinkHave& have, base::WallMs now);

// Returns the namespace and the name of its Cluster. A link can read and take over any topic, so
// the namespace is always the resource's own.
std::pair<std::string, std::string> home_of_link(const Json& resource);

}  // namespace kube
