// Holds a node's security settings: its listeners, its authorizer, and TLS between nodes. They are
// read only at startup, so nobody can disable security through the API. See
// docs/operations/security.md.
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
    std::int64_t session_ms = 0;  // With 0, a session never expires.
    bool needs_tls = false;
  };
  std::string name;
  bool is_between_brokers = false;
  std::optional<Protocol> protocol;  // is absent if only nodes may connect
  std::optional<Protocol> former;    // is accepted too, and its use is counted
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

// The modes are in the order in which security is enabled.
enum class NodeTls : std::uint8_t { kOff, kAccept, kUse, kRequire };

struct SecurityConfig {
  std::vector<ListenerSecurity> listeners;  // is parallel to BrokerConfig::listeners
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

  // Returns true if there is no authorizer, and neither nodes nor listeners use TLS or SASL.
  bool is_open() const;
  static std::expected<SecurityConfig, Error> from(const BrokerConfig& config);
};

// Parses max.connections.per.ip.overrides into limits by canonical address. Returns nothing if it
// is malformed.
std::optional<std::map<std::string, std::int32_t>> parse_ip_limits(std::string_view text);

}  // namespace config
