// Files of key=value, as Java's and librdkafka's clients have them, with [sections]. Pure.
#pragma once

#include <expected>
#include <map>
#include <string>
#include <string_view>

namespace cli {

using Properties = std::map<std::string, std::string, std::less<>>;
using Sections = std::map<std::string, Properties, std::less<>>;  // "": before the first

// The error names a line, never what is in it.
std::expected<Sections, std::string> parse_properties(std::string_view text);
// A value as Java reads it back.
std::string as_property(std::string_view value);

}  // namespace cli
