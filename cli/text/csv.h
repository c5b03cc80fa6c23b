// Rows of CSV as records whose values are JSON objects, and back. The first row has the names.
// Pure.
#pragma once

#include <expected>
#include <set>

#include "cli/text/message.h"

namespace cli {

class CsvReader {
 public:
  // The object of the row that this line ends, with every cell as a string; empty while there is
  // none. The header says whether commas, semicolons or tabs part the cells.
  std::expected<std::string, std::string> add(std::string_view line);
  bool is_within_quotes() const { return is_quoted_; }

 private:
  void split(std::string_view line);

  char delimiter_ = 0;
  bool is_quoted_ = false;
  std::vector<std::string> names_;
  std::vector<std::string> cells_;
};

class CsvWriter {
 public:
  // Members of the values, and @key, @value, @topic, @partition, @offset, @timestamp. None: those
  // of the first record.
  explicit CsvWriter(std::vector<std::string> columns) : columns_(std::move(columns)) {}

  // Returns a warning, once, when a record does not fit the columns.
  std::string append(const Message& message, std::string& out);

 private:
  std::vector<std::string> columns_;
  const bool are_chosen_ = !columns_.empty();
  bool has_header_ = false;
  bool has_warned_ = false;
};

}  // namespace cli
