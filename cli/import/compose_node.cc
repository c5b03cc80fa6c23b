#include "cli/import/compose_node.h"

#include <algorithm>
#include <set>

#include "cli/import/compose_command.h"
#include "common/config/def.h"
#include "common/config/load/image_variables.h"
#include "common/config/load/properties.h"
#include "common/config/load/text_file.h"
#include "common/config/load/variables.h"

namespace cli {
namespace {

constexpr const char* kPropertiesPaths[] = {
    "/mnt/shared/config/server.properties",        "/bitnami/kafka/config/server.properties",
    "/opt/bitnami/kafka/config/server.properties", "/opt/kafka/config/server.properties",
    "/opt/kafka/config/kraft/server.properties",   "/etc/kafka/server.properties"};

std::optional<std::string> properties_path(const ComposeService& service) {
  for (const std::string& path : properties_in_command(service)) {
    if (service.mounted_text(path)) return path;
  }
  for (const std::string path : kPropertiesPaths) {
    const auto mount = service.mount_of(path);
    if (mount && (mount->target == path || mount->target == "/mnt/shared/config" ||
                  service.mounted_text(path)))
      return path;
  }
  return std::nullopt;
}

// Bitnami's image writes no configuration of its own if it finds this file.
bool has_bitnami_properties(const ComposeService& service) {
  return properties_path(service).value_or("").starts_with("/bitnami/");
}

void drop_bitnami_settings(ComposeService& service, const Report& report) {
  for (const ComposeService::Variable& each : std::vector(service.variables())) {
    if (!each.name.starts_with("KAFKA_CFG_")) continue;
    service.erase_variable(each.name);
    // The variable of an env_file can only be overridden, and an empty one disables this check.
    if (each.is_in_file && each.name.ends_with("_IDENTIFICATION_ALGORITHM"))
      service.set_variable(each.name, "https");
    report.note("skipped " + each.name +
                ", which Bitnami's image ignores when server.properties is mounted");
  }
  for (const std::string& each : service.unread_env_files()) {
    report.problem("remove the KAFKA_CFG_* variables from " + each +
                   ": Bitnami's image ignored them, but Moldau would use them");
  }
}

void gather_properties(ComposeService& service, const Report& report) {
  const auto path = properties_path(service);
  for (const std::string& each : properties_in_command(service)) {
    if (each == path) continue;
    report.problem("the command names " + each +
                   ", which was not read; copy its broker settings into environment, above all "
                   "those for security");
  }
  if (!path) return;
  if (has_bitnami_properties(service)) drop_bitnami_settings(service, report);
  const auto text = service.mounted_text(*path);
  if (!text) return report.note(*path + " was not checked, because it cannot be read here");
  const auto all = config::read_properties(config::decoded_text(*text));
  if (!all) return report.problem(*path + ": " + all.error());
  // The other images prefer their variables to the file.
  const KafkaSettings given = path->contains("bitnami") ? KafkaSettings() : service.settings();
  for (const config::Property& each : *all) {
    if (each.key.empty() || given.contains(each.key)) continue;
    service.set(each.key, compose_literal(each.value));
    // It disables retention, but a node ignores an empty KAFKA_* variable.
    if (each.key == "log.cleanup.policy" && each.value.empty())
      service.set_variable("MOLDAU_LOG_CLEANUP_POLICY", "");
  }
  report.note("the settings of " + *path + " were copied into environment");
}

// Whether a listener's protocol contains `word`.
bool has_listener_with(const ComposeService& service, const char* word) {
  const KafkaSettings settings = service.settings();
  return std::ranges::any_of(config::split_list(setting_in(settings, "listeners")),
                             [&](const std::string& each) {
                               const std::string name = each.substr(0, each.find(':'));
                               return name != setting_in(settings, "controller.listener.names") &&
                                      protocol_of(settings, name).contains(word);
                             });
}

bool is_set(const ComposeService& service, const std::string& name) {
  return service.variable(name) != nullptr || service.variable(name + "_FILE") != nullptr;
}

bool set_default(ComposeService& service, const std::string& name, const std::string& text) {
  if (is_set(service, name)) return false;
  service.set_variable(name, text);
  return true;
}

// Early versions of Bitnami's image had one user.
void rename_bitnami_user(ComposeService& service, const Report& report) {
  for (const std::string start : {"KAFKA_CLIENT_", "KAFKA_BROKER_"}) {
    for (const std::string end : {"USER", "PASSWORD"}) {
      const std::string name = start + end;
      const std::string plural = "KAFKA_CLIENT_" + end + "S";
      const ComposeService::Variable* old = service.variable(name);
      if (old == nullptr || !set_default(service, plural, std::string(old->text))) continue;
      service.erase_variable(name);
      report.note(std::string(name).append(" was renamed to ").append(plural));
    }
  }
}

// The image's default user is added only where the original certainly had it.
void gather_bitnami_user(ComposeService& service, const Report& report) {
  rename_bitnami_user(service, report);
  const bool has_others =
      properties_path(service) || !yaml_at(service.yaml(), "build").IsNull() ||
      std::ranges::any_of(service.settings(), [](const auto& each) {
        return each.first.ends_with("sasl.jaas.config") || each.first == "moldau.initial.users";
      });
  const bool is_named =
      is_set(service, "KAFKA_CLIENT_USERS") || is_set(service, "KAFKA_CLIENT_PASSWORDS");
  if (!service.unread_env_files().empty() || (has_others && !is_named)) {
    if (!is_named)
      report.note("Bitnami's default user was not added, because the original may have others");
    return;
  }
  set_default(service, "KAFKA_CLIENT_USERS", "user");
  if (set_default(service, "KAFKA_CLIENT_PASSWORDS", "bitnami"))
    report.note("KAFKA_CLIENT_PASSWORDS has the well-known default of Bitnami's image; change it");
}

void gather_bitnami_defaults(ComposeService& service, const Report& report) {
  const bool has_defaults = !has_bitnami_properties(service);
  if (has_defaults && has_listener_with(service, "SSL")) {
    set_default(service, "KAFKA_TLS_TYPE", "JKS");
    if (service.setting("ssl.client.auth").empty())
      set_default(service, "KAFKA_TLS_CLIENT_AUTH", "required");
  }
  if (!has_listener_with(service, "SASL")) return;
  if (has_defaults && service.unread_env_files().empty() &&
      service.setting("sasl.enabled.mechanisms").empty())
    service.set("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512");
  for (const std::string path :
       {"/bitnami/kafka/config/kafka_jaas.conf", "/opt/bitnami/kafka/config/kafka_jaas.conf"}) {
    const auto mount = service.mount_of(path);
    if (!mount || (mount->target != path && !service.mounted_text(path))) continue;
    if (!config::jaas_file_in(service.setting("opts")))
      service.set_variable("KAFKA_OPTS", "-Djava.security.auth.login.config=" + path);
    return;
  }
  if (!config::jaas_file_in(service.setting("opts"))) gather_bitnami_user(service, report);
}

// The images of Apache and Confluent listen on the advertised ports of all addresses.
std::string listeners_for(const ComposeService& service) {
  std::string text = setting_in(service.setting_texts(), "advertised.listeners");
  if (!text.contains("://") || text.starts_with('$'))
    text = service.setting("advertised.listeners");
  std::string all;
  for (const std::string& each : config::split_list(text)) {
    const std::size_t port = each.ends_with('}') ? each.rfind(":$") : each.rfind(':');
    if (port == std::string::npos || !each.contains("://")) return "";
    all += (all.empty() ? "" : ",") + each.substr(0, each.find("://") + 3) + each.substr(port);
  }
  return all;
}

// Loads the settings as the node will. `unread` gets the mounted files that cannot be read here.
config::Loaded load_in(const ComposeService& service, config::Program program,
                       std::set<std::string>& unread) {
  config::LoadInput input{.program = program};
  for (const auto& each : service.variables())
    input.environment.emplace_back(each.name, each.value);
  input.read_file = [&](const std::string& path) -> std::expected<std::string, std::string> {
    if (auto text = service.mounted_text(path)) return *std::move(text);
    const auto mount = service.mount_of(path);
    // Bitnami's data volume could hold its configuration, but hardly ever does.
    if (!mount || mount->target == "/bitnami" || mount->target == "/bitnami/kafka")
      return std::unexpected(path + " is not mounted into the container");
    unread.insert(path);
    return "//";  // This text is valid both as a password and as an empty JAAS file.
  };
  return config::read_settings(input);
}

std::string origin_of(const std::string& message) { return message.substr(0, message.find(": ")); }

void check_stores(const ComposeService& service, const config::GivenValues& values,
                  std::set<std::string>& unread, const Report& report) {
  if (!has_listener_with(service, "SSL")) return;
  for (const auto& [key, given] : values) {
    const ComposeService::Variable* from = service.variable(given.origin);
    if (!key.ends_with("store.location") || (from != nullptr && from->is_unknown)) continue;
    if (!service.mount_of(given.value)) {
      report.problem(key + ": " + given.value + " is not mounted into the container");
    } else if (!service.mounted_text(given.value)) {
      unread.insert(given.value);
    }
  }
  report.note("the image runs as user 10001, which must be able to read the mounted keys");
}

}  // namespace

void gather_settings(ComposeService& service, const Report& report) {
  for (const std::string& each : service.unread_env_files())
    report.note("the env_file " + each + " was not checked, because it cannot be read here");
  if (!yaml_at(service.yaml(), "extends").IsNull())
    report.problem("extends is not followed; import the output of `docker compose config`");
  gather_properties(service, report);
  gather_command(service, report);
  for (const auto& [key, text] : changes_for(service.setting_texts(), report))
    service.set(key, text);
  const bool is_bitnami = service.image().starts_with("bitnami");
  const std::string advertised = service.setting("advertised.listeners");
  if (advertised.contains("_{"))
    report.problem("advertised.listeners has a placeholder that only the original image fills in");
  if (service.setting("listeners").empty() && !advertised.empty()) {
    const bool has_default =
        is_bitnami && advertised.starts_with("PLAINTEXT:") && !advertised.contains(',');
    service.set("listeners", has_default ? "PLAINTEXT://:9092" : listeners_for(service));
  }
  if (!yaml_at(service.yaml(), "build").IsNull() && service.setting("listeners").empty() &&
      !unread_properties(service)) {
    report.problem(
        "the listeners are unknown, because build may put them into the image; copy the image's "
        "broker settings into environment, above all those for security");
  }
  if (is_bitnami) gather_bitnami_defaults(service, report);
  const bool is_other =
      service.image().starts_with("apache/") || service.image().starts_with("confluentinc/");
  if (is_other && service.variable("KAFKA_CLIENT_USERS") != nullptr) {
    service.erase_variable("KAFKA_CLIENT_USERS");
    report.note("skipped KAFKA_CLIENT_USERS, because the original image did not admit these users");
  }
}

void share_users(const std::vector<ComposeService*>& nodes, const Report& report) {
  const auto model = std::ranges::find_if(nodes, [](const ComposeService* each) {
    const std::string mechanisms = each->setting("sasl.enabled.mechanisms");
    return !each->setting("client.users").empty() && has_listener_with(*each, "SASL") &&
           (mechanisms.empty() || mechanisms.contains("SCRAM"));
  });
  if (model == nodes.end()) return;
  const KafkaSettings texts = (*model)->setting_texts();
  for (ComposeService* node : nodes) {
    if (node->setting("process.roles") != "controller") continue;
    if (node->setting("client.users").empty() && !texts.contains("client.passwords")) {
      report.problem(node->name() +
                     " needs KAFKA_CLIENT_USERS and their passwords, because it creates the users");
      continue;
    }
    if (node->setting("client.users").empty()) {
      for (const char* key : {"client.users", "client.passwords"}) node->set(key, texts.at(key));
    }
    node->set("sasl.enabled.mechanisms", std::nullopt);  // the default includes SCRAM
  }
}

std::optional<std::string> unread_properties(const ComposeService& service) {
  const auto path = properties_path(service);
  return path && !service.mounted_text(*path) ? path : std::nullopt;
}

void drop_variables(ComposeService& service, config::Program program, const Report& report) {
  std::set<std::string> unread;
  const config::Loaded loaded = load_in(service, program, unread);
  for (const ComposeService::Variable& each : std::vector(service.variables())) {
    const std::string key = config::key_of_kafka_variable(each.name).value_or("");
    const auto is_about = [&](const std::string& line) { return origin_of(line) == each.name; };
    const auto note = std::ranges::find_if(loaded.notes, is_about);
    const auto error = std::ranges::find_if(loaded.errors, is_about);
    if (key.empty() || config::is_image_variable(each.name, each.value)) continue;
    if (key == "log.dirs" || key == "log.dir" || key == "metadata.log.dir") {
      report.note("skipped " + each.name + ": Moldau starts with an empty volume of its own");
    } else if (each.text.contains('$') && config::find(config::Resource::kBroker, key) != nullptr &&
               (each.is_unknown || error == loaded.errors.end())) {
      continue;  // Compose may fill in another value.
    } else if (loaded.ignored.contains(each.name)) {
      report.note("skipped: " + *note);
    } else if (error != loaded.errors.end() && !is_essential(key)) {
      report.note("skipped: " + *error);
    } else {
      if (note != loaded.notes.end() && key != "process.roles") report.note(*note);
      continue;
    }
    service.erase_variable(each.name);
  }
}

config::GivenValues check_start(const ComposeService& service, config::Program program,
                                const Report& report) {
  std::set<std::string> unread;
  const config::Loaded loaded = load_in(service, program, unread);
  const auto is_unknown = [&](const std::string& name) {
    return service.variable(name) != nullptr && service.variable(name)->is_unknown;
  };
  // What the import cannot see may make up for what it misses.
  bool is_partial = !service.unread_env_files().empty() || unread_properties(service);
  bool has_errors = false;
  std::vector<std::string> errors = loaded.errors;
  for (const std::string& each : loaded.notes) {
    // A node starts without the file, but the original's users could not authenticate.
    if (each.contains(": the JAAS file is ignored: ")) errors.push_back(each);
    if (origin_of(each) == "KAFKA_CLIENT_USERS" && !loaded.ignored.contains(origin_of(each)))
      report.note(each);
  }
  const bool hides_passwords =
      is_unknown("KAFKA_CLIENT_PASSWORDS") || !service.unread_env_files().empty();
  for (const std::string& each : errors) {
    const std::string origin = origin_of(each);
    if (is_unknown(origin) || (origin == "KAFKA_CLIENT_USERS" && hides_passwords)) {
      is_partial = true;
    } else {
      has_errors = true;
      report.problem(each);
    }
  }
  if (const auto error = start_error(loaded.values, program); error && !has_errors) {
    if (is_partial) {
      report.note("check the settings that the import could not see: " + *error);
    } else {
      report.problem(*error);
    }
  }
  if (program == config::Program::kController) return loaded.values;
  if (unread.empty() && !is_partial) note_missing_access(loaded.values, report);
  check_stores(service, loaded.values, unread, report);
  for (const std::string& each : unread)
    report.note(each + " was not checked, because it cannot be read here");
  return loaded.values;
}

}  // namespace cli
