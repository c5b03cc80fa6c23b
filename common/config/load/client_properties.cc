#include "common/config/load/client_properties.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "common/auth/jaas.h"
#include "common/base/suggest.h"
#include "common/base/text.h"
#include "common/config/client_tls.h"
#include "common/config/def.h"

namespace config {
namespace {

std::unexpected<ClientPropertyError> bad_client_property(std::string what, std::string hint = {}) {
  return std::unexpected(ClientPropertyError{std::move(what), std::move(hint)});
}

// The files of Java clients have these keys. They are for brokers, or tune what has no counterpart
// here, so nothing is less secure without them.
bool client_key_has_no_effect(std::string_view key) {
  constexpr std::string_view kStarts[] = {"sasl.enabled.mechanisms",
                                          "sasl.kerberos.",
                                          "sasl.login.connect.timeout.ms",
                                          "sasl.login.read.timeout.ms",
                                          "sasl.login.refresh.",
                                          "sasl.login.retry.",
                                          "sasl.mechanism.controller.protocol",
                                          "sasl.mechanism.inter.broker.protocol",
                                          "ssl.client.auth",
                                          "ssl.keymanager.algorithm",
                                          "ssl.principal.mapping.rules",
                                          "ssl.provider",
                                          "ssl.secure.random.implementation",
                                          "ssl.trustmanager.algorithm"};
  return std::ranges::any_of(kStarts, [&](std::string_view each) {
    return each.ends_with('.') ? key.starts_with(each) : key == each;
  });
}

std::string client_value(const ClientProperties& all, std::string_view key,
                         const std::string& otherwise = "") {
  const auto at = all.find(key);
  return at == all.end() ? otherwise : at->second;
}

std::expected<void, ClientPropertyError> read_client_sasl(const ClientProperties& all,
                                                          ClientSecurity& to) {
  to.token_file = client_value(all, "sasl.token.file");
  const std::string mechanism =
      client_value(all, "sasl.mechanism", to.token_file.empty() ? "SCRAM-SHA-512" : "OAUTHBEARER");
  to.mechanism = auth::mechanism_named(base::to_upper(mechanism));
  if (!to.mechanism)
    return bad_client_property("sasl.mechanism " + mechanism + " is not known",
                               "use SCRAM-SHA-512, SCRAM-SHA-256, PLAIN or OAUTHBEARER");
  if (to.mechanism == auth::Mechanism::kOauthBearer) {
    if (to.token_file.empty()) return bad_client_property("OAUTHBEARER needs sasl.token.file");
    return {};
  }
  const auto user = client_sasl_value(all, "username");
  if (!user) return std::unexpected(user.error());
  if (user->empty()) return bad_client_property(mechanism + " needs sasl.username");
  to.user = *user;
  to.password = client_sasl_value(all, "password").value_or("");
  if (all.contains("sasl.password.file"))
    to.password_file = client_value(all, "sasl.password.file");
  return {};
}

}  // namespace

std::expected<ClientSecurity, ClientPropertyError> client_security(const ClientProperties& all) {
  ClientSecurity security;
  const std::string protocol = client_protocol(all);
  if (protocol != "PLAINTEXT" && protocol != "SSL" && protocol != "SASL_PLAINTEXT" &&
      protocol != "SASL_SSL") {
    return bad_client_property("security.protocol " + protocol + " is not known",
                               "use PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL");
  }
  if (protocol.ends_with("SSL")) {
    TlsSettings tls{.protocols = split_list(client_value(all, "ssl.enabled.protocols")),
                    .cipher_suites = split_list(client_value(all, "ssl.cipher.suites"))};
    for (const auto& [key, member] : kClientTlsKeys)
      tls.*member = client_value(all, key, tls.*member);
    if (tls.endpoint_identification == "none") tls.endpoint_identification.clear();
    security.tls = std::move(tls);
  }
  if (!protocol.starts_with("SASL")) return security;
  if (const auto read = read_client_sasl(all, security); !read)
    return std::unexpected(read.error());
  return security;
}

std::expected<void, ClientPropertyError> check_client_key(const std::string& key, bool is_in_file) {
  std::vector<std::string> known{
      "bootstrap.servers",   "moldau.controllers", "moldau.node.tls.location",
      "security.protocol",   "sasl.mechanism",     "sasl.mechanisms",
      "sasl.username",       "sasl.password",      "sasl.password.file",
      "sasl.token.file",     "sasl.jaas.config",   "ssl.keystore.type",
      "ssl.truststore.type", "ssl.protocol",       "ssl.enabled.protocols",
      "ssl.cipher.suites",   "schema.registry.url"};
  for (const auto& each : kClientTlsKeys) known.emplace_back(each.first);
  if (std::ranges::count(known, key) > 0 || client_key_has_no_effect(key)) return {};
  const auto near = base::nearest(key, known);
  if (!near && is_in_file && !key.starts_with("ssl.") && !key.starts_with("sasl.")) return {};
  return bad_client_property("unknown key " + key.substr(0, key.find(' ')),
                             near ? "did you mean " + *near + "?" : "");
}

void put_client_property(ClientProperties& to, const std::string& key, const std::string& value) {
  for (const auto& [name, member] : kClientTlsKeys) {
    if (name != key) continue;
    for (const auto& other : kClientTlsKeys) {
      if (other.second == member) to.erase(std::string(other.first));
    }
  }
  to[key == "sasl.mechanisms" ? "sasl.mechanism" : key] = value;
}

bool is_client_path_key(std::string_view key) {
  return key.ends_with(".location") || key.ends_with(".file");
}

std::string client_protocol(const ClientProperties& all) {
  const auto has = [&](std::string_view start) {
    return std::ranges::any_of(all,
                               [&](const auto& each) { return each.first.starts_with(start); });
  };
  return base::to_upper(client_value(all, "security.protocol",
                                     has("sasl.")  ? "SASL_SSL"
                                     : has("ssl.") ? "SSL"
                                                   : "PLAINTEXT"));
}

std::expected<std::string, ClientPropertyError> client_sasl_value(const ClientProperties& all,
                                                                  const std::string& part) {
  const auto jaas = auth::parse_jaas(client_value(all, "sasl.jaas.config", "Module required;"));
  if (!jaas)
    return bad_client_property("sasl.jaas.config cannot be parsed",
                               R"(its form is: Module required username="..." password="...";)");
  return client_value(all, "sasl." + part, client_value(*jaas, part));
}

}  // namespace config
