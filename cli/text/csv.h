// Converts rows of CSV to records whose values are JSON objects, and back. The first row has the
// names. This code is pure.
#pragma once

#include <expected>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/text/message.h"

namespace cli {

// A spreadsheet has at most this many columns.
inline constexpr std::size_t kCsvColumnsMax = 16'384;

// Skips empty rows, and columns that have neither a name nor values.
class CsvReader {
 public:
  // Takes a line. Returns true if it ends a row of data, which stays until the next call. The
  // header says whether commas, semicolons or tabs separate the cells. After an error in a row of
  // data, reading can go on with the next line.
  std::expected<bool, std::string> add(std::string_view line);
  bool is_within_quotes() const { return is_quoted_; }

  // The names are empty until the header has been read. An empty name is a column that is skipped.
  const std::vector<std::string>& names() const { return names_; }
  const std::string& cell(std::size_t column) const { return cells_[column]; }
  // Returns the row as a JSON object with every cell as a string.
  std::string object() const;

 private:
  std::expected<void, std::string> split(std::string_view line);
  std::expected<void, std::string> take_header();
  std::expected<void, std::string> check_row(std::string_view line) const;

  char delimiter_ = 0;
  bool is_quoted_ = false;
  bool is_padded_ = false;  // The header has a space after every delimiter.
  bool is_first_row_ = true;
  std::size_t row_bytes_ = 0;
  std::size_t named_end_ = 0;  // This is one past the last column with a name.
  std::vector<std::string> names_;
  std::vector<std::string> cells_;
};

// This advice is added to an error if the header may be a title.
inline constexpr std::string_view kTitleAdvice =
    "; if a title precedes the header, add --skip-lines N";

class CsvWriter {
 public:
  // `columns` names members of the values, or @key, @value, @topic, @partition, @offset and
  // @timestamp. Without any, the members of the first record are used.
  explicit CsvWriter(std::vector<std::string> columns) : columns_(std::move(columns)) {}

  // Returns a warning, once, when a record does not fit the columns.
  std::optional<std::string> append(const Message& message, std::string& out);

 private:
  std::vector<std::string> columns_;
  const bool are_chosen_ = !columns_.empty();
  bool has_header_ = false;
  bool has_warned_ = false;
};

}  // namespace cli
