#include "common/text/json_error.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <optional>

#include "common/text/encode.h"

namespace text {
namespace {

// A handler of the parser's events that keeps only the position of the error.
struct ErrorFinder : nlohmann::json_sax<nlohmann::json> {
  bool null() override { return true; }
  bool boolean(bool) override { return true; }
  bool number_integer(number_integer_t) override { return true; }
  bool number_unsigned(number_unsigned_t) override { return true; }
  bool number_float(number_float_t, const string_t&) override { return true; }
  bool string(string_t&) override { return true; }
  bool binary(binary_t&) override { return true; }
  bool start_object(std::size_t) override { return true; }
  bool key(string_t&) override { return true; }
  bool end_object() override { return true; }
  bool start_array(std::size_t) override { return true; }
  bool end_array() override { return true; }
  bool parse_error(std::size_t position, const std::string&,
                   const nlohmann::json::exception&) override {
    column = position;
    return false;
  }

  std::optional<std::size_t> column;  // Columns count from 1.
};

}  // namespace

std::string why_no_json_object(std::string_view line) {
  constexpr std::string_view kBlanks = " \t\r\n";
  if (!is_utf8(line)) return std::string(kNotUtf8);
  if (const std::size_t start = line.find_first_not_of(kBlanks);
      start != std::string_view::npos && line[start] == '[') {
    return "the line starts a JSON array, but each line must be one object; convert the file with "
           "`jq -c '.[]'`";
  }
  ErrorFinder finder;
  nlohmann::json::sax_parse(line, &finder);
  if (!finder.column)
    return line.contains('\0') ? "the line contains a NUL byte"
                               : "the line is JSON, but not an object";
  const std::size_t column = *finder.column;
  if (column == 0 || column > line.size()) {
    return "the line ends before the object does; put each object on one line with `jq -c .`";
  }
  const std::string_view rest = line.substr(column - 1);
  std::string_view before = line.substr(0, column - 1);
  before = before.substr(0, before.find_last_not_of(kBlanks) + 1);
  if (rest.starts_with("NaN") || rest.starts_with("Infinity")) {
    return fmt::format(
        "column {} has NaN or Infinity, which JSON does not allow; write null or a string", column);
  }
  if (rest.starts_with("//") || rest.starts_with("/*") || rest.starts_with('#')) {
    return fmt::format("column {} starts a comment, which JSON does not allow", column);
  }
  if (before.ends_with(',') && (rest.starts_with('}') || rest.starts_with(']'))) {
    return fmt::format("column {} has a trailing comma, which JSON does not allow", before.size());
  }
  if (rest.starts_with(',') && nlohmann::json::accept(before)) {
    return "a comma follows the object, but JSON Lines has no commas between objects";
  }
  if (rest.starts_with('\''))
    return fmt::format("column {} has a single quote, but JSON needs double quotes", column);
  return fmt::format("the line is not valid JSON at column {}", column);
}

}  // namespace text
