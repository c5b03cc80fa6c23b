#include "common/base/base64.h"

#include <array>
#include <cstdint>
#include <initializer_list>

#include "common/base/text.h"

namespace base {
namespace {

constexpr std::string_view kStandardDigits =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
constexpr std::string_view kUrlDigits =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

// Maps each character to its value as a digit, or to kNoDigit.
using DigitValues = std::array<std::uint8_t, 256>;
constexpr std::uint8_t kNoDigit = 64;

constexpr DigitValues digit_values(std::initializer_list<std::string_view> alphabets) {
  DigitValues values{};
  values.fill(kNoDigit);
  for (const std::string_view digits : alphabets) {
    for (std::size_t i = 0; i < digits.size(); ++i)
      values[static_cast<unsigned char>(digits[i])] = static_cast<std::uint8_t>(i);
  }
  return values;
}

constexpr DigitValues kStandardValues = digit_values({kStandardDigits});
constexpr DigitValues kUrlValues = digit_values({kUrlDigits});
constexpr DigitValues kAnyValues = digit_values({kStandardDigits, kUrlDigits});

std::string encode_digits(std::string_view bytes, std::string_view digits) {
  std::string text;
  text.reserve((bytes.size() + 2) / 3 * 4);
  std::uint32_t bits = 0;
  unsigned bit_count = 0;
  for (const char byte : bytes) {
    bits = bits << 8U | static_cast<unsigned char>(byte);
    for (bit_count += 8; bit_count >= 6; bit_count -= 6)
      text += digits[bits >> (bit_count - 6) & 63U];
  }
  if (bit_count > 0) text += digits[bits << (6 - bit_count) & 63U];
  return text;
}

enum class UnusedBits : std::uint8_t { kIgnore, kRequireZero };

// `text` has no padding.
std::optional<std::string> decode_digits(std::string_view text, const DigitValues& values,
                                         UnusedBits unused) {
  if (text.size() % 4 == 1) return std::nullopt;
  std::string bytes;
  bytes.reserve(text.size() * 3 / 4);
  std::uint32_t bits = 0;
  unsigned bit_count = 0;
  for (const char digit : text) {
    const std::uint8_t value = values[static_cast<unsigned char>(digit)];
    if (value == kNoDigit) return std::nullopt;
    bits = bits << 6U | value;
    bit_count += 6;
    if (bit_count >= 8) {
      bit_count -= 8;
      bytes += static_cast<char>(bits >> bit_count & 0xffU);
    }
  }
  if (unused == UnusedBits::kRequireZero && bits % (1U << bit_count) != 0) return std::nullopt;
  return bytes;
}

}  // namespace

std::string to_base64(std::string_view bytes) {
  std::string text = encode_digits(bytes, kStandardDigits);
  text.resize((text.size() + 3) / 4 * 4, '=');
  return text;
}

std::optional<std::string> from_base64(std::string_view text) {
  const std::string_view digits = trim_end(text, "=");
  if (text.size() % 4 != 0 || text.size() - digits.size() > 2) return std::nullopt;
  return decode_digits(digits, kStandardValues, UnusedBits::kIgnore);
}

std::string to_base64_url(std::string_view bytes) { return encode_digits(bytes, kUrlDigits); }

std::optional<std::string> from_base64_url(std::string_view text) {
  return decode_digits(text, kUrlValues, UnusedBits::kIgnore);
}

std::optional<std::string> from_any_base64(std::string_view text) {
  return decode_digits(trim_end(text, "="), kAnyValues, UnusedBits::kRequireZero);
}

}  // namespace base
