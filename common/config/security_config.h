// How a node is locked: its listeners, its authorizer, and TLS between nodes. All of it is read at
// start, so nobody can open a cluster through its API. docs/security.md.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "common/auth/jaas.h"
#include "common/auth/name_rules.h"
#include "common/auth/scram.h"
#include "common/auth/token.h"
#include "common/config/def.h"
#include "common/config/tls_settings.h"

namespace config {

struct BrokerConfig;

struct Protocol {
  bool tls = false;
  bool sasl = false;
  static Protocol named(std::string_view name) {
    return {name.ends_with("SSL"), name.starts_with("SASL")};
  }
  bool is_open() const { return !tls && !sasl; }
};

struct KeySetSettings {
  std::string url;
  std::int64_t refresh_ms = 0;
  std::string ca_file;
  std::string token_file;
};

struct ListenerSecurity {
  struct Offer {
    auth::Mechanism mechanism;
    std::int64_t session_ms = 0;  // 0: a login lasts
    bool needs_tls = false;
  };
  std::string name;
  bool is_between_brokers = false;
  std::optional<Protocol> protocol;  // nothing: it is for nodes alone
  std::optional<Protocol> former;    // taken too, and counted
  TlsSettings tls;
  auth::NameRules name_rules;
  std::vector<Offer> offers;
  auth::JaasOptions plain_users;
  auth::TokenRules token_rules;
  KeySetSettings key_set;

  bool has(bool Protocol::* what) const {
    return (protocol && *protocol.*what) || (former && *former.*what);
  }
};

// In the order in which a cluster is locked.
enum class NodeTls : std::uint8_t { kOff, kAccept, kUse, kRequire };

struct SecurityConfig {
  std::vector<ListenerSecurity> listeners;  // as BrokerConfig::listeners
  bool has_authorizer = false;
  bool open_without_rules = false;
  std::vector<std::string> super_users;
  NodeTls node_tls = NodeTls::kOff;
  std::string node_tls_folder;
  std::string first_user;
  std::string first_password_file;
  std::string metrics_token_file;
  std::int32_t login_bytes_max = 0;
  std::int32_t login_timeout_ms = 0;
  std::int32_t logins_pending_max = 0;
  std::int32_t failed_login_delay_ms = 0;
  std::int32_t quota_samples = 0;
  std::int32_t quota_sample_seconds = 0;
  std::int32_t mutation_samples = 0;
  std::int32_t mutation_sample_seconds = 0;

  // Nothing on any Kafka listener is locked.
  bool is_open() const;
  static std::expected<SecurityConfig, Error> from(const BrokerConfig& config);
};

// Of max.connections.per.ip.overrides, by canonical address. Nothing when it is malformed.
std::optional<std::map<std::string, std::int32_t>> parse_ip_limits(std::string_view text);

}  // namespace config
