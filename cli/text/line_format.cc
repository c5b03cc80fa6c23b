#include "cli/text/line_format.h"

#include <fmt/format.h>

#include "cli/text/json_members.h"
#include "cli/text/shared.h"
#include "common/cli/table.h"
#include "common/text/record_json.h"

namespace cli {

std::expected<Outgoing, std::string> parse_line(std::string_view line, const LineFormat& format) {
  if (format.json) {
    return text::parse_record_json(
        line, format.defaults,
        {.raw_timestamps = format.raw_timestamps,
         .is_key_json = format.is_key_json,
         .is_value_json = format.is_value_json,
         .unknown_field_advice = "; to send each line as the value, omit --format and take the key "
                                 "with --key-field"});
  }
  Outgoing record = format.defaults;
  if (!format.key_field.empty()) {
    const auto members = json_members(line);
    if (!members) return std::unexpected(why_no_json_object(line));
    const auto key = member_at(*members, format.key_field);
    if (!key) {
      std::vector<std::string> names;
      for (const auto& each : *members) names.push_back(each.first);
      return std::unexpected(fmt::format("the object has no field \"{}\"; its fields are {}",
                                         format.key_field, quoted_names(names)));
    }
    record.key = *key;
  }
  std::size_t split =
      format.key_delimiter.empty() ? std::string_view::npos : line.find(format.key_delimiter);
  if (split != std::string_view::npos) {
    record.key = std::string(line.substr(0, split));
    line.remove_prefix(split + format.key_delimiter.size());
  }
  record.value = std::string(line);
  if (format.empty_is_null) {
    if (record.key && record.key->empty()) record.key.reset();
    if (record.value->empty()) record.value.reset();
  }
  return record;
}

}  // namespace cli
