#include "cli/command/links/link_command.h"

#include <fmt/format.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <cstdio>

#include "cli/client/interrupt.h"
#include "cli/command/links/link_settings.h"
#include "cli/text/shared.h"
#include "common/cli/table.h"

namespace cli {

void add_link_name(CLI::App& command, std::string& name) {
  command.add_option("LINK", name, "The name of the link")
      ->required()
      ->check([](const std::string& given) {
        return given.empty() || !is_utf8(given) ? "the name is empty, or is not UTF-8 text" : "";
      });
}

CLI::Option* add_pattern_option(CLI::App& command, const std::string& name,
                                std::optional<std::vector<std::string>>& patterns,
                                const std::string& about) {
  return command.add_option(name, about)
      ->each([&patterns, name](const std::string& text) {
        if (!is_utf8(text)) throw usage_failure(name + " is not UTF-8 text");
        append_patterns(text, patterns ? *patterns : patterns.emplace());
      })
      ->type_name("PATTERN,...")
      ->expected(1)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
}

std::vector<std::string> selected_patterns(const std::optional<std::vector<std::string>>& given) {
  if (given && given->empty())
    throw usage_failure("--topics has no pattern", "leave it out to select all topics of the link");
  return given.value_or(std::vector<std::string>());
}

void print_preface(Context& context, const std::string& text) {
  if (text.empty()) return;
  if (context.json()) return context.remark(text.substr(0, text.size() - 1));
  context.print(text);
  context.flush();
}

LinkWaiter::LinkWaiter(Context& context, const std::string& max_wait) : context_(context) {
  if (max_wait.empty()) return;
  limit_ = parse_duration(max_wait);
  if (!limit_) {
    throw usage_failure(fmt::format("--max-wait {} is not a duration", max_wait),
                        "write it as 30s, 5m or 2h");
  }
}

std::int64_t LinkWaiter::waited_ms() const {
  return std::chrono::duration_cast<std::chrono::milliseconds>(Deadline::Clock::now() - began_)
      .count();
}

bool LinkWaiter::pause(const std::string& reason) {
  const std::int64_t waited = waited_ms();
  if (limit_ && waited >= limit_->count()) return false;
  show("waiting: " + reason);
  // A description of thousands of partitions is large, so a long wait asks less often.
  pause_for(std::chrono::milliseconds(waited < 10'000 ? 200 : 1000));
  if (interrupted()) throw Interrupted{};
  return true;
}

void LinkWaiter::show(const std::string& line) {
  if (context_.json()) return;
  if (!context_.stderr_is_terminal()) {
    if (waited_ms() < next_line_ms_) return;
    next_line_ms_ = waited_ms() + 10'000;
    return context_.remark(escape_control(line));
  }
  // A line that wraps could not be overwritten.
  winsize size{};
  const bool has_size = ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 1;
  fmt::print(stderr, "\r\x1b[K{:.{}}", escape_control(line), has_size ? size.ws_col - 1 : 79);
  std::fflush(stderr);
  is_on_line_ = true;
}

void LinkWaiter::clear() {
  if (is_on_line_) std::fputs("\r\x1b[K", stderr);
  is_on_line_ = false;
}

}  // namespace cli
