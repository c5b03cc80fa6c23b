#include "common/host/metrics/label_value.h"

#include "common/auth/crypto.h"
#include "common/host/utf8.h"

namespace host {
namespace {

constexpr std::string_view kCutMark = "...";
constexpr std::size_t kLabelDigestBytes = 16;
constexpr std::size_t kLabelPrefixBytesMax =
    kLabelValueBytesMax - kCutMark.size() - 2 * kLabelDigestBytes;

std::string two_hex_digits(unsigned char byte) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  return {kDigits[byte / 16U], kDigits[byte % 16U]};
}

}  // namespace

std::string label_value(std::string_view value) {
  // No character gets shorter, so the rest cannot be part of the result.
  const std::string valid = as_valid_utf8(value.substr(0, kLabelValueBytesMax + 1));
  std::string out;
  std::size_t prefix_size = 0;
  for (std::string_view rest = valid; !rest.empty(); rest.remove_prefix(utf8_sequence(rest))) {
    // The text format can escape no control character but the line feed. The others would end a
    // line for some parsers, or reach a terminal.
    if (const auto code = control_at(rest); code && *code != '\n') {
      out += "\\u00" + two_hex_digits(*code);
    } else {
      out += rest.substr(0, utf8_sequence(rest));
    }
    if (out.size() <= kLabelPrefixBytesMax) prefix_size = out.size();
  }
  if (out.size() <= kLabelValueBytesMax) return out;
  out.resize(prefix_size);
  out += kCutMark;
  for (const char byte : auth::digest(auth::Hash::kSha256, value).substr(0, kLabelDigestBytes))
    out += two_hex_digits(static_cast<unsigned char>(byte));
  return out;
}

}  // namespace host
