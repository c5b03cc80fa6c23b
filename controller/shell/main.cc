// moldau-controller.
#include "common/host/node_main.h"
#include "controller/shell/controller_process.h"

namespace {

std::string lack_of(const config::BrokerConfig& config) {
  if (!config.node_id) return "node.id: a controller of a cluster needs one";
  if (*config.node_id < 1) return "node.id: a controller's is at least 1";
  if (config.controller_quorum_voters.empty()) {
    return "controller.quorum.voters: name the controllers, as id@host:port";
  }
  if (config.log_dirs.size() != 1) {
    return "log.dirs: a controller has one directory for its data";
  }
  return "";
}

}  // namespace

int main(int argc, char** argv) {
  return host::node_main({.name = "moldau-controller",
                          .about = "A controller of a Moldau cluster",
                          .check = lack_of,
                          .run = controller::shell::run_controller,
                          .role = config::Program::kController},
                         argc, argv);
}
