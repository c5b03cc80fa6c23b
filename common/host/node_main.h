// main() of moldau-broker and moldau-controller: takes flags, file and environment together, and
// runs the node.
#pragma once

#include <string>

#include "common/base/diag.h"
#include "common/config/broker_config.h"
#include "common/config/yaml_config.h"
#include "common/host/system_clock.h"

namespace host {

struct NodeProgram {
  const char* name;
  const char* about;
  // What this node lacks in a configuration that is good in itself; empty: nothing.
  std::string (*check)(const config::BrokerConfig& config);
  // Runs until SIGINT or SIGTERM; the exit code. Signals are blocked, and no thread exists yet.
  int (*run)(const config::BrokerConfig& config, base::Diag& diag, SystemClock& clock);
  config::Program role = config::Program::kBroker;
};

int node_main(const NodeProgram& program, int argc, char** argv);

}  // namespace host
