#include "common/config/load/properties.h"

#include <charconv>

#include "common/base/text.h"
#include "common/config/load/text_file.h"

namespace config {
namespace {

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

bool is_continued(std::string_view line) {
  return (line.size() - (line.find_last_not_of('\\') + 1)) % 2 == 1;
}

}  // namespace

std::expected<std::vector<Property>, std::string> read_properties(std::string_view text) {
  if (text.contains('\0')) return std::unexpected("the file is not UTF-8; was it saved as UTF-16?");
  std::vector<Property> all;
  std::string section;
  const std::string normalized = with_line_feeds(std::string(text));
  const auto lines = base::split(normalized, '\n');
  for (std::size_t i = 0; i < lines.size(); ++i) {
    const std::string_view line = base::trim(lines[i]);
    if (line.empty() || line.starts_with('#') || line.starts_with('!')) continue;
    if (line.starts_with('[') && line.ends_with(']')) {
      section = base::trim(line.substr(1, line.size() - 2));
      all.push_back({.section = section, .line = i + 1});
      continue;
    }
    const std::size_t mark = line.find_first_of("=:");
    if (mark == std::string_view::npos || mark == 0)
      return std::unexpected("line " + std::to_string(i + 1) + " is not key=value");
    const std::string key(base::trim(line.substr(0, mark)));
    all.push_back({.section = section,
                   .key = key,
                   .value = std::string(base::trim(line.substr(mark + 1))),
                   .line = i + 1});
    if (key == "sasl.password" || key == "sasl.username") continue;  // librdkafka has no escapes
    std::string& value = all.back().value;
    while (is_continued(value) && ++i < lines.size())
      value.replace(value.size() - 1, 1, base::trim(lines[i]));
    value = without_escapes(value);
  }
  return all;
}

}  // namespace config
