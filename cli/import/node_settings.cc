#include "cli/import/node_settings.h"

#include <algorithm>

#include "cli/import/tiering.h"
#include "common/config/def.h"
#include "common/config/load/from_kafka.h"
#include "common/config/security_config.h"

namespace cli {
namespace {

// Returns the names of the advertised listeners.
std::vector<std::string> listener_names(const KafkaSettings& settings) {
  const std::string advertised = setting_in(settings, "advertised.listeners");
  auto names =
      config::split_list(advertised.empty() ? setting_in(settings, "listeners") : advertised);
  for (std::string& each : names) each.resize(std::min(each.find(':'), each.size()));
  for (const std::string& each :
       config::split_list(setting_in(settings, "controller.listener.names")))
    std::erase(names, each);
  return names;
}

void change_authorizer(const KafkaSettings& settings, SettingChanges& changes,
                       const Report& report) {
  const std::string key = "authorizer.class.name";
  const std::string name = setting_in(settings, key);
  if (name.contains('$') || config::validate(config::Resource::kBroker, {{key, name}})) return;
  changes[key] = "moldau";
  report.note(key + " is moldau instead of " + name + ", so ACLs decide what clients may do");
  // Only Kafka's own old authorizer had all its rules in ACLs.
  const std::string open = "allow.everyone.if.no.acl.found";
  if (config::replacement_of(key, name) || !settings.contains(open)) return;
  changes[open] = std::nullopt;
  report.note("skipped " + open + ", which would allow everything without the rules of " + name);
}

// Kerberos is left out where clients have another mechanism.
void change_mechanisms(const KafkaSettings& settings, SettingChanges& changes,
                       const Report& report) {
  SettingChanges found;
  for (const auto& [key, value] : settings) {
    if (!key.ends_with("sasl.enabled.mechanisms") || !value.contains("GSSAPI")) continue;
    std::string rest;
    for (const std::string& each : config::split_list(value)) {
      if (each != "GSSAPI") rest += (rest.empty() ? "" : ",") + each;
    }
    if (rest.empty()) return;
    found[key] = rest;
  }
  if (found.empty()) return;
  for (const auto& [key, value] : settings) {
    if (key.contains(".gssapi.") || key.contains("sasl.kerberos.")) found[key] = std::nullopt;
  }
  changes.merge(found);
  report.note("GSSAPI was removed from the SASL mechanisms: Kerberos clients cannot connect");
}

// Converts the keys that preceded listeners and advertised.listeners.
void change_addresses(const KafkaSettings& settings, SettingChanges& changes) {
  const auto given = [&](const char* key, const std::string& otherwise) {
    if (settings.contains(key)) changes[key] = std::nullopt;
    return setting_in(settings, key).empty() ? otherwise : settings.at(key);
  };
  const std::string host = given("host.name", "");
  const std::string port = given("port", "9092");
  const std::string advertised =
      given("advertised.host.name", host) + ":" + given("advertised.port", port);
  const bool has_listeners = !setting_in(settings, "listeners").empty();
  const bool has_advertised = !setting_in(settings, "advertised.listeners").empty();
  if (!has_listeners && !has_advertised &&
      (settings.contains("host.name") || settings.contains("port")))
    changes["listeners"] = "PLAINTEXT://" + host + ":" + port;
  if (has_advertised ||
      (!settings.contains("advertised.host.name") && !settings.contains("advertised.port")))
    return;
  changes["advertised.listeners"] = "PLAINTEXT://" + advertised;
  if (!has_listeners) changes["listeners"] = "PLAINTEXT://" + host + ":" + port;
}

// Kafka's default is the listener PLAINTEXT. Moldau's is INTERNAL, or else the first one.
void change_inter_broker_listener(const KafkaSettings& settings, SettingChanges& changes) {
  if (settings.contains("inter.broker.listener.name") ||
      settings.contains("security.inter.broker.protocol"))
    return;
  const auto names = listener_names(settings);
  if (std::ranges::count(names, "PLAINTEXT") > 0 &&
      (names.front() != "PLAINTEXT" || std::ranges::count(names, "INTERNAL") > 0))
    changes["inter.broker.listener.name"] = "PLAINTEXT";
}

}  // namespace

std::string setting_in(const KafkaSettings& settings, const std::string& key) {
  const auto at = settings.find(key);
  return at == settings.end() ? "" : at->second;
}

bool is_essential(std::string_view key) {
  constexpr std::string_view kParts[] = {"acl.",
                                         "authorizer",
                                         "broker.id",
                                         "config.providers",
                                         "controller.quorum.",
                                         "listener",
                                         "node.id",
                                         "per.ip",
                                         "policy.class",
                                         "principal.",
                                         "sasl.",
                                         "process.roles",
                                         "security.",
                                         "ssl.",
                                         "super.users",
                                         "reauth"};
  // Kafka ignored a key that it does not know, such as a client's security.protocol.
  const bool is_known = config::find(config::Resource::kBroker, key) != nullptr ||
                        config::classify_foreign_key(key, "") != config::Foreign::kUnknown;
  return is_known && key != "controller.quorum.auto.join.enable" &&
         std::ranges::any_of(kParts, [&](std::string_view part) { return key.contains(part); });
}

SettingChanges changes_for(const KafkaSettings& settings, const Report& report) {
  SettingChanges changes;
  change_authorizer(settings, changes, report);
  change_mechanisms(settings, changes, report);
  change_addresses(settings, changes);
  change_inter_broker_listener(settings, changes);
  change_tiering(settings, changes, report);
  return changes;
}

std::string protocol_of(const KafkaSettings& settings, const std::string& listener) {
  for (const std::string& each :
       config::split_list(setting_in(settings, "listener.security.protocol.map"))) {
    if (each.starts_with(listener + ":")) return each.substr(listener.size() + 1);
  }
  const bool is_protocol =
      listener == "SSL" || listener == "SASL_SSL" || listener == "SASL_PLAINTEXT";
  return is_protocol ? listener : "PLAINTEXT";
}

std::string inter_broker_protocol(const KafkaSettings& settings) {
  for (const char* key : {"inter.broker.listener.name", "security.inter.broker.protocol"}) {
    if (!setting_in(settings, key).empty()) return protocol_of(settings, settings.at(key));
  }
  const auto names = listener_names(settings);
  if (names.empty()) return "PLAINTEXT";
  return protocol_of(settings, std::ranges::count(names, "INTERNAL") > 0 ? "INTERNAL" : names[0]);
}

bool needs_node_certificates(const KafkaSettings& settings) {
  const auto is_secured = [&](const std::string& each) {
    return protocol_of(settings, each) != "PLAINTEXT";
  };
  const std::string zookeeper = setting_in(settings, "zookeeper.protocol");
  return inter_broker_protocol(settings).starts_with("SASL") ||
         std::ranges::any_of(config::split_list(setting_in(settings, "controller.listener.names")),
                             is_secured) ||
         setting_in(settings, "zookeeper.set.acl") == "true" ||
         setting_in(settings, "zookeeper.ssl.client.enable") == "true" ||
         (!zookeeper.empty() && zookeeper != "PLAINTEXT");
}

int quorum_size_for(int servers) { return std::min(servers % 2 == 0 ? servers + 1 : servers, 5); }

std::optional<std::string> start_error(const config::GivenValues& values, config::Program program) {
  const auto all = config::BrokerConfig::from(values);
  if (!all) return all.error().message;
  if (program == config::Program::kBoth) return std::nullopt;
  if (!all->node_id) return "node.id is required";
  if (all->controller_quorum_voters.empty())
    return "controller.quorum.voters is required; list the controllers as id@host:port";
  if (program == config::Program::kController && all->log_dirs.size() != 1)
    return "log.dirs of a controller must be one directory";
  return std::nullopt;
}

void note_missing_access(const config::GivenValues& values, const Report& report) {
  const auto all = config::BrokerConfig::from(values);
  if (!all) return;
  if (all->security->has_authorizer) {
    report.note(
        std::string("ACLs are not part of the settings; create them with `moldau acl`") +
        (all->security->open_without_rules
             ? ". Until then, allow.everyone.if.no.acl.found lets every client do everything"
             : ""));
  }
  for (const config::ListenerSecurity& listener : all->security->listeners) {
    const bool has_users = values.contains("moldau.initial.users") ||
                           std::ranges::any_of(listener.plain_users, [](const auto& each) {
                             return each.first.starts_with("user_");
                           });
    const bool has_passwords = std::ranges::any_of(listener.offers, [](const auto& each) {
      return each.mechanism != auth::Mechanism::kOauthBearer;
    });
    if (has_users || !has_passwords) continue;
    report.note("listener " + listener.name +
                " has no users in these settings: name a JAAS file in KAFKA_OPTS as for Kafka, or "
                "list SCRAM users in moldau.initial.users");
  }
}

}  // namespace cli
