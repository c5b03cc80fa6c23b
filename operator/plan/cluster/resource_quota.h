// A dry run counts a Pod's replacement against the ResourceQuotas in addition to the Pod itself.
// This code decides whether it fits once that Pod is gone. This code is pure.
#pragma once

#include <string_view>

#include "operator/types/json.h"

namespace kube {

// `refusal` is the API server's message. The result is false if it is not about a quota, or `pod`
// is null.
bool fits_quota_without(const Json& pod, std::string_view refusal);

}  // namespace kube
