// Validates UTF-8. Surrogates, overlong forms and code points above U+10FFFF are invalid. Pure.
#pragma once

#include <cstddef>
#include <string_view>

namespace base {

bool is_utf8(std::string_view bytes);

// Returns the length of the valid UTF-8 sequence at the start of `text`, or 0 if there is none.
// `text` must not be empty.
std::size_t utf8_sequence(std::string_view text);

}  // namespace base
