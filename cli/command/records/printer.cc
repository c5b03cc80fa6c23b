#include "cli/command/printer.h"

#include <fmt/format.h>

#include <algorithm>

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
    throw usage_failure("--format " + format + ": unknown",
                        "it is text, json, csv, or a format such as '%k %v'");
  auto parsed = MessageFormat::parse(format);
  if (parsed) return std::move(*parsed);
  throw usage_failure(fmt::format("--format: {}", parsed.error()),
                      "json, or for example '%t %p %o %k %v'; the letters are in --help");
}

}  // namespace

Printer::Printer(const PrintOptions& options, Context& context)
    : context_(context), left_(options.count) {
  if (options.format == "csv" && !context.json()) {
    csv_.emplace(options.columns);
  } else if (!options.columns.empty()) {
    throw usage_failure("--columns is for --format csv");
  } else if (!context.json() && options.format != "json") {
    text_ = text_format_of(options);
  }
}

bool Printer::show(const Message& message) {
  line_.clear();
  if (text_) {
    text_->append(message, line_);
  } else if (!csv_) {
    append_json_line(message, line_);
  } else if (const std::string warning = csv_->append(message, line_); !warning.empty()) {
    context_.remark("warning: " + escape_control(warning));
  }
  context_.print(line_);
  if (left_ > 0) --left_;
  return left_ != 0;
}

}  // namespace cli
