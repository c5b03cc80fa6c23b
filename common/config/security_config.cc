#include "common/config/security_config.h"

#include <algorithm>
#include <charconv>
#include <set>

#include "common/auth/acl.h"
#include "common/base/text.h"
#include "common/config/broker_config.h"
#include "common/config/defs/store.h"

namespace config {
namespace {

using auth::Mechanism;

std::unexpected<Error> invalid_setting(const std::string& key, const std::string& why) {
  return std::unexpected(
      Error{ErrorKind::kInvalidValue, key, "Invalid configuration " + key + ": " + why});
}

// Looks up a listener's values: first for the mechanism, then for the listener, then for the node.
struct Scope {
  BrokerLayers layers;
  std::string prefix;

  std::optional<std::string> own(std::string_view key) const {
    return layers.given_value(prefix + std::string(key));
  }
  std::optional<std::string> value(std::string_view key) const {
    return own(key) ? own(key) : layers.value(key);
  }
  std::optional<std::string> value(Mechanism mechanism, std::string_view key) const {
    const auto given = own(base::to_lower(std::string(name(mechanism))) + "." + std::string(key));
    return given ? given : value(key);
  }
};

std::expected<void, Error> read_tls(const Scope& scope, ListenerSecurity& to) {
  TlsSettings& tls = to.tls;
  fill(tls, Resource::kBroker, [&](const Def& def) { return scope.value(def.name); });
  // A listener's own store overrides the node's, whether that is a file or inline PEM.
  if (scope.own("ssl.keystore.location") && !scope.own("ssl.keystore.key"))
    tls.key_pem = tls.chain_pem = "";
  if (!tls.key_pem.empty()) tls.keystore.clear();
  if (scope.own("ssl.truststore.location") && !scope.own("ssl.truststore.certificates"))
    tls.trust_pem.clear();
  if (!tls.trust_pem.empty()) tls.truststore.clear();
  const auto names_users = [](const std::optional<Protocol>& each) {
    return each && each->tls && !each->sasl;
  };
  if (!names_users(to.protocol) && !names_users(to.former)) {
    tls.client_auth = scope.own("ssl.client.auth").value_or("none");  // KIP-684
  }
  to.name_rules = *auth::NameRules::parse(scope.value("ssl.principal.mapping.rules").value_or(""));
  if (tls.keystore.empty() && tls.key_pem.empty()) {
    return invalid_setting("ssl.keystore.location",
                           "listener " + to.name + " uses TLS and needs a certificate");
  }
  return {};
}

std::expected<void, Error> read_tokens(const Scope& scope, ListenerSecurity& to) {
  const auto value = [&](std::string_view key) {
    return scope.value(Mechanism::kOauthBearer, key);
  };
  fill(to.token_rules, Resource::kBroker, [&](const Def& def) { return value(def.name); });
  fill(to.key_set, Resource::kBroker, [&](const Def& def) { return value(def.name); });
  const std::string needed = "listener " + to.name + " uses OAUTHBEARER, which requires this key";
  if (to.key_set.url.empty())
    return invalid_setting("sasl.oauthbearer.jwks.endpoint.url",
                           needed + ": unsigned tokens are never accepted");
  if (to.token_rules.issuer.empty() &&
      value("sasl.oauthbearer.allow.unverified.issuer") != "true") {
    return invalid_setting("sasl.oauthbearer.expected.issuer", needed);
  }
  if (to.token_rules.audiences.empty() &&
      value("sasl.oauthbearer.allow.unverified.audience") != "true") {
    return invalid_setting("sasl.oauthbearer.expected.audience", needed);
  }
  if (!to.token_rules.user_prefix.empty() && !to.token_rules.fallback_claim.empty() &&
      to.token_rules.fallback_prefix.empty()) {
    return invalid_setting("moldau.oauth.fallback.user.prefix",
                           "it is required with moldau.oauth.user.prefix, because a name from the "
                           "fallback claim could otherwise be that of any other user");
  }
  if (!to.key_set.token_file.empty() && !to.key_set.url.starts_with("https:")) {
    return invalid_setting("moldau.jwks.token.file",
                           "the token is sent only to an https:// JWKS endpoint");
  }
  return {};
}

std::expected<void, Error> read_sasl(const Scope& scope, ListenerSecurity& to) {
  auto names = split_list(scope.value("sasl.enabled.mechanisms").value_or(""));
  const bool is_chosen = !names.empty();
  if (!is_chosen) {
    names = {"SCRAM-SHA-512", "SCRAM-SHA-256", "PLAIN"};
    if (scope.value(Mechanism::kOauthBearer, "sasl.oauthbearer.jwks.endpoint.url"))
      names.emplace_back("OAUTHBEARER");
  }
  for (const std::string& each : names) {
    const Mechanism mechanism = auth::mechanism_named(each).value();
    to.offers.push_back({.mechanism = mechanism,
                         .session_ms = number<std::int64_t>(
                             scope.value(mechanism, "connections.max.reauth.ms").value_or("0")),
                         .needs_tls = !is_chosen && !auth::is_scram(mechanism)});
  }
  const auto jaas = scope.value(Mechanism::kPlain, "sasl.jaas.config");
  to.plain_users = auth::parse_jaas(jaas.value_or("")).value_or(auth::JaasOptions());
  if (std::ranges::count(names, "OAUTHBEARER") == 0) return {};
  return read_tokens(scope, to);
}

// Brokers never use SASL with each other. They authenticate with certificates or not at all.
std::expected<void, Error> fit_to_nodes(const BrokerConfig& config, NodeTls nodes,
                                        ListenerSecurity& to) {
  const Protocol own = to.protocol.value_or(Protocol());
  const bool cannot_connect = nodes == NodeTls::kOff
                                  ? own.sasl || to.former
                                  : nodes == NodeTls::kAccept && to.former.value_or(own).sasl;
  if (cannot_connect && !config.controller_quorum_voters.empty()) {
    return invalid_setting("moldau.node.tls.location",
                           "brokers connect to each other through listener " + to.name +
                               ", which requires node certificates");
  }
  if (nodes != NodeTls::kOff && own.is_open()) {
    to.protocol.reset();
    if (nodes != NodeTls::kRequire) to.former = own;
  }
  return {};
}

// Where security.inter.broker.protocol=PLAINTEXT selects the inter-broker listener, brokers of
// earlier releases connect to the default one. See common/meta/peer_listener.h.
bool is_default_of_earlier_releases(const BrokerConfig& config, const std::string& name) {
  if (config.inter_broker_listener_name != "PLAINTEXT" || config.controller_quorum_voters.empty() ||
      BrokerLayers{.given = &config.given}.value("inter.broker.listener.name"))
    return false;
  const auto& advertised = config.advertised_listeners;
  const bool has_internal = std::ranges::count(advertised, "INTERNAL", &Listener::name) > 0;
  return name == (has_internal ? "INTERNAL" : advertised.front().name);
}

std::expected<ListenerSecurity, Error> read_listener(const BrokerConfig& config,
                                                     const Listener& listener, NodeTls nodes) {
  const Scope scope{{.given = &config.given},
                    "listener.name." + base::to_lower(listener.name) + "."};
  ListenerSecurity to{.name = listener.name,
                      .is_between_brokers = listener.name == config.inter_broker_listener_name,
                      .protocol = Protocol::named(listener.protocol)};
  const auto former = scope.value("moldau.former.protocol");
  if (former && *former != listener.protocol) to.former = Protocol::named(*former);
  std::expected<void, Error> good;
  if (to.is_between_brokers) {
    good = fit_to_nodes(config, nodes, to);
  } else if (is_default_of_earlier_releases(config, to.name)) {
    to.is_between_brokers = fit_to_nodes(config, nodes, to).has_value();
  }
  if (good && to.has(&Protocol::tls)) good = read_tls(scope, to);
  if (good && to.has(&Protocol::sasl)) good = read_sasl(scope, to);
  if (!good) return std::unexpected(good.error());
  return to;
}

// A mistyped listener name would silently leave a listener without its settings.
std::expected<void, Error> check_scopes(const BrokerConfig& config) {
  // A controller may share the brokers' settings.
  if (!config.given.contains("listeners")) return {};
  for (const auto& [key, given] : config.given) {
    const auto prefixed = listener_key(key);
    if (!prefixed) continue;
    const std::string_view stem = prefixed->def->name;
    const bool has_mechanism = !stem.starts_with("ssl.") && stem != "sasl.enabled.mechanisms" &&
                               stem != "moldau.former.protocol";
    std::set<std::string, std::less<>> scopes;
    for (const Listener& each : config.listeners) {
      for (const char* mechanism :
           {"", ".plain", ".scram-sha-256", ".scram-sha-512", ".oauthbearer"}) {
        scopes.insert(base::to_lower(each.name) + (has_mechanism ? mechanism : ""));
      }
    }
    if (!scopes.contains(prefixed->scope)) {
      return invalid_setting(
          key, std::string(prefixed->scope) + " is not the lowercase name of a listener");
    }
  }
  return {};
}

}  // namespace

bool SecurityConfig::is_open() const {
  return !has_authorizer && node_tls == NodeTls::kOff &&
         std::ranges::none_of(listeners, [](const ListenerSecurity& each) {
           return each.has(&Protocol::tls) || each.has(&Protocol::sasl);
         });
}

std::expected<SecurityConfig, Error> SecurityConfig::from(const BrokerConfig& config) {
  if (auto good = check_scopes(config); !good) return std::unexpected(good.error());
  const BrokerLayers layers{.given = &config.given};
  SecurityConfig to;
  fill(to, Resource::kBroker, [&](const Def& def) { return layers.value(def.name); });
  to.has_authorizer = layers.value("authorizer.class.name") != "";
  const std::string super_users = layers.value("super.users").value_or("");
  for (const std::string_view each : base::split(super_users, ';'))
    to.super_users.emplace_back(base::trim(each));
  if (!to.first_password_file.empty() && !layers.value("moldau.initial.users").value_or("").empty())
    return invalid_setting("moldau.initial.users",
                           "it cannot be set with moldau.first.user.password.file");
  if (!to.node_tls_folder.empty()) {
    const auto mode = layers.value("moldau.node.tls.mode");
    to.node_tls = mode == "accept" ? NodeTls::kAccept
                  : mode == "use"  ? NodeTls::kUse
                                   : NodeTls::kRequire;
  } else if (config.given.contains("moldau.node.tls.mode")) {
    return invalid_setting("moldau.node.tls.mode", "it requires moldau.node.tls.location");
  }
  for (const Listener& each : config.listeners) {
    auto listener = read_listener(config, each, to.node_tls);
    if (!listener) return std::unexpected(listener.error());
    to.listeners.push_back(*std::move(listener));
  }
  return to;
}

std::optional<std::map<std::string, std::int32_t>> parse_ip_limits(std::string_view text) {
  std::map<std::string, std::int32_t> limits;
  for (std::string each : split_list(text)) {
    std::erase_if(each, [](char c) { return c == '[' || c == ']'; });
    const std::size_t colon = each.rfind(':');
    const auto address = auth::canonical_address(each.substr(0, colon));
    if (!address || colon == std::string::npos) return std::nullopt;
    std::int32_t& limit = limits[*address] = -1;
    const char* end = each.data() + each.size();
    if (std::from_chars(each.data() + colon + 1, end, limit).ptr != end || limit < 0)
      return std::nullopt;
  }
  return limits;
}

}  // namespace config
