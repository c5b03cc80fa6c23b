// moldau-broker.
#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdlib>
#include <expected>
#include <string>
#include <string_view>
#include <thread>

#include "broker/shell/broker_process.h"
#include "common/host/node_main.h"

namespace {

std::expected<void, std::string> check_config(const config::BrokerConfig& config) {
  if (!config.node_id) return std::unexpected("node.id: this setting is required for a broker");
  if (config.controller_quorum_voters.empty()) {
    return std::unexpected(
        "controller.quorum.voters: this setting is required; list the controllers as "
        "id@host:port");
  }
  return {};
}

// A Pod's network goes when its process exits, and a client that connects afterwards gets no answer
// at all. The operator asks for a delay, during which the closed ports refuse connections and
// kube-proxy stops sending any. See docs/decisions/0027-node-services.md.
void delay_exit() {
  constexpr unsigned kMostMs = 60'000;
  const char* given = std::getenv("BROKER_EXIT_DELAY_MS");
  const std::string_view text = given == nullptr ? "" : given;
  unsigned delay_ms = 0;
  std::from_chars(text.data(), text.data() + text.size(), delay_ms);
  std::this_thread::sleep_for(std::chrono::milliseconds(std::min(delay_ms, kMostMs)));
}

int run(const config::BrokerConfig& config, base::Diag& diag, host::SystemClock& clock) {
  const int status = broker::shell::run_broker(config, diag, clock);
  if (status == 0) delay_exit();
  return status;
}

}  // namespace

int main(int argc, char** argv) {
  return host::node_main({.name = "moldau-broker",
                          .about = "A broker of a Moldau cluster",
                          .check = check_config,
                          .run = run},
                         argc, argv);
}
