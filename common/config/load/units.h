// Numbers with units, as people type them. Only plain numbers are stored and sent. Pure.
#pragma once

#include <string>
#include <string_view>

namespace config {

// "7d" of retention.ms is "604800000", "10MB" of segment.bytes "10000000": the key's name says what
// it counts. All else comes back as it is.
std::string without_unit(std::string_view key, std::string_view value);

}  // namespace config
