// Some fields of a Cluster have two names, such as spec.security.ca and spec.security.authority.
// Everything behind the schema check reads only the older name, so that a change of spelling
// restarts no Pod. This code is pure.
#pragma once

#include <vector>

#include "operator/types/schema.h"

namespace kube {

// Rewrites `spec`, which has passed the schema check and has its defaults, to the older names.
// Returns a problem for each pair of names whose values disagree.
std::vector<Problem> unify_spellings(Json& spec);

}  // namespace kube
