// Files of key=value, as Java and librdkafka have them, with [sections]. Pure.
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

namespace config {

struct Property {
  std::string section;
  std::string key;  // empty: the section begins here
  std::string value;
  std::size_t line = 0;
};

// The error names a line, never what is in it.
std::expected<std::vector<Property>, std::string> read_properties(std::string_view text);

}  // namespace config
