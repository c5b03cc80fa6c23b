// Restores fields that left a Cluster's spec although nobody removed them. An older CRD prunes the
// fields that it does not know, and the newer one then fills in its defaults. Neither raises
// metadata.generation, as every edit does. This code is pure.
#pragma once

#include <string>
#include <vector>

#include "operator/plan/cluster/saved_state.h"

namespace kube {

// Returns the Cluster's spec with the last value of each lost field, until a person sets that field
// again. The security of a secured cluster counts as lost whenever it is missing.
Json with_lost_fields(const Json& cluster, const SavedState& saved);

// Returns the paths where `whole` has a value that `given` does not, such as
// "spec.listeners[1].authentication".
std::vector<std::string> lost_paths(const Json& whole, const Json& given);

}  // namespace kube
