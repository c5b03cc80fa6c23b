#include "broker/shell/security/keyring.h"

#include "common/config/http_tls.h"
#include "common/host/secret_file.h"

namespace broker::shell {

std::expected<void, std::string> Keyring::load(const config::BrokerConfig& config,
                                               host::Metrics& metrics) {
  const config::SecurityConfig& security = *config.security;
  if (!security.metrics_token_file.empty()) {
    const auto token = host::read_secret(security.metrics_token_file);
    if (!token) return std::unexpected("moldau.metrics.token.file: " + token.error());
  }
  host::TlsWatch::Added node = nullptr;
  if (security.node_tls != config::NodeTls::kOff)
    node = certificates_.add_node(security.node_tls_folder, base::NodeRole::kBroker,
                                  config.node_id.value_or(1));
  if (!node) return std::unexpected(node.error());
  if (security.node_tls >= config::NodeTls::kUse) {
    to_brokers = *node;
    to_controllers = *node;
  }
  for (const config::ListenerSecurity& each : security.listeners) {
    offers.push_back({.nodes = each.is_between_brokers ? *node : nullptr});
    const bool connects_to_peers = each.is_between_brokers && to_brokers == nullptr &&
                                   !config.controller_quorum_voters.empty();
    if (const auto good = load(each, connects_to_peers); !good)
      return std::unexpected("listener " + each.name + ": " + good.error());
  }
  if (const auto http = certificates_.add_http(config::http_tls(config.given)); !http)
    return std::unexpected(http.error());
  certificates_.start(metrics);
  return {};
}

std::expected<void, std::string> Keyring::load(const config::ListenerSecurity& listener,
                                               bool connects_to_peers) {
  using host::TlsContext;
  if (listener.has(&config::Protocol::tls)) {
    const auto server =
        certificates_.add(listener.name, TlsContext::make(listener.tls, TlsContext::Side::kServer));
    if (!server) return std::unexpected(server.error());
    offers.back().clients = *server;
  }
  // As in Kafka, brokers without node certificates are clients of each other's listener.
  if (const auto common_protocol = listener.former ? listener.former : listener.protocol;
      connects_to_peers && common_protocol && common_protocol->tls) {
    const auto client = certificates_.add(
        listener.name + " as client", TlsContext::make(listener.tls, TlsContext::Side::kClient));
    if (!client) return std::unexpected(client.error());
    to_brokers = *client;
  }
  if (listener.key_set.url.empty()) return {};
  token_keys[listener.name] = &key_sets_.emplace_back(listener.key_set, diag_);
  return key_sets_.back().start();
}

std::string Keyring::report() const {
  std::string out = certificates_.report();
  for (const auto& [listener, source] : token_keys) {
    if (source->fetches() == 0) continue;
    const auto keys = source->keys();
    if (!keys || keys->empty()) out += "no_token_keys " + listener + "\n";
  }
  return out;
}

}  // namespace broker::shell
