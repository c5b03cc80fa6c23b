// Parses the options of a sasl.jaas.config value: `Module required name="value" ...;`.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace auth {

using JaasOptions = std::map<std::string, std::string, std::less<>>;

// Returns nothing if the text has another form.
std::optional<JaasOptions> parse_jaas(std::string_view text);

}  // namespace auth
