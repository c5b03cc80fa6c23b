// Turns the lines of an input into records: text, JSON Lines or CSV. This code is pure.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "cli/text/csv.h"
#include "cli/text/line_format.h"

namespace cli {

class RecordReader {
 public:
  struct Options {
    LineFormat format;
    bool csv = false;
    bool is_csv_raw = false;
    std::uint64_t skip_lines = 0;  // These lines are ignored, and none of them is a header.
    // Records that begin before this line are not returned, nor are their errors.
    std::uint64_t first_line = 1;
  };
  explicit RecordReader(Options options)
      : options_(std::move(options)), csv_(options_.is_csv_raw) {}

  // Whether the format can have invalid lines.
  bool is_structured() const {
    return options_.csv || options_.format.json || !options_.format.key_field.empty() ||
           options_.format.is_key_json || options_.format.is_value_json;
  }

  // Takes the next line. Returns nothing if it ends no record, as with a blank line of structured
  // input.
  std::expected<std::optional<Outgoing>, std::string> add(std::string_view line);
  // Whether the last record suggests that the header of CSV is a title.
  bool suspects_title() const { return csv_.suspects_title(); }
  // Whether the last line was skipped as an empty row of CSV, although it may have a value.
  bool skipped_delimiters() const {
    return csv_.skipped_delimiters() && record_line_ >= options_.first_line;
  }
  // Checks that the input did not end within a record.
  std::expected<void, std::string> finish() const;
  // Returns the line, counted from 1, at which the last record or error begins.
  std::uint64_t line() const { return record_line_; }
  // Returns the line at which the next record begins.
  std::uint64_t next_line() const { return csv_.is_within_quotes() ? record_line_ : lines_ + 1; }

 private:
  std::expected<std::optional<Outgoing>, std::string> add_csv(std::string_view line);

  Options options_;
  CsvReader csv_;
  std::optional<std::size_t> key_column_;
  std::uint64_t lines_ = 0;
  std::uint64_t record_line_ = 0;
};

}  // namespace cli
