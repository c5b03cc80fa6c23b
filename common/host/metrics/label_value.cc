#include "common/host/metrics/label_value.h"

#include "common/auth/crypto.h"
#include "common/host/utf8.h"

namespace host {
namespace {

constexpr std::string_view kCutMark = "...";
constexpr std::string_view kLabelDigits = "0123456789abcdef";
constexpr std::size_t kLabelCharacterBytesMax = 6;  // An escaped control character is that long.
constexpr std::size_t kLabelDigestBytes = 16;
constexpr std::size_t kLabelPrefixBytesMax =
    kLabelValueBytesMax - kCutMark.size() - 2 * kLabelDigestBytes;

std::string two_hex_digits(unsigned char byte) {
  return {kLabelDigits[byte / 16U], kLabelDigits[byte % 16U]};
}

// A cut leaves less than one character's room unused.
bool looks_cut(std::string_view label) {
  if (label.size() + kLabelCharacterBytesMax <= kLabelValueBytesMax) return false;
  const std::size_t digest_start = label.size() - 2 * kLabelDigestBytes;
  return label.substr(0, digest_start).ends_with(kCutMark) &&
         label.find_first_not_of(kLabelDigits, digest_start) == std::string_view::npos;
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
  if (out.size() <= kLabelValueBytesMax && !looks_cut(out)) return out;
  out.resize(prefix_size);
  out += kCutMark;
  for (const char byte : auth::digest(auth::Hash::kSha256, value).substr(0, kLabelDigestBytes))
    out += two_hex_digits(static_cast<unsigned char>(byte));
  return out;
}

}  // namespace host
