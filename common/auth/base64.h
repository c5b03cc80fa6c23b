// Base64, as SCRAM has it, and its form for URLs, as tokens have it.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace auth {

std::string to_base64(std::string_view bytes);
// Either form, padded or not.
std::optional<std::string> from_base64(std::string_view text);

}  // namespace auth
