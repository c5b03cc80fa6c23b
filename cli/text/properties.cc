#include "cli/text/properties.h"

#include <fmt/format.h>

#include <charconv>

#include "common/auth/split.h"

namespace cli {
namespace {

void append_utf8(unsigned point, std::string& to) {
  if (point >= 0x800) to += static_cast<char>(0xE0 | point >> 12);
  if (point >= 0x80) to += static_cast<char>((point >= 0x800 ? 0x80 : 0xC0) | (point >> 6 & 0x3F));
  to += static_cast<char>(point >= 0x80 ? 0x80 | (point & 0x3F) : point);
}

std::string without_escapes(std::string_view text) {
  std::string value;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\\' || i + 1 == text.size()) {
      value += text[i];
    } else if (const char sign = text[++i]; sign == 'u' && i + 4 < text.size()) {
      unsigned point = 0;
      std::from_chars(text.data() + i + 1, text.data() + i + 5, point, 16);
      append_utf8(point, value);
      i += 4;
    } else {
      value += sign == 'n' ? '\n' : sign == 't' ? '\t' : sign == 'r' ? '\r' : sign;
    }
  }
  return value;
}

bool goes_on(std::string_view line) {
  return (line.size() - (line.find_last_not_of('\\') + 1)) % 2 == 1;
}

}  // namespace

std::expected<Sections, std::string> parse_properties(std::string_view text) {
  if (text.contains('\0')) return std::unexpected("it is not UTF-8; is it UTF-16?");
  if (text.starts_with("\xEF\xBB\xBF")) text.remove_prefix(3);
  Sections sections;
  Properties* section = &sections[""];
  const auto lines = auth::split(text, text.contains('\n') ? '\n' : '\r');
  for (std::size_t i = 0; i < lines.size(); ++i) {
    const std::string_view line = auth::trimmed(lines[i]);
    if (line.empty() || line.starts_with('#') || line.starts_with('!')) continue;
    if (line.starts_with('[') && line.ends_with(']')) {
      section = &sections[std::string(auth::trimmed(line.substr(1, line.size() - 2)))];
      continue;
    }
    const std::size_t mark = line.find_first_of("=:");
    if (mark == std::string_view::npos)
      return std::unexpected(fmt::format("line {} is not key=value", i + 1));
    const std::string key(auth::trimmed(line.substr(0, mark)));
    std::string& value = (*section)[key] = auth::trimmed(line.substr(mark + 1));
    if (key == "sasl.password" || key == "sasl.username") continue;  // librdkafka has no escapes
    while (goes_on(value) && ++i < lines.size())
      value.replace(value.size() - 1, 1, auth::trimmed(lines[i]));
    value = without_escapes(value);
  }
  return sections;
}

std::string as_property(std::string_view value) {
  std::string text;
  for (std::size_t i = 0; i < value.size(); ++i) {
    unsigned point = static_cast<unsigned char>(value[i]);
    const std::size_t more = point >> 5 == 0b110 ? 1 : point >> 4 == 0b1110 ? 2 : 0;
    if (more == 0 || i + more >= value.size()) {
      text.append(point == '\\' ? 2 : 1, value[i]);
      continue;
    }
    point &= 0x3FU >> more;
    for (const std::size_t last = i + more; i < last;) point = point << 6 | (value[++i] & 0x3F);
    text += fmt::format("\\u{:04x}", point);
  }
  return text;
}

}  // namespace cli
