// Parses key=value files as Java and librdkafka write them, with optional [sections]. Pure.
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

namespace config {

struct Property {
  std::string section;
  std::string key;  // is empty for the line that begins a section
  std::string value;
  std::size_t line = 0;
};

// An error names the line, but never quotes it.
std::expected<std::vector<Property>, std::string> read_properties(std::string_view text);

}  // namespace config
