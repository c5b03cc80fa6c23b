// The listener at which a broker connects to another broker. Pure.
//
// Releases before feature version 6 ignore security.inter.broker.protocol=PLAINTEXT, and accept
// brokers only on the listener that they choose by default. Where that is another one than the
// settings name, a broker accepts brokers on both (ListenerSecurity::is_between_brokers), and
// connects to the default one until that feature version is finalized and the named one
// would authorize it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "common/config/broker_config.h"
#include "common/config/security_config.h"
#include "common/meta/access.h"
#include "common/meta/image.h"

namespace meta {

inline constexpr std::int16_t kNamedListenerLevel = 6;

// Returns null if all releases choose the same listener.
inline const config::ListenerSecurity* default_peer_listener(const config::BrokerConfig& config) {
  for (const config::ListenerSecurity& each : config.security->listeners) {
    if (each.is_between_brokers && each.name != config.inter_broker_listener_name) return &each;
  }
  return nullptr;
}

// Without node certificates, brokers are User:ANONYMOUS on a plaintext listener.
inline bool may_replicate_in_plaintext(const config::SecurityConfig& security, const Image& image) {
  const std::string principal = "User:" + std::string(auth::kAnonymous);
  if (security.node_tls >= config::NodeTls::kUse || !security.has_authorizer ||
      std::ranges::count(security.super_users, principal) > 0)
    return true;
  std::vector<auth::Acl> acls;
  for (const auto& each : image.access()->acls) {
    if (each.key.resource == auth::Resource::kCluster) acls.push_back(each.key);
  }
  const auto [rule, has_rules] =
      auth::explain(acls, {principal, "", auth::Resource::kCluster, std::string(auth::kClusterName),
                           auth::Operation::kClusterAction});
  return rule != nullptr ? rule->permission == auth::Permission::kAllow
                         : !has_rules && security.open_without_rules;
}

inline const std::string& peer_listener(const config::BrokerConfig& config, const Image& image) {
  const config::ListenerSecurity* other = default_peer_listener(config);
  const bool moves = other == nullptr || (image.level() >= kNamedListenerLevel &&
                                          may_replicate_in_plaintext(*config.security, image));
  return moves ? config.inter_broker_listener_name : other->name;
}

// Returns true if a connection to this address is plaintext although the default listener uses TLS.
inline bool is_plaintext_peer(const config::BrokerConfig& config, const Image& image,
                              const std::string& host, std::uint16_t port) {
  if (default_peer_listener(config) == nullptr ||
      config.security->node_tls >= config::NodeTls::kUse)
    return false;
  for (const auto& [id, broker] : image.brokers()) {
    const Listener* named = broker->listener(config.inter_broker_listener_name);
    if (named != nullptr && named->host == host && named->port == port) return true;
  }
  return false;
}

}  // namespace meta
