// Base64 (RFC 4648) in its standard form and in its form for URLs. Bytes are held in strings. The
// decoders return nothing for malformed text, which includes any whitespace. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace base {

// The standard form has the digits + and /, and is padded with = to a multiple of four.
std::string to_base64(std::string_view bytes);
std::optional<std::string> from_base64(std::string_view text);

// The form for URLs has the digits - and _, and no padding.
std::string to_base64_url(std::string_view bytes);
std::optional<std::string> from_base64_url(std::string_view text);

// Accepts both forms, with or without padding. Unlike the other decoders, it requires the unused
// bits of the last digit to be zero, so that changing a digit of a signature always changes it.
std::optional<std::string> from_any_base64(std::string_view text);

}  // namespace base
