// Turns any bytes into the value of a metric's label. The function is pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace host {

// Clients choose some values, such as group IDs, and each series repeats them.
inline constexpr std::size_t kLabelValueBytesMax = 512;

// Returns valid UTF-8 without control characters other than the line feed. A result that would
// exceed the limit is cut, and ends with `...` and 32 hexadecimal digits of the value's SHA-256.
// So does a value that could be taken for such a result. Apply the function only once.
std::string label_value(std::string_view value);

}  // namespace host
