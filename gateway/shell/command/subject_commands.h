// The commands of `moldau schema`, whose options cli/command/records/schema.cc declares. The
// functions throw cli::Failure.
#pragma once

#include <string>
#include <vector>

#include "gateway/shell/command/registry_client.h"

namespace gateway::command {

struct Outcome {
  std::string output;
  std::string remark;  // It is for the standard error.
  cli::Exit exit = cli::Exit::kOk;
};

// `options` has the name under "command", and each option under its name on the command line.
Outcome run_subject_command(RegistryClient& registry, const Properties& options);

std::vector<std::string> subject_names(RegistryClient& registry);

}  // namespace gateway::command
