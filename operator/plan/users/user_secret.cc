#include "operator/plan/users/user_secret.h"

#include <algorithm>
#include <utility>

#include "common/auth/jaas_file.h"
#include "operator/plan/labels.h"
#include "operator/plan/names.h"

namespace kube {
namespace {

// A User's Secret holds the CA certificate three times, and Kubernetes limits a Secret to 1 MiB.
constexpr std::size_t kTrustBytesMax = 262'144;

// Escapes line breaks and `signs`, as Java reads them in properties files and in JAAS.
std::string backslashed(const std::string& text, std::string_view signs) {
  std::string out;
  for (const char each : text) {
    if (each == '\n' || signs.contains(each)) out += '\\';
    out += each == '\n' ? 'n' : each;
  }
  return out;
}

std::string jaas_value(const std::string& text) {
  return backslashed(auth::in_jaas_quotes(text), "");
}

}  // namespace

std::string authentication_of(const UserSpec& spec) {
  using enum UserSpec::Type;
  if (spec.type == kScram) return "scram";
  return spec.type == kTls ? "tls" : "serviceAccount";
}

const ListenerSpec* listener_for(const ClusterSpec& cluster, const UserSpec& spec) {
  const auto found = std::ranges::find_if(cluster.listeners, [&](const ListenerSpec& each) {
    return each.authentication == authentication_of(spec) &&
           (spec.listener.empty() ? !each.fields.contains("clientAuthority")
                                  : each.name == spec.listener);
  });
  return found == cluster.listeners.end() ? nullptr : &*found;
}

std::string trust_secret_of(const ListenerSpec& listener) {
  if (!text_at(listener.fields, {"certificate", "authority"}).empty()) return "";
  return text_at(listener.fields, {"certificate", "secretName"});
}

ListenerTrust trust_of(const ListenerSpec& listener, std::string cluster_trust,
                       const SecretSeen& seen) {
  if (!listener.fields.contains("certificate")) return {.pem = std::move(cluster_trust)};
  const std::string name = trust_secret_of(listener);
  if (name.empty()) return {.pem = text_at(listener.fields, {"certificate", "authority"})};
  const std::string called = "Secret " + name + " of listener " + listener.name;
  if (seen.is_transient)
    return {.is_pending = true, .remark = "The " + called + " cannot be read: " + seen.refusal};
  if (seen.object.is_null() && seen.refusal.empty())
    return {.is_pending = true, .remark = "The " + called + " does not exist yet."};
  // This is not an error if the issuer is public.
  if (why_not_shared(name, seen))
    return {.remark = "Its Secret has no ca.crt. If the issuer is private, add the label " +
                      std::string(label::kShared) + "=true to the " + called + "."};
  std::string pem = data_of(seen)["ca.crt"];
  if (pem.size() > kTrustBytesMax || pem.contains("PRIVATE KEY"))
    return {.remark = "Its Secret has no ca.crt, because that of the " + called +
                      " contains a private key or is larger than 256 KiB."};
  return {.pem = std::move(pem)};
}

void add_client_settings(const Json& cluster, const ListenerSpec& listener, const std::string& user,
                         SecretData& data) {
  SecretData java{{"security.protocol", listener.protocol()}};
  for (const Json& each : list_at(cluster, {"status", "listeners"})) {
    if (text_at(each, {"name"}) == listener.name)
      java["bootstrap.servers"] = text_at(each, {"bootstrapServers"});
  }
  if (listener.authentication != "tls")
    java["sasl.mechanism"] = data.contains("password") ? "SCRAM-SHA-512" : "OAUTHBEARER";
  data.insert(java.begin(), java.end());
  data["username"] = user;
  SecretData native = java;
  const std::string folder = kUserFolder;
  if (data.contains("ca.crt") && listener.tls) {
    java.insert({{"ssl.truststore.type", "PEM"}, {"ssl.truststore.certificates", data["ca.crt"]}});
    native["ssl.ca.location"] = folder + "/ca.crt";
  }
  if (data.contains("user.key")) {
    java.insert({{"ssl.keystore.type", "PEM"},
                 {"ssl.keystore.key", data["user.key"]},
                 {"ssl.keystore.certificate.chain", data["user.crt"]}});
    native["ssl.key.location"] = folder + "/user.key";
    native["ssl.certificate.location"] = folder + "/user.crt";
  } else if (data.contains("password")) {
    java["sasl.jaas.config"] = data["sasl.jaas.config"] =
        "org.apache.kafka.common.security.scram.ScramLoginModule required username=" +
        jaas_value(user) + " password=" + jaas_value(data["password"]) + ";";
    native["sasl.username"] = user;
    native["sasl.password"] = data["password"];
  } else {
    data["audience"] = Names(cluster).uri();
    const std::string classes = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLogin";
    java["sasl.jaas.config"] = data["sasl.jaas.config"] = classes + "Module required;";
    java["sasl.login.callback.handler.class"] = classes + "CallbackHandler";
    java["sasl.oauthbearer.token.endpoint.url"] = std::string("file://") + kTokenFile;
  }
  for (const auto& [key, value] : java)
    data["client.properties"] += key + "=" + backslashed(value, "\\") + "\n";
  for (const auto& [key, value] : native)
    data["librdkafka.properties"].append(key).append("=").append(value).append("\n");
}

}  // namespace kube
