#include "common/base/encoding/percent.h"

#include <charconv>

#include "common/base/text.h"

namespace base {

std::string percent_encode(std::string_view text, std::string_view kept) {
  constexpr std::string_view kDigits = "0123456789ABCDEF";
  std::string encoded;
  for (const char c : text) {
    const char letter = lower_case_letter(c);
    if ((letter >= 'a' && letter <= 'z') || (c >= '0' && c <= '9') || kept.contains(c)) {
      encoded += c;
    } else {
      const auto byte = static_cast<unsigned char>(c);
      encoded += {'%', kDigits[byte >> 4U], kDigits[byte & 15U]};
    }
  }
  return encoded;
}

PercentDecoded percent_decode(std::string_view text, bool is_query) {
  PercentDecoded decoded;
  decoded.text.reserve(text.size());
  for (std::size_t at = 0; at < text.size(); ++at) {
    unsigned char byte = 0;
    const char* digits = text.data() + at + 1;
    if (text[at] == '%' && at + 2 < text.size() &&
        std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2) {
      decoded.text += static_cast<char>(byte);
      at += 2;
    } else {
      if (text[at] == '%') decoded.is_valid = false;
      decoded.text += is_query && text[at] == '+' ? ' ' : text[at];
    }
  }
  return decoded;
}

}  // namespace base
