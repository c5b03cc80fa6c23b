// The options of a value of sasl.jaas.config: `Module required name="value" ...;`.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace auth {

using JaasOptions = std::map<std::string, std::string, std::less<>>;

// Nothing when it has another form.
std::optional<JaasOptions> parse_jaas(std::string_view text);

}  // namespace auth
