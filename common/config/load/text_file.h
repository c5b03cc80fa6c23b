// Decodes text files in the encodings that editors save. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "common/base/encoding/utf8.h"

namespace config {

using base::is_utf8;
void append_utf8(char32_t point, std::string& to);

// Removes a byte order mark, and converts UTF-16 that has one to UTF-8. Other input is unchanged.
class TextDecoder {
 public:
  // An incomplete character is held back until more bytes arrive or `is_last` is true.
  void add(std::string_view bytes, bool is_last, std::string& to);

 private:
  enum class Form : unsigned char { kUnknown, kBytes, kLittleEnd, kBigEnd };
  Form form_ = Form::kUnknown;
  std::string held_;
};
std::string decoded_text(std::string_view bytes);

// Turns each CR that no LF follows into an LF. YAML and Java's properties count such a CR as a line
// end, but yaml-cpp does not: a comment would swallow the lines behind it.
std::string with_line_feeds(std::string text);

}  // namespace config
