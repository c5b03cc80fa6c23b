// Text from clients may be any bytes. Logs and metrics must be UTF-8 nevertheless.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/encoding/utf8.h"

namespace host {

using base::utf8_sequence;

// Returns the code of the control character (C0, DEL or C1) at the start of `text`, which must not
// be empty. Some terminals take U+009B for the start of an escape sequence.
inline std::optional<unsigned char> control_at(std::string_view text) {
  const auto lead = static_cast<unsigned char>(text[0]);
  if (lead < 0x20 || lead == 0x7f) return lead;
  if (lead != 0xc2 || text.size() < 2) return std::nullopt;
  const auto next = static_cast<unsigned char>(text[1]);
  return next >= 0x80 && next < 0xa0 ? std::optional(next) : std::nullopt;
}

// Returns `text` with U+FFFD in place of each byte that is not part of a valid sequence.
inline std::string as_valid_utf8(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    const std::size_t size = utf8_sequence(text);
    out += size == 0 ? std::string_view("\ufffd") : text.substr(0, size);
    text.remove_prefix(size == 0 ? 1 : size);
  }
  return out;
}

}  // namespace host
