#include "common/host/node_main.h"

#include <CLI/CLI.hpp>
#include <cstdio>
#include <vector>

#include "common/base/version.h"
#include "common/config/memory_defaults.h"
#include "common/host/console_diag.h"
#include "common/host/crash_report.h"
#include "common/host/descriptor_limit.h"
#include "common/host/load_config.h"
#include "common/host/node_exit.h"
#include "common/host/reactor/signals.h"
#include "common/host/resources.h"

namespace host {
namespace {

struct Flags {
  std::string file;
  std::vector<std::string> sets;
  std::string level = "info";
  std::string format;
};

int run(const NodeProgram& program, const Flags& flags) {
  const auto refuse = [&](const std::string& why) {
    std::fprintf(stderr, "%s: %s\n", program.name, why.c_str());
    return kExitBadConfig;
  };
  auto given = load_config(flags.file, flags.sets, program.role);
  if (!given) return refuse(given.error());
  if (program.role == config::Program::kBroker)
    config::add_memory_defaults(*given, usable_resources().memory_bytes);
  const auto config = config::BrokerConfig::from(std::move(*given));
  if (!config) return refuse(config.error().message);
  if (const auto checked = program.check(*config); !checked) return refuse(checked.error());
  report_crashes(program.name);
  raise_descriptor_limit();
  block_signals();
  SystemClock clock;
  ConsoleDiag::Options options;
  options.level = *ConsoleDiag::parse_level(flags.level);
  if (flags.format == "text") options.format = ConsoleDiag::Format::kText;
  if (flags.format == "json") options.format = ConsoleDiag::Format::kJson;
  ConsoleDiag diag(clock, options);
  return program.run(*config, diag, clock);
}

}  // namespace

int node_main(const NodeProgram& program, int argc, char** argv) {
  CLI::App app(program.about, program.name);
  app.set_version_flag("--version", base::version_line(program.name));
  Flags flags;
  app.add_option("--config", flags.file,
                 "The configuration file, in YAML or server.properties format")
      ->type_name("FILE");
  app.add_option("--set", flags.sets, "Set a config key; can be repeated")
      ->type_name("NAME=VALUE")
      ->expected(1)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
  app.add_option("--log-level", flags.level, "The minimum log level (default: info)")
      ->check(CLI::IsMember({"debug", "info", "warn", "error"}));
  app.add_option("--log-format", flags.format,
                 "The log format (default: text on a terminal, otherwise json)")
      ->check(CLI::IsMember({"text", "json"}));
  CLI11_PARSE(app, argc, argv);
  return run(program, flags);
}

}  // namespace host
