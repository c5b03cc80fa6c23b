#include "cli/command/records/printer.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>

#include "cli/command/output.h"
#include "cli/text/table.h"

namespace cli {
namespace {

MessageFormat text_format_of(const PrintOptions& options) {
  std::string format = options.format;
  if (format == "text") {
    format = options.keys ? "%k\\t%v" : "%v";
    if (options.headers) format = "%h\\t" + format;
  }
  if (format.size() > 2 &&
      std::ranges::all_of(format, [](unsigned char c) { return std::isalnum(c) != 0; }))
    throw usage_failure("--format " + format + " is not a known format",
                        "use text, json, csv, or a format string such as '%k %v'");
  auto parsed = MessageFormat::parse(format);
  if (parsed) return std::move(*parsed);
  throw usage_failure(fmt::format("--format: {}", parsed.error()),
                      "`moldau consume --help` lists the fields; an example is '%t %p %o %k %v'");
}

}  // namespace

Printer::Printer(const PrintOptions& options, Context& context)
    : context_(context), left_(options.count) {
  if (options.format == "csv" && !context.json()) {
    csv_.emplace(options.columns);
  } else if (!options.columns.empty()) {
    throw usage_failure("--columns needs --format csv");
  } else if (!context.json() && options.format != "json") {
    text_ = text_format_of(options);
  }
}

bool Printer::show(const Message& message) {
  line_.clear();
  if (text_) {
    text_->append(message, line_, context_.stdout_is_terminal());
  } else if (!csv_) {
    append_json_line(message, line_);
  } else if (const auto warning = csv_->append(message, line_)) {
    context_.remark("warning: " + escape_control(*warning));
  }
  if (!text_ && context_.stdout_is_terminal()) line_ = escape_for_terminal(line_);
  print_unescaped(line_);  // A format string may have escape sequences of its own.
  if (left_ > 0) --left_;
  return left_ != 0;
}

}  // namespace cli
