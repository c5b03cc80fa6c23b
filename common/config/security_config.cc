#include "common/config/security_config.h"

#include <algorithm>
#include <charconv>
#include <set>

#include "common/auth/acl.h"
#include "common/auth/split.h"
#include "common/config/broker_config.h"
#include "common/config/store.h"

namespace config {
namespace {

using auth::Mechanism;

std::unexpected<Error> insecure(const std::string& key, const std::string& why) {
  return std::unexpected(
      Error{ErrorKind::kInvalidValue, key, "Invalid configuration " + key + ": " + why});
}

std::string in_small_letters(std::string_view text) {
  std::string small(text);
  for (char& c : small) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return small;
}

// The values of one listener: its mechanism's, its own, the node's.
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
    const auto given = own(in_small_letters(name(mechanism)) + "." + std::string(key));
    return given ? given : value(key);
  }
};

std::expected<void, Error> read_tls(const Scope& scope, ListenerSecurity& to) {
  TlsSettings& tls = to.tls;
  fill(tls, Resource::kBroker, [&](const Def& def) { return scope.value(def.name); });
  // A listener's own store wins, whichever way the node has its one.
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
    return insecure("ssl.keystore.location",
                    "listener " + to.name + " has TLS and needs a certificate");
  }
  return {};
}

std::expected<void, Error> read_tokens(const Scope& scope, ListenerSecurity& to) {
  const auto value = [&](std::string_view key) {
    return scope.value(Mechanism::kOauthBearer, key);
  };
  fill(to.token_rules, Resource::kBroker, [&](const Def& def) { return value(def.name); });
  fill(to.key_set, Resource::kBroker, [&](const Def& def) { return value(def.name); });
  const std::string needed = "listener " + to.name + " has OAUTHBEARER and needs it";
  if (to.key_set.url.empty())
    return insecure("sasl.oauthbearer.jwks.endpoint.url",
                    needed + ": unsigned tokens are never taken");
  if (to.token_rules.issuer.empty() &&
      value("sasl.oauthbearer.allow.unverified.issuer") != "true") {
    return insecure("sasl.oauthbearer.expected.issuer", needed);
  }
  if (to.token_rules.audiences.empty() &&
      value("sasl.oauthbearer.allow.unverified.audience") != "true") {
    return insecure("sasl.oauthbearer.expected.audience", needed);
  }
  if (!to.key_set.token_file.empty() && !to.key_set.url.starts_with("https:")) {
    return insecure("moldau.jwks.token.file", "a token is sent over https only");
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
    to.offers.push_back(
        {mechanism,
         number<std::int64_t>(scope.value(mechanism, "connections.max.reauth.ms").value_or("0")),
         !is_chosen && !auth::is_scram(mechanism)});
  }
  const auto jaas = scope.value(Mechanism::kPlain, "sasl.jaas.config");
  to.plain_users = auth::parse_jaas(jaas.value_or("")).value_or(auth::JaasOptions());
  if (std::ranges::count(names, "OAUTHBEARER") == 0) return {};
  return read_tokens(scope, to);
}

// Brokers never log in to each other: they have certificates, or nothing.
std::expected<void, Error> fit_to_nodes(const BrokerConfig& config, NodeTls nodes,
                                        ListenerSecurity& to) {
  const Protocol own = to.protocol.value_or(Protocol());
  const bool cannot_dial = nodes == NodeTls::kOff
                               ? own.sasl || to.former
                               : nodes == NodeTls::kAccept && to.former.value_or(own).sasl;
  if (cannot_dial && !config.controller_quorum_voters.empty()) {
    return insecure("moldau.node.tls.location", "brokers reach each other by listener " + to.name +
                                                    ", and need to use node certificates for that");
  }
  if (nodes != NodeTls::kOff && own.is_open()) {
    to.protocol.reset();
    if (nodes != NodeTls::kRequire) to.former = own;
  }
  return {};
}

std::expected<ListenerSecurity, Error> read_listener(const BrokerConfig& config,
                                                     const Listener& listener, NodeTls nodes) {
  const Scope scope{{.given = &config.given},
                    "listener.name." + in_small_letters(listener.name) + "."};
  ListenerSecurity to{.name = listener.name,
                      .is_between_brokers = listener.name == config.inter_broker_listener_name,
                      .protocol = Protocol::named(listener.protocol)};
  const auto former = scope.value("moldau.former.protocol");
  if (former && *former != listener.protocol) to.former = Protocol::named(*former);
  std::expected<void, Error> good;
  if (to.is_between_brokers) good = fit_to_nodes(config, nodes, to);
  if (good && to.has(&Protocol::tls)) good = read_tls(scope, to);
  if (good && to.has(&Protocol::sasl)) good = read_sasl(scope, to);
  if (!good) return std::unexpected(good.error());
  return to;
}

// A mistyped name would leave a listener without what was meant for it.
std::expected<void, Error> check_scopes(const BrokerConfig& config) {
  if (!config.given.contains("listeners")) return {};  // a controller, with the brokers' settings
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
        scopes.insert(in_small_letters(each.name) + (has_mechanism ? mechanism : ""));
      }
    }
    if (!scopes.contains(prefixed->scope)) {
      return insecure(
          key, std::string(prefixed->scope) + " is not one of the listeners, in small letters");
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
  for (const std::string_view each : auth::split(super_users, ';'))
    to.super_users.emplace_back(auth::trimmed(each));
  if (!to.node_tls_folder.empty()) {
    const auto mode = layers.value("moldau.node.tls.mode");
    to.node_tls = mode == "accept" ? NodeTls::kAccept
                  : mode == "use"  ? NodeTls::kUse
                                   : NodeTls::kRequire;
  } else if (config.given.contains("moldau.node.tls.mode")) {
    return insecure("moldau.node.tls.mode", "it needs moldau.node.tls.location");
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
