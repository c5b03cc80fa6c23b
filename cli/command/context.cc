#include "cli/command/context.h"

#include <fmt/format.h>
#include <fnmatch.h>
#include <poll.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <iostream>

#include "cli/client/admin.h"
#include "cli/client/status_line.h"
#include "cli/command/output.h"
#include "cli/command/security/profile.h"
#include "cli/text/aliases.h"
#include "cli/text/shared.h"
#include "common/base/text.h"
#include "common/cli/table.h"

namespace cli {
namespace {

constexpr const char* kDefaultBrokers = "127.0.0.1:9092";
constexpr const char* kCommonGroup = "Common options";

std::string environment(const char* name, const char* otherwise) {
  const char* value = std::getenv(name);
  return value && *value ? value : otherwise;
}

bool flag_in(const Properties& profile, const std::string& key) {
  const auto found = profile.find(key);
  const std::string value = found == profile.end() ? "" : base::to_lower(found->second);
  if (!value.empty() && value != "true" && value != "false")
    throw usage_failure(fmt::format("{} is {}, which is neither true nor false", key, value));
  return value == "true";
}

}  // namespace

Context::Context()
    : stdout_is_terminal_(isatty(STDOUT_FILENO) != 0),
      stderr_is_terminal_(isatty(STDERR_FILENO) != 0) {
  bool wanted = environment("NO_COLOR", "").empty() && environment("TERM", "") != "dumb";
  color_ = wanted && stdout_is_terminal_;
  error_color_ = wanted && stderr_is_terminal_;
}

Context::~Context() = default;

void Context::add_connection_options(CLI::App& command) {
  command
      .add_option("-b,--brokers", brokers_,
                  fmt::format("Bootstrap servers, separated by commas (default: the profile's, "
                              "MOLDAU_BROKERS, or {})",
                              kDefaultBrokers))
      ->check([](const std::string& given) { return given.empty() ? "the address is empty" : ""; })
      ->type_name("HOST:PORT,...")
      ->group(kCommonGroup);
  command
      .add_option("--profile,--command-config", profile_,
                  "The name of a profile, or a client properties file (default: MOLDAU_PROFILE)")
      ->type_name("NAME|FILE")
      ->group(kCommonGroup);
  command.add_option("-X", "Override a setting of the profile; can be repeated")
      ->each([this](const std::string& set) { sets_.push_back(set); })
      ->type_name("KEY=VALUE")
      ->expected(1)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll)
      ->group(kCommonGroup);
  command
      .add_option("--timeout", timeout_,
                  "Time limit for each operation, including retries (default 30s)")
      ->type_name("TIME")
      ->group(kCommonGroup);
}

void Context::add_json_option(CLI::App& command) {
  command.add_flag("--json", json_, "Print the result as JSON")->group(kCommonGroup);
}

Cluster& Context::cluster() {
  if (cluster_) return *cluster_;
  if (!brokers_.empty()) connection_words_ += " -b " + shell_word(brokers_);
  if (!profile_.empty()) connection_words_ += " --profile " + shell_word(profile_);
  for (const std::string& each : sets_) connection_words_ += " -X " + shell_word(each);
  Properties profile =
      load_profile(profile_.empty() ? environment("MOLDAU_PROFILE", "") : profile_, sets_);
  // The profile comes before the environment: its password is for its brokers.
  if (brokers_.empty()) brokers_ = profile["bootstrap.servers"];
  if (brokers_.empty()) brokers_ = environment("MOLDAU_BROKERS", kDefaultBrokers);
  if (controllers_.empty()) controllers_ = profile["moldau.controllers"];
  if (controllers_.empty()) controllers_ = environment("MOLDAU_CONTROLLERS", "");
  auto addresses = parse_addresses(brokers_);
  if (!addresses) {
    throw usage_failure(fmt::format("--brokers {}: {}", brokers_, addresses.error()),
                        "write it as host:port,host:port");
  }
  auto timeout = parse_duration(timeout_);
  if (!timeout || timeout->count() == 0 || *timeout > std::chrono::hours(24)) {
    throw usage_failure(fmt::format("--timeout {} is not a duration between 1ms and 1d", timeout_),
                        "write it as 500ms, 10s or 5m");
  }
  Security security = security_of(profile, stderr_is_terminal_);
  settings_ = profile;
  if (!profile["client.id"].empty()) security.client_id = profile["client.id"];
  if (client_id_) security.client_id = *client_id_;
  const std::string rack = profile.contains("client.rack") ? profile["client.rack"]
                                                           : environment("MOLDAU_CLIENT_RACK", "");
  cluster_ = std::make_unique<Cluster>(
      Cluster::Options{.bootstrap = std::move(*addresses),
                       .timeout = *timeout,
                       .security = std::move(security),
                       .rack = std::string(base::trim(rack)),
                       .partitions_by_rack = flag_in(profile, "partitioner.rack.aware")});
  return *cluster_;
}

void Context::add_controllers_option(CLI::App& command) {
  command
      .add_option("--controllers", controllers_,
                  "Controllers to contact when no broker answers (default: MOLDAU_CONTROLLERS)")
      ->type_name("HOST:PORT,...")
      ->group(kCommonGroup);
}

Admin& Context::admin() {
  if (admin_) return *admin_;
  Cluster& brokers = cluster();  // reads the profile
  std::vector<Address> controllers;
  if (!controllers_.empty()) {
    auto addresses = parse_addresses(controllers_);
    if (!addresses) {
      throw usage_failure(fmt::format("--controllers {}: {}", controllers_, addresses.error()),
                          "write it as host:port,host:port");
    }
    controllers = std::move(*addresses);
  }
  admin_ = std::make_unique<Admin>(brokers, std::move(controllers));
  return *admin_;
}

void Context::print(std::string_view text) {
  if (!stdout_is_terminal_) return print_unescaped(text);
  print_unescaped(color_ ? escape_except_bold(text) : escape_for_terminal(text));
}

void Context::print_json(const Json& json) {
  print(json.dump(2, ' ', false, Json::error_handler_t::replace));
  print("\n");
}

void Context::flush() { flush_output(); }

void Context::require_reader() const {
  pollfd entry{.fd = STDOUT_FILENO, .events = 0, .revents = 0};
  if (poll(&entry, 1, 0) <= 0 || (entry.revents & POLLERR) == 0) return;
  std::raise(SIGPIPE);
  throw Failure(fmt::format("cannot write to the standard output: {}", std::strerror(EPIPE)));
}

void Context::remark(std::string_view text) {
  std::fflush(stdout);
  end_status();
  fmt::print(stderr, "{}\n", escape_for_terminal(text));
}

base::WallMs Context::now() {
  return std::chrono::duration_cast<std::chrono::milliseconds>(
             std::chrono::system_clock::now().time_since_epoch())
      .count();
}

void Context::confirm(bool yes, std::string_view question, std::string_view refusal) const {
  if (yes) return;
  if (!isatty(STDIN_FILENO) || !stderr_is_terminal_) {
    throw usage_failure(std::string(refusal),
                        "there is no terminal to ask on; add --yes to confirm");
  }
  fmt::print(stderr, "{} [y/N] ", escape_for_terminal(question));
  std::string answer;
  std::getline(std::cin, answer);
  if (answer != "y" && answer != "Y" && answer != "yes")
    throw Failure("the command was cancelled, and nothing was changed");
}

std::string joined(const std::vector<std::string>& parts, std::string_view separator) {
  return fmt::format("{}", fmt::join(parts, separator));
}

std::string joined(const std::vector<std::int32_t>& numbers, std::string_view separator) {
  return fmt::format("{}", fmt::join(numbers, separator));
}

bool matches_any(const std::vector<std::string>& patterns, const std::string& name) {
  return patterns.empty() || std::ranges::any_of(patterns, [&](const std::string& each) {
           return fnmatch(each.c_str(), name.c_str(), 0) == 0;
         });
}

std::string counted(std::int64_t count, std::string_view noun) {
  return fmt::format("{} {}{}", human_count(count), noun, count == 1 ? "" : "s");
}

}  // namespace cli
