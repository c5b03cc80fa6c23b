// Parts of the schema of Cluster. Internal to this folder.
#pragma once

#include "operator/types/schema.h"

namespace kube {

Json listeners_schema();
Json security_schema();
Json network_policy_schema();

}  // namespace kube
