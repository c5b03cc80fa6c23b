// Declares what the subcommands of `moldau link` share.
#pragma once

#include <CLI/App.hpp>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/client/deadline.h"
#include "cli/command/context.h"

namespace cli {

// These add list, status and verify, and promote, failover and resync.
void add_link_status_commands(CLI::App& link, Context& context);
void add_link_mirror_commands(CLI::App& link, Context& context);

void add_link_name(CLI::App& command, std::string& name);
// The option can be repeated, and each value can have several patterns.
CLI::Option* add_pattern_option(CLI::App& command, const std::string& name,
                                std::optional<std::vector<std::string>>& patterns,
                                const std::string& about);
// Returns the patterns of a --topics that selects among a link's topics. An empty one is refused,
// so that an unset shell variable does not select them all.
std::vector<std::string> selected_patterns(const std::optional<std::vector<std::string>>& given);

// Prints what the user must know before a question. With --json, it goes to stderr.
void print_preface(Context& context, const std::string& text);

// Paces a loop that waits for the cluster, and shows on stderr what the loop waits for.
class LinkWaiter {
 public:
  // `max_wait` is the option's text, or empty for no limit.
  LinkWaiter(Context& context, const std::string& max_wait);
  ~LinkWaiter() { clear(); }
  LinkWaiter(const LinkWaiter&) = delete;
  LinkWaiter& operator=(const LinkWaiter&) = delete;

  void restart() { began_ = Deadline::Clock::now(); }
  std::int64_t waited_ms() const;
  // Shows the reason and pauses. Returns false instead if the limit has passed.
  bool pause(const std::string& reason);
  // Shows the line in place on a terminal. Elsewhere it shows one line in ten seconds.
  void show(const std::string& line);
  // Removes the line from a terminal, so that other output can follow.
  void clear();

 private:
  Context& context_;
  std::optional<std::chrono::milliseconds> limit_;
  Deadline::Clock::time_point began_ = Deadline::Clock::now();
  std::int64_t next_line_ms_ = 5000;
  bool is_on_line_ = false;
};

}  // namespace cli
