// Reads and writes files of key=value, as Java's and librdkafka's clients have them, with
// [sections]. This code is pure.
#pragma once

#include <expected>
#include <map>
#include <string>
#include <string_view>

namespace cli {

using Properties = std::map<std::string, std::string, std::less<>>;
// The section "" has the keys before the first title.
using Sections = std::map<std::string, Properties, std::less<>>;

// The error names a line, but never its content.
std::expected<Sections, std::string> parse_properties(std::string_view text);
// Escapes a value so that Java reads it back unchanged.
std::string as_property(std::string_view value);

}  // namespace cli
