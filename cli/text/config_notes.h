// Finds topic configs that are valid but are unlikely to do what their author expects. This code is
// pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

namespace cli {

// Returns a warning, or nothing. `replicas` is the topic's replication factor, or 0 if it is not
// known.
std::optional<std::string> topic_config_note(const std::string& name, const std::string& value,
                                             std::size_t replicas);

}  // namespace cli
