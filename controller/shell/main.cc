// moldau-controller.
#include <expected>
#include <string>

#include "common/host/node_main.h"
#include "controller/shell/controller_process.h"

namespace {

std::expected<void, std::string> check_config(const config::BrokerConfig& config) {
  if (!config.node_id) return std::unexpected("node.id: this setting is required for a controller");
  if (*config.node_id < 1) return std::unexpected("node.id: a controller's id must be at least 1");
  if (config.controller_quorum_voters.empty()) {
    return std::unexpected(
        "controller.quorum.voters: this setting is required; list the controllers as "
        "id@host:port");
  }
  if (config.log_dirs.size() != 1) {
    return std::unexpected("log.dirs: a controller takes exactly one directory");
  }
  return {};
}

}  // namespace

int main(int argc, char** argv) {
  return host::node_main({.name = "moldau-controller",
                          .about = "A controller of a Moldau cluster",
                          .check = check_config,
                          .run = controller::shell::run_controller,
                          .role = config::Program::kController},
                         argc, argv);
}
