// Decides why a Pod needs a restart. roll.cc decides when it is restarted. This code is pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "operator/plan/cluster/draft.h"

namespace kube {

enum class RestartCause : std::uint8_t {
  kNone,
  kRequest,  // The Pod has the annotation moldau.dev/restart.
  kChange,   // The spec, the owner or the rack has changed.
  kResize,   // A file system grows only when it is mounted again.
};

// Returns the first cause that applies.
RestartCause restart_cause(Draft& draft, const DraftNode& node);
// Returns the text for an event about the Pod.
std::string_view explain(RestartCause cause);

}  // namespace kube
