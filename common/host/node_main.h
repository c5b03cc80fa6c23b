// Implements main() for moldau-broker and moldau-controller. It combines the flags, the file and
// the environment, and runs the node.
#pragma once

#include <expected>
#include <string>

#include "common/base/diag.h"
#include "common/config/broker_config.h"
#include "common/config/load/yaml_config.h"
#include "common/host/system_clock.h"

namespace host {

struct NodeProgram {
  const char* name;
  const char* about;
  // Checks what this role requires of a configuration that is otherwise valid.
  std::expected<void, std::string> (*check)(const config::BrokerConfig& config);
  // Runs until SIGINT or SIGTERM, and returns the exit status. When it is called, signals are
  // blocked and no other thread exists.
  int (*run)(const config::BrokerConfig& config, base::Diag& diag, SystemClock& clock);
  config::Program role = config::Program::kBroker;
};

int node_main(const NodeProgram& program, int argc, char** argv);

}  // namespace host
