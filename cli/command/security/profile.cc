#include "cli/command/security/profile.h"

#include <fmt/format.h>
#include <openssl/evp.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <filesystem>
#include <nlohmann/json.hpp>

#include "cli/command/context.h"
#include "cli/command/leaf.h"
#include "cli/text/shared.h"
#include "common/cli/table.h"
#include "common/config/load/client_properties.h"
#include "common/config/load/text_file.h"
#include "common/host/secret_file.h"
#include "common/host/tls/tls_context.h"

namespace cli {
namespace {

template <class Value>
Value or_usage_failure(std::expected<Value, config::ClientPropertyError> result) {
  if (!result) throw usage_failure(result.error().what, result.error().hint);
  return *std::move(result);
}

void check_key(const std::string& key, const std::string& where) {
  if (key == "client.id" || key == "client.rack" || key == "partitioner.rack.aware") return;
  const auto known = config::check_client_key(key, where != "-X");
  if (known) return;
  const auto& [what, hint] = known.error();
  throw usage_failure(where + ": " + what, hint.empty() ? "see `moldau profile --help`" : hint);
}

std::string profiles_file() {
  if (const char* own = std::getenv("XDG_CONFIG_HOME"); own != nullptr && *own != '\0')
    return own + std::string("/moldau/profiles");
  const char* home = std::getenv("HOME");
  return (home == nullptr ? "." : home) + std::string("/.config/moldau/profiles");
}

Sections read_sections(const std::string& path) {
  const auto text = host::read_small_file(path);
  if (!text) throw usage_failure(text.error(), "see `moldau profile --help`");
  auto sections = parse_properties(*text);
  if (!sections) throw usage_failure(path + ": " + sections.error());
  for (auto& [title, section] : *sections) section.merge(Properties(sections->at("")));
  return *std::move(sections);
}

std::string value_in(const Properties& profile, std::string_view key) {
  const auto at = profile.find(key);
  return at == profile.end() ? "" : at->second;
}

std::string user_in(const Properties& profile) {
  return or_usage_failure(config::client_sasl_value(profile, "username"));
}

std::string password_of(const config::ClientSecurity& settings, bool may_ask) {
  const char* given = std::getenv("MOLDAU_PASSWORD");
  std::string password = given != nullptr && *given != '\0' ? given : settings.password;
  if (settings.password_file) {
    const auto read = host::read_secret(*settings.password_file);
    if (!read) throw usage_failure("sasl.password.file: " + read.error());
    password = *read;
  }
  if (password.empty() && may_ask)
    password = ask_secret("Password of " + settings.user + ": ").value_or("");
  if (password.empty())
    throw usage_failure("the password of " + settings.user + " is missing",
                        "pass -X sasl.password.file=FILE, or set MOLDAU_PASSWORD");
  return password;
}

void list_profiles(Context& context) {
  Table table({{"PROFILE"}, {"BROKERS"}, {"PROTOCOL"}, {"USER"}});
  Json all = Json::array();
  for (const auto& [title, profile] :
       access(profiles_file().c_str(), F_OK) == 0 ? read_sections(profiles_file()) : Sections()) {
    if (title.empty()) continue;
    const std::vector row{title, value_in(profile, "bootstrap.servers"),
                          config::client_protocol(profile), user_in(profile)};
    table.add(row);
    all.push_back(
        {{"profile", row[0]}, {"brokers", row[1]}, {"protocol", row[2]}, {"user", row[3]}});
  }
  if (context.json()) return context.print_json(all);
  if (table.empty())
    return context.remark("there are no profiles in " + profiles_file() +
                          "; `moldau profile create` creates one");
  context.print(table.draw(context.color()));
}

struct NewProfile {
  std::string name;
  std::string brokers;
  std::string from;
  std::vector<std::string> sets;
};

// Paths become absolute, because the profile is used from any directory.
Properties settings_of(const NewProfile& wanted) {
  Properties settings = load_profile(
      wanted.from.empty() ? "" : std::filesystem::absolute(wanted.from).string(), wanted.sets);
  if (!wanted.brokers.empty()) settings["bootstrap.servers"] = wanted.brokers;
  if (!settings.contains("bootstrap.servers"))
    throw usage_failure("the profile has no bootstrap servers", "add -b HOST:PORT");
  if (const auto addresses = parse_addresses(settings["bootstrap.servers"]); !addresses)
    throw usage_failure("bootstrap.servers: " + addresses.error());
  for (auto& [key, value] : settings) {
    if (value.empty() || !config::is_client_path_key(key)) continue;
    value = std::filesystem::absolute(value).lexically_normal().string();
  }
  return settings;
}

// Appends a section, so that the comments and the order of the file stay.
void create_profile(const NewProfile& wanted, Context& context) {
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '-' || c == '_';
  };
  if (wanted.name.empty() || !std::ranges::all_of(wanted.name, is_plain))
    throw usage_failure("a profile name consists of letters, digits, '-' and '_'");
  const Properties settings = settings_of(wanted);
  std::error_code error;
  std::filesystem::create_directories(std::filesystem::path(profiles_file()).parent_path(), error);
  const std::filesystem::path path =
      std::filesystem::weakly_canonical(profiles_file(), error);  // It may be a symbolic link.
  if (error) throw Failure("cannot write " + profiles_file() + ": " + error.message());
  std::string text;
  if (access(path.c_str(), F_OK) == 0) {
    if (read_sections(path).contains(wanted.name))
      throw Failure("profile " + wanted.name + " already exists", "edit it in " + profiles_file());
    const auto before = host::read_small_file(path);
    if (!before) throw Failure(before.error());
    text = config::decoded_text(*before) + "\n";
  }
  text += "[" + wanted.name + "]\n";
  for (const auto& [key, value] : settings) {
    text += key + "=";
    for (const char c : as_property(value))
      text += c == '\n' ? "\\n" : c == '\r' ? "\\r" : std::string(1, c);
    text += '\n';
  }
  if (auto back = parse_properties(text); !back || (*back)[wanted.name] != settings)
    throw Failure("the settings cannot be stored as properties",
                  "write the profile into " + profiles_file() + " with an editor");
  if (const auto written = host::write_secret(path, text); !written) throw Failure(written.error());
  if (context.json()) return context.print_json({{"profile", wanted.name}, {"created", true}});
  context.print(
      fmt::format("created profile {0} in {1}; use it with --profile {0} or MOLDAU_PROFILE={0}\n",
                  wanted.name, profiles_file()));
}

void add_create_profile(CLI::App& profile, Context& context) {
  auto wanted = std::make_shared<NewProfile>();
  CLI::App* command =
      profile.add_subcommand("create", "Save a cluster's address and credentials under a name");
  command->add_option("NAME", wanted->name, "The name of the profile")->required();
  command->add_option("-b,--brokers", wanted->brokers, "The bootstrap servers, separated by commas")
      ->type_name("HOST:PORT,...");
  command->add_option("--from", wanted->from, "Copy the settings of this client properties file")
      ->type_name("FILE");
  add_repeatable(*command, "-X", wanted->sets, "A setting other than a secret", "KEY=VALUE")
      ->allow_extra_args(false);
  context.add_json_option(*command);
  command->footer(
      "Example: moldau profile create prod -b kafka.example:9092 -X ssl.ca.location=ca.crt -X "
      "sasl.username=alice");
  command->callback([wanted, &context] { create_profile(*wanted, context); });
}

}  // namespace

Properties load_profile(const std::string& profile, const std::vector<std::string>& sets) {
  Properties all;
  if (!profile.empty()) {
    const bool is_file =
        profile.contains('/') || (profile.contains('.') && access(profile.c_str(), F_OK) == 0);
    const std::string path = is_file ? profile : profiles_file();
    const Sections sections = read_sections(path);
    const auto found = sections.find(is_file ? "" : profile);
    if (found == sections.end())
      throw usage_failure(fmt::format("{} has no profile {}", path, profile),
                          "see `moldau profile list`");
    if (is_file && sections.size() > 1)
      throw usage_failure(path + " has [sections]", "such profiles belong in " + profiles_file());
    for (const auto& [key, value] : found->second) {
      check_key(key, path);
      config::put_client_property(all, key, value);
    }
  }
  for (const std::string& each : sets) {
    const auto pair = parse_pair(each);
    if (!pair) throw usage_failure("-X takes KEY=VALUE");
    const std::string& key = pair->first;
    check_key(key, "-X");
    if (key.ends_with(".password") || key == "sasl.jaas.config" || key == "ssl.key.pem" ||
        key == "ssl.keystore.key") {
      throw usage_failure("-X " + key + " is refused, because other users can see a command line",
                          "put it into a profile, or use sasl.password.file or MOLDAU_PASSWORD");
    }
    if (key == "sasl.username" &&
        pair->second != user_in(all)) {  // The password belongs to another user.
      all.erase("sasl.password");
      all.erase("sasl.jaas.config");
    }
    config::put_client_property(all, key, pair->second);
  }
  return all;
}

Security security_of(const Properties& profile, bool may_ask) {
  const config::ClientSecurity settings = or_usage_failure(config::client_security(profile));
  Security security{.mechanism = settings.mechanism,
                    .user = settings.user,
                    .token_file = settings.token_file,
                    .node_folder = value_in(profile, "moldau.node.tls.location")};
  if (settings.tls) {
    const auto made = host::TlsContext::make(*settings.tls, host::TlsContext::Side::kClient);
    if (!made) throw usage_failure(made.error());
    security.tls = *made;
  }
  if (settings.mechanism && settings.mechanism != auth::Mechanism::kOauthBearer)
    security.password = password_of(settings, may_ask);
  return security;
}

std::optional<std::string> ask_secret(const std::string& question) {
  std::array<char, 1024> typed{};
  if (isatty(STDERR_FILENO) == 0 ||
      EVP_read_pw_string(typed.data(), typed.size() - 1, question.c_str(), 0) != 0)
    return std::nullopt;
  return typed.data();
}

void add_profile_commands(CLI::App& root, Context& context) {
  CLI::App* profile =
      root.add_subcommand("profile", "Save and list the addresses and credentials of clusters");
  profile->require_subcommand(1);
  profile->footer("Profiles are stored in " + profiles_file() + R"(. Select one with --profile:

  [prod]
  bootstrap.servers=kafka.example:9092
  security.protocol=SASL_SSL
  ssl.ca.location=/etc/kafka/ca.crt
  sasl.mechanism=SCRAM-SHA-512
  sasl.username=alice

The password comes from sasl.password.file, MOLDAU_PASSWORD, sasl.password or the terminal.
The schema registry is at schema.registry.url.
With client.rack or MOLDAU_CLIENT_RACK, records are read from replicas in that rack.
For OAuth, set sasl.token.file. For mutual TLS, set ssl.keystore.location (PEM, PKCS12, JKS or a directory).
--profile also takes the properties file of a Java or librdkafka client.)");
  add_create_profile(*profile, context);
  CLI::App* list = profile->add_subcommand("list", "List the profiles, without their secrets");
  context.add_json_option(*list);
  list->callback([&context] { list_profiles(context); });
}

}  // namespace cli
