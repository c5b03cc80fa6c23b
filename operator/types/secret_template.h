// Defines and checks the labels and annotations that a spec asks for on a generated Secret. This
// code is pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "operator/types/schema.h"

namespace kube {

// `secret` names the Secret in the description.
Json secret_template_schema(std::string_view secret);

// Adds the keys that Kubernetes would refuse, and those that belong to the operator. `value` has
// passed the schema.
void check_secret_template(const Json& value, const std::string& path, std::vector<Problem>& out);

}  // namespace kube
