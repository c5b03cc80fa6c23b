// The configuration and the mode that are in effect for a subject. Each comes from the subject, or
// else from its context, the context .__GLOBAL or the default. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "gateway/registry/operations.h"

namespace registry {

struct Level {
  bool is_backward = false;
  bool is_forward = false;
  bool is_transitive = false;
};
// Accepts NONE, BACKWARD, FORWARD, FULL, and the last three with _TRANSITIVE.
std::optional<Level> parse_level(std::string_view name);

// Returns the members that GET /config gives. Each is inherited on its own.
Json config_in_effect(const Registry& registry, std::string_view scope);

std::string mode_in_effect(const State& state, std::string_view scope);
// Fails with kNotPermitted unless the mode is READWRITE or IMPORT.
Try<void> check_writable(const State& state, std::string_view scope);

}  // namespace registry
