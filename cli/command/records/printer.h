// Prints consumed records in the form that was asked for, and counts them.
#pragma once

#include "cli/command/context.h"
#include "cli/text/csv.h"
#include "cli/text/message_format.h"

namespace cli {

struct PrintOptions {
  std::int64_t count = -1;
  std::string format = "text";
  std::vector<std::string> columns;
  bool keys = false;
  bool headers = false;
};

class Printer {
 public:
  // Throws a usage Failure.
  Printer(const PrintOptions& options, Context& context);

  // Returns false if this was the last record that was asked for.
  bool show(const Message& message);
  bool enough() const { return left_ == 0; }

 private:
  Context& context_;
  std::optional<MessageFormat> text_;  // Without this and csv_, records are printed as JSON.
  std::optional<CsvWriter> csv_;
  std::int64_t left_;  // A negative count means no limit.
  std::string line_;
};

}  // namespace cli
