#include "cli/text/record_reader.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/base/text.h"
#include "common/cli/table.h"

namespace cli {

std::expected<std::optional<Outgoing>, std::string> RecordReader::add(std::string_view line) {
  record_line_ = next_line();
  if (++lines_ <= options_.skip_lines) return std::nullopt;
  if (options_.csv) return add_csv(line);
  if (record_line_ < options_.first_line) return std::nullopt;
  // A schema for the keys alone leaves the values plain text, which may be blank.
  const LineFormat& format = options_.format;
  const bool needs_json = format.json || format.is_value_json || !format.key_field.empty();
  if (needs_json && line.find_first_not_of(" \t\r") == std::string_view::npos) return std::nullopt;
  auto record = parse_line(line, options_.format);
  if (!record) return std::unexpected(std::move(record.error()));
  return std::optional(std::move(*record));
}

std::expected<std::optional<Outgoing>, std::string> RecordReader::add_csv(std::string_view line) {
  const bool had_header = !csv_.names().empty();
  const auto has_row = csv_.add(line);
  if (had_header && record_line_ < options_.first_line) return std::nullopt;
  if (!has_row) return std::unexpected(has_row.error());
  const std::string& key = options_.format.key_field;
  if (std::vector names = had_header ? std::vector<std::string>() : csv_.names();
      !names.empty() && !key.empty()) {
    auto column = std::ranges::find(names, key);
    // The key may be named with the spaces that the header has around it.
    if (column == names.end() && !base::trim(key).empty())
      column = std::ranges::find(names, base::trim(key));
    if (column == names.end()) {
      std::erase(names, "");
      return std::unexpected(fmt::format("the header has no column \"{}\"; its columns are {}{}",
                                         key, quoted_names(names),
                                         names.size() == 1 ? kTitleAdvice : ""));
    }
    key_column_ = static_cast<std::size_t>(column - names.begin());
  }
  if (!*has_row) return std::nullopt;
  Outgoing record = options_.format.defaults;
  if (key_column_) record.key = csv_.cell(*key_column_);
  if (options_.format.empty_is_null && record.key == "") record.key.reset();
  record.value = csv_.object();
  return std::optional(std::move(record));
}

std::expected<void, std::string> RecordReader::finish() const {
  if (csv_.is_within_quotes())
    return std::unexpected("a quote that opens in this row is never closed");
  return {};
}

}  // namespace cli
