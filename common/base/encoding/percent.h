// Percent-encoding, as URLs use it. Pure.
#pragma once

#include <string>
#include <string_view>

namespace base {

// Escapes every byte except ASCII letters, digits and `kept`. The default suits a segment of a
// path, a value in a query, and S3's signatures.
std::string percent_encode(std::string_view text, std::string_view kept = "-._~");

struct PercentDecoded {
  std::string text;
  bool is_valid = true;  // It is false if a percent sign begins no escape. That sign is kept.
};
// In a query or a form, a plus sign stands for a space.
PercentDecoded percent_decode(std::string_view text, bool is_query);

}  // namespace base
