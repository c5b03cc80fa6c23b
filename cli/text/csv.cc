#include "cli/text/csv.h"

#include <fmt/format.h>

#include <algorithm>
#include <nlohmann/json.hpp>

#include "cli/text/encode.h"
#include "cli/text/json_members.h"
#include "cli/text/when.h"

namespace cli {
namespace {

constexpr std::size_t kCellBytesMax = 64 << 20;

char delimiter_of(std::string_view header) {
  std::string outside;
  bool is_quoted = false;
  for (const char c : header) {
    is_quoted = is_quoted != (c == '"');
    if (!is_quoted) outside += c;
  }
  return std::ranges::max({',', ';', '\t'}, {},
                          [&](char c) { return std::ranges::count(outside, c); });
}

void append_row(const std::vector<std::string>& cells, std::string& out) {
  for (const std::string& cell : cells) {
    const bool needs_quotes = cell.find_first_of(",;\t\"\r\n") != std::string::npos ||
                              (cell.empty() && cells.size() == 1);
    if (needs_quotes) out += '"';
    for (const char c : cell) out.append(c == '"' ? 2 : 1, c);
    if (needs_quotes) out += '"';
    out += &cell == &cells.back() ? '\n' : ',';
  }
}

}  // namespace

void CsvReader::split(std::string_view line) {
  if (is_quoted_) {
    cells_.back() += '\n';
  } else {
    cells_.assign(1, "");
  }
  for (std::size_t at = 0; at < line.size(); ++at) {
    if (is_quoted_ && line.substr(at).starts_with("\"\"")) {
      cells_.back() += line[at++];
    } else if (line[at] == '"' && (is_quoted_ || cells_.back().empty())) {
      is_quoted_ = !is_quoted_;
    } else if (line[at] == delimiter_ && !is_quoted_) {
      cells_.emplace_back();
    } else {
      cells_.back() += line[at];
    }
  }
}

std::expected<std::string, std::string> CsvReader::add(std::string_view line) {
  if (line.empty() && !is_quoted_) return "";
  if (!is_utf8(line))
    return std::unexpected("not UTF-8; if it is from Windows: iconv -f windows-1252 -t utf-8");
  if (delimiter_ == 0) {
    const bool says_it = line.starts_with("sep=") && line.size() == 5;  // as Excel has it
    delimiter_ = says_it ? line.back() : delimiter_of(line);
    if (says_it) return "";
  }
  split(line);
  if (cells_.back().size() > kCellBytesMax) return std::unexpected("a quote is not closed");
  if (is_quoted_) return "";
  if (names_.empty()) {
    names_ = cells_;
    if (std::set(names_.begin(), names_.end()).size() < names_.size())
      return std::unexpected("the header has a name twice");
    if (line.contains('\r'))
      return std::unexpected(R"(lines end with CR alone; convert them: tr '\r' '\n')");
    return "";
  }
  if (cells_.size() != names_.size())
    return std::unexpected(
        fmt::format("the header has {} cells, this row {}", names_.size(), cells_.size()));
  nlohmann::ordered_json object;
  for (std::size_t i = 0; i < names_.size(); ++i) object[names_[i]] = cells_[i];
  return object.dump();
}

std::string CsvWriter::append(const Message& message, std::string& out) {
  const std::string value(message.value.value_or(""));
  const JsonMembers members = json_members(value).value_or(JsonMembers{{"@value", value}});
  const JsonMembers around{{"@key", std::string(message.key.value_or(""))},
                           {"@value", value},
                           {"@topic", std::string(message.topic)},
                           {"@partition", std::to_string(message.partition)},
                           {"@offset", std::to_string(message.offset)},
                           {"@timestamp", format_when(message.timestamp)}};
  std::string misfit;
  for (const auto& [name, content] : members) {
    if (are_chosen_ || std::ranges::count(columns_, name) > 0) continue;
    if (has_header_) {
      misfit = "has " + name + ", which the first had not: name all in --columns";
    } else {
      columns_.push_back(name);
    }
  }
  if (!std::exchange(has_header_, true)) append_row(columns_, out);
  std::vector<std::string> cells;
  for (const std::string& name : columns_) {
    const auto* found =
        member_called(member_called(members, name) != nullptr ? members : around, name);
    if (found == nullptr && are_chosen_) misfit = "has no " + name;
    cells.push_back(found == nullptr ? "" : found->value_or(""));
  }
  append_row(cells, out);
  if (misfit.empty() || std::exchange(has_warned_, true)) return "";
  return fmt::format("the record at offset {} of {}-{} {}", message.offset, message.topic,
                     message.partition, misfit);
}

}  // namespace cli
