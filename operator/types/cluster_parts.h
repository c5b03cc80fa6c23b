// These are parts of the schema of Cluster. Only this folder uses them.
#pragma once

#include "operator/types/schema.h"

namespace kube {

Json listeners_schema();
Json security_schema();
Json network_policy_schema();

}  // namespace kube
