// Splitting, trimming, joining and changing the case of text. Case applies to ASCII letters only,
// whatever the locale. Results that are views point into the argument. Pure.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace base {

// Empty parts are kept, so there is always one more part than there are separators.
inline std::vector<std::string_view> split(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  while (true) {
    const std::size_t end = text.find(separator);
    parts.push_back(text.substr(0, end));
    if (end == std::string_view::npos) return parts;
    text.remove_prefix(end + 1);
  }
}

inline constexpr std::string_view kWhitespace = " \t\r\n";

inline std::string_view trim_end(std::string_view text, std::string_view blanks = kWhitespace) {
  return text.substr(0, text.find_last_not_of(blanks) + 1);
}

inline std::string_view trim(std::string_view text, std::string_view blanks = kWhitespace) {
  text.remove_prefix(std::min(text.find_first_not_of(blanks), text.size()));
  return trim_end(text, blanks);
}

// `parts` is a range of strings or string views. Empty parts are kept.
template <class Parts>
std::string join(const Parts& parts, std::string_view separator) {
  std::string text;
  std::string_view before;
  for (const auto& part : parts) {
    text.append(before).append(part);
    before = separator;
  }
  return text;
}

constexpr char lower_case_letter(char c) {
  return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
}

inline std::string to_lower(std::string text) {
  for (char& c : text) c = lower_case_letter(c);
  return text;
}

inline std::string to_upper(std::string text) {
  for (char& c : text) {
    if (c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
  }
  return text;
}

inline bool equals_ignoring_case(std::string_view a, std::string_view b) {
  return std::ranges::equal(a, b, {}, lower_case_letter, lower_case_letter);
}

}  // namespace base
