// Text as editors save it. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace config {

// Whether the bytes are well-formed UTF-8 (no surrogates, no overlong forms).
bool is_utf8(std::string_view bytes);
void append_utf8(char32_t point, std::string& to);

// Takes a byte order mark off, and turns UTF-16 that has one into UTF-8. All else passes as it is.
class TextDecoder {
 public:
  // What is no whole letter yet is held back, until `is_last`.
  void add(std::string_view bytes, bool is_last, std::string& to);

 private:
  enum class Form : unsigned char { kUnknown, kBytes, kLittleEnd, kBigEnd };
  Form form_ = Form::kUnknown;
  std::string held_;
};
std::string decoded_text(std::string_view bytes);

}  // namespace config
