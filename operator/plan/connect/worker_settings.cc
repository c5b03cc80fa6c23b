// This file computes the properties file with which a Connect's workers start. The file holds no
// secret, because the config provider `moldau` reads those from the mounted Secrets.
#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "common/base/text.h"
#include "operator/plan/connect/render_workers.h"
#include "operator/plan/labels.h"
#include "operator/plan/render/client_rack.h"
#include "operator/plan/render/render.h"
#include "operator/plan/users/user_secret.h"

namespace kube {
namespace {

using WorkerSettings = std::map<std::string, std::string>;

constexpr std::array kConverterSettings = {"key.converter", "value.converter"};
constexpr const char* kDefaultConverter = "org.apache.kafka.connect.json.JsonConverter";
// Images that were built for Strimzi have their plugins here.
constexpr const char* kImagePluginsFolder = "/opt/kafka/plugins";

// Returns a reference that the config provider replaces with a value of the User's Secret.
std::string user_value(const char* key) {
  return std::string("${") + kSecretsProvider + ":" + kUserFolder + ":" + key + "}";
}

WorkerSettings worker_client_security(const WorkerPlan& plan) {
  if (!plan.cluster.security.enabled) return {};
  WorkerSettings out{{"security.protocol", plan.listener.protocol()}};
  if (!plan.ca_secret.empty()) {
    out["ssl.truststore.type"] = "PEM";
    out["ssl.truststore.location"] = std::string(kWorkerCaFolder) + "/ca.crt";
  } else if (const std::string pem = text_at(plan.listener.fields, {"certificate", "authority"});
             plan.listener.tls && !pem.empty()) {
    // Workers without a User have no Secret with the CA that the listener's spec contains.
    out["ssl.truststore.type"] = "PEM";
    out["ssl.truststore.certificates"] = pem;
  }
  const std::string authentication = plan.authentication();
  if (authentication == "scram") {
    out["sasl.mechanism"] = "SCRAM-SHA-512";
    out["sasl.jaas.config"] = user_value("sasl.jaas.config");
  } else if (authentication == "tls") {
    out["ssl.keystore.type"] = "PEM";
    out["ssl.keystore.key"] = user_value("user.key");
    out["ssl.keystore.certificate.chain"] = user_value("user.crt");
  } else if (authentication != "none") {
    const std::string classes = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLogin";
    out["sasl.mechanism"] = "OAUTHBEARER";
    out["sasl.jaas.config"] = classes + "Module required;";
    out["sasl.login.callback.handler.class"] = classes + "CallbackHandler";
    out["sasl.oauthbearer.token.endpoint.url"] = kWorkerTokenUrl;
  }
  return out;
}

// Kafka's own converters use no registry, and the workers' password must not be sent to a registry
// that the spec names.
bool converter_wants_registry(const ConnectSpec& spec, const std::string& converter) {
  const auto chosen = spec.config.find(converter);
  return chosen != spec.config.end() && !chosen->second.starts_with("org.apache.kafka.") &&
         !spec.config.contains(converter + ".schema.registry.url");
}

void add_registry_settings(const WorkerPlan& plan, WorkerSettings& out) {
  if (!plan.registry) return;
  for (const std::string converter : kConverterSettings) {
    if (!converter_wants_registry(plan.spec, converter)) continue;
    for (const auto& [key, value] : registry_settings(*plan.registry))
      out[std::string(converter).append(".").append(key)] = value;
  }
}

// A worker refuses to start if an allowed path does not exist.
void add_secrets_provider(const WorkerPlan& plan, WorkerSettings& out) {
  std::vector<std::string> providers{kSecretsProvider};
  for (const std::string_view each : base::split(out["config.providers"], ',')) {
    const std::string provider(base::trim(each));
    if (!provider.empty() && std::ranges::count(providers, provider) == 0)
      providers.push_back(provider);
  }
  out["config.providers"] = base::join(providers, ",");
  const std::string stem = std::string("config.providers.") + kSecretsProvider;
  out[stem + ".class"] = "org.apache.kafka.common.config.provider.DirectoryConfigProvider";
  out[stem + ".param.allowed.paths"] =
      kConnectorSecretsFolder + (plan.has_user() ? std::string(",") + kUserFolder : "") +
      (rack_settings(plan).empty() ? "" : std::string(",") + kRackFolder);
}

// Removes the first character from `text`, which is valid UTF-8, and returns its code point.
char32_t take_code_point(std::string_view& text) {
  const auto lead = static_cast<unsigned char>(text.front());
  std::size_t size = 1;
  for (const unsigned limit : {0xC0U, 0xE0U, 0xF0U}) size += lead >= limit ? 1 : 0;
  size = std::min(size, text.size());
  char32_t out = size == 1 ? lead : lead & (0x7FU >> size);
  for (const char each : text.substr(1, size - 1))
    out = (out << 6U) | (static_cast<unsigned char>(each) & 0x3FU);
  text.remove_prefix(size);
  return out;
}

// Java reads a properties file as Latin-1, and skips the blanks before a value.
std::string java_property_value(std::string_view text) {
  constexpr std::string_view kHexadecimal = "0123456789abcdef";
  std::string out;
  const auto add_unit = [&](std::uint32_t unit) {
    out += "\\u";
    for (const unsigned shift : {12U, 8U, 4U, 0U}) out += kHexadecimal[(unit >> shift) & 0xFU];
  };
  while (!text.empty()) {
    const std::uint32_t code = take_code_point(text);
    if (code > 0xFFFF) {
      add_unit(0xD800 + ((code - 0x10000) >> 10U));
      add_unit(0xDC00 + (code & 0x3FFU));
    } else if (code < ' ' || code > '~' || (code == ' ' && out.empty())) {
      add_unit(code);
    } else {
      out.append(code == '\\' ? 2 : 1, static_cast<char>(code));
    }
  }
  return out;
}

}  // namespace

// The names are those of Confluent's converters.
WorkerSettings registry_settings(const RegistryAccess& registry) {
  WorkerSettings out{{"schema.registry.url", registry.url}};
  const std::string trust = "schema.registry.ssl.truststore.";
  if (!registry.ca_secret.empty())
    out[trust + "location"] = std::string(kRegistryCaFolder) + "/ca.crt";
  if (!registry.ca_pem.empty()) out[trust + "certificates"] = registry.ca_pem;
  if (!registry.ca_secret.empty() || !registry.ca_pem.empty()) out[trust + "type"] = "PEM";
  if (registry.user.empty()) return out;
  out["basic.auth.credentials.source"] = "USER_INFO";
  out["basic.auth.user.info"] = registry.user + ":" + user_value("password");
  return out;
}

bool wants_registry(const ConnectSpec& spec) {
  return std::ranges::any_of(
      kConverterSettings, [&](const char* each) { return converter_wants_registry(spec, each); });
}

// The worker's own consumers stay with the leaders, because they often wait for the end of a topic.
std::vector<std::string> rack_settings(const WorkerPlan& plan) {
  std::vector<std::string> out;
  if (serves_by_rack(plan.cluster)) out.emplace_back("consumer.client.rack");
  if (partitions_by_rack(plan.cluster, plan.spec.config, "producer.partitioner.rack.aware"))
    out.emplace_back("producer.client.rack");
  std::erase_if(out, [&](const std::string& key) { return plan.spec.config.contains(key); });
  return out;
}

// No address is advertised, because a worker then advertises that of its host name, which is the
// Pod's IP address.
WorkerSettings worker_settings(const WorkerPlan& plan) {
  WorkerSettings out;
  for (const char* converter : kConverterSettings) out[converter] = kDefaultConverter;
  // A worker that left never returns under its address, so waiting for it only delays its tasks.
  out["scheduled.rebalance.max.delay.ms"] = "1000";
  for (const InternalTopic& each : plan.spec.topics) {
    out[each.setting + "topic"] = each.name;
    out[each.setting + "replication.factor"] = "-1";
  }
  add_registry_settings(plan, out);
  for (const std::string& key : rack_settings(plan))
    out[key] = std::string("${") + kSecretsProvider + ":" + kRackFolder + ":" + kRackFile + "}";
  for (const auto& [key, value] : plan.spec.config) out[key] = value;
  const Names& cluster = plan.cluster_names;
  out["bootstrap.servers"] =
      host_and_port(bootstrap_address(cluster, plan.listener, {}).first, plan.listener.port);
  out["group.id"] = plan.spec.group_id;
  out["exactly.once.source.support"] = name(plan.exactly_once);
  out["listeners"] = "http://:" + std::to_string(port::kConnect);
  // Apache's image has no folder of plugins, and a worker logs an error for a missing folder.
  std::vector<std::string> folders;
  if (!plan.spec.plugins.empty()) folders.emplace_back(kPluginsFolder);
  if (!plan.spec.image.empty() || !is_apache_image(plan.image()))
    folders.emplace_back(kImagePluginsFolder);
  if (!folders.empty()) out["plugin.path"] = base::join(folders, ",");
  add_secrets_provider(plan, out);
  for (const auto& [key, value] : worker_client_security(plan)) {
    for (const char* client : {"", "producer.", "consumer.", "admin."}) out[client + key] = value;
  }
  return out;
}

std::string properties_text(const WorkerSettings& settings) {
  std::string out;
  for (const auto& [key, value] : settings)
    out.append(key).append("=").append(java_property_value(value)).append("\n");
  return out;
}

}  // namespace kube
