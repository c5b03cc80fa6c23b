// Converts numbers with units, as people type them. Only plain numbers are stored and sent. Pure.
#pragma once

#include <string>
#include <string_view>

namespace config {

// The key's name decides the unit: "7d" for retention.ms becomes "604800000", and "10MB" for
// segment.bytes becomes "10000000". Any other value is returned unchanged.
std::string without_unit(std::string_view key, std::string_view value);

}  // namespace config
