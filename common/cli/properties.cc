#include "common/cli/properties.h"

#include <fmt/format.h>

#include <charconv>

#include "common/config/load/properties.h"
#include "common/config/load/text_file.h"

namespace cli {

std::expected<Sections, std::string> parse_properties(std::string_view text) {
  const auto all = config::read_properties(config::decoded_text(text));
  if (!all) return std::unexpected(all.error());
  Sections sections{{"", {}}};
  for (const config::Property& each : *all) {
    Properties& section = sections[each.section];
    if (!each.key.empty()) section[each.key] = each.value;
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
