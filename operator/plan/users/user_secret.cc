#include "operator/plan/user_secret.h"

#include "operator/plan/names.h"

namespace kube {
namespace {

// For Java's properties, and within JAAS' quotes.
std::string backslashed(const std::string& text, std::string_view signs) {
  std::string out;
  for (const char each : text) {
    if (each == '\n' || signs.contains(each)) out += '\\';
    out += each == '\n' ? 'n' : each;
  }
  return out;
}

std::string jaas_value(const std::string& text) { return '"' + backslashed(text, "\\\"") + '"'; }

}  // namespace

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
