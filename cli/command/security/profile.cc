#include "cli/command/profile.h"

#include <fmt/format.h>
#include <openssl/evp.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>

#include "cli/command/context.h"
#include "cli/command/suggest.h"
#include "cli/text/quantity.h"
#include "cli/text/table.h"
#include "common/auth/jaas.h"
#include "common/config/def.h"
#include "common/host/secret_file.h"
#include "common/host/tls_context.h"

namespace cli {
namespace {

using Tls = config::TlsSettings;

constexpr std::pair<std::string_view, std::string Tls::*> kTlsKeys[] = {
    {"ssl.ca.location", &Tls::truststore},
    {"ssl.ca.pem", &Tls::trust_pem},
    {"ssl.certificate.location", &Tls::keystore},
    {"ssl.certificate.pem", &Tls::chain_pem},
    {"ssl.endpoint.identification.algorithm", &Tls::endpoint_identification},
    {"ssl.key.location", &Tls::key_file},
    {"ssl.key.password", &Tls::key_password},
    {"ssl.key.pem", &Tls::key_pem},
    {"ssl.keystore.certificate.chain", &Tls::chain_pem},
    {"ssl.keystore.key", &Tls::key_pem},
    {"ssl.keystore.location", &Tls::keystore},
    {"ssl.keystore.password", &Tls::keystore_password},
    {"ssl.truststore.certificates", &Tls::trust_pem},
    {"ssl.truststore.location", &Tls::truststore},
    {"ssl.truststore.password", &Tls::truststore_password}};

// Keys for other clients are passed over in a file, but none that is about security.
void check_key(const std::string& key, const std::string& where) {
  std::vector<std::string> known{
      "bootstrap.servers",   "moldau.controllers", "moldau.node.tls.location",
      "security.protocol",   "sasl.mechanism",     "sasl.mechanisms",
      "sasl.username",       "sasl.password",      "sasl.password.file",
      "sasl.token.file",     "sasl.jaas.config",   "ssl.keystore.type",
      "ssl.truststore.type", "ssl.protocol",       "ssl.enabled.protocols"};
  for (const auto& each : kTlsKeys) known.emplace_back(each.first);
  if (std::ranges::count(known, key) > 0) return;
  const auto near = nearest(key, known);
  if (!near && where != "-X" && !key.starts_with("ssl.") && !key.starts_with("sasl.")) return;
  throw usage_failure(fmt::format("{}: unknown key {}", where, key.substr(0, key.find(' '))),
                      near ? "did you mean " + *near + "?" : "see `moldau profile --help`");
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

std::string value_in(const Properties& profile, std::string_view key,
                     const std::string& otherwise = "") {
  const auto at = profile.find(key);
  return at == profile.end() ? otherwise : at->second;
}

std::string in_capitals(std::string text) {
  for (char& each : text) each = static_cast<char>(std::toupper(static_cast<unsigned char>(each)));
  return text;
}

// A login goes over TLS unless it is said otherwise.
std::string protocol_in(const Properties& profile) {
  const auto has = [&](std::string_view start) {
    return std::ranges::any_of(profile,
                               [&](const auto& each) { return each.first.starts_with(start); });
  };
  return in_capitals(value_in(profile, "security.protocol",
                              has("sasl.")  ? "SASL_SSL"
                              : has("ssl.") ? "SSL"
                                            : "PLAINTEXT"));
}

std::string login_part(const Properties& profile, const std::string& part) {
  const auto jaas = auth::parse_jaas(value_in(profile, "sasl.jaas.config", "Module required;"));
  if (!jaas)
    throw usage_failure("sasl.jaas.config cannot be read",
                        R"(its form is: Module required username="..." password="...";)");
  return value_in(profile, "sasl." + part, value_in(*jaas, part));
}

void read_login(const Properties& profile, bool may_ask, Security& to) {
  to.token_file = value_in(profile, "sasl.token.file");
  const std::string mechanism =
      value_in(profile, "sasl.mechanism", to.token_file.empty() ? "SCRAM-SHA-512" : "OAUTHBEARER");
  to.mechanism = auth::mechanism_named(in_capitals(mechanism));
  if (!to.mechanism)
    throw usage_failure("sasl.mechanism " + mechanism + " is not known",
                        "it is SCRAM-SHA-512, SCRAM-SHA-256, PLAIN or OAUTHBEARER");
  if (to.mechanism == auth::Mechanism::kOauthBearer) {
    if (to.token_file.empty()) throw usage_failure("OAUTHBEARER needs sasl.token.file");
    return;
  }
  to.user = login_part(profile, "username");
  if (to.user.empty()) throw usage_failure(mechanism + " needs sasl.username");
  const char* given = std::getenv("MOLDAU_PASSWORD");
  to.password = given != nullptr && *given != '\0' ? given : login_part(profile, "password");
  if (profile.contains("sasl.password.file")) {
    const auto read = host::read_secret(value_in(profile, "sasl.password.file"));
    if (!read) throw usage_failure("sasl.password.file: " + read.error());
    to.password = *read;
  }
  if (to.password.empty() && may_ask)
    to.password = ask_secret("Password of " + to.user + ": ").value_or("");
  if (to.password.empty())
    throw usage_failure("the password of " + to.user + " is missing",
                        "give -X sasl.password.file=FILE, or MOLDAU_PASSWORD");
}

void list_profiles(Context& context) {
  Table table({{"PROFILE"}, {"BROKERS"}, {"PROTOCOL"}, {"USER"}});
  Json all = Json::array();
  for (const auto& [title, profile] :
       access(profiles_file().c_str(), F_OK) == 0 ? read_sections(profiles_file()) : Sections()) {
    if (title.empty()) continue;
    const std::vector row{title, value_in(profile, "bootstrap.servers"), protocol_in(profile),
                          login_part(profile, "username")};
    table.add(row);
    all.push_back(
        {{"profile", row[0]}, {"brokers", row[1]}, {"protocol", row[2]}, {"user", row[3]}});
  }
  if (context.json()) return context.print_json(all);
  if (table.empty())
    return context.remark("no profiles in " + profiles_file() + ": see `moldau profile --help`");
  context.print(table.draw(context.color()));
}

void put_setting(Properties& to, const std::string& key, const std::string& value) {
  for (const auto& [name, member] : kTlsKeys) {
    if (name != key) continue;
    for (const auto& other : kTlsKeys) {
      if (other.second == member) to.erase(std::string(other.first));
    }
  }
  to[key == "sasl.mechanisms" ? "sasl.mechanism" : key] = value;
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
      put_setting(all, key, value);
    }
  }
  for (const std::string& each : sets) {
    const auto pair = parse_pair(each);
    if (!pair) throw usage_failure("-X takes KEY=VALUE");
    const std::string& key = pair->first;
    check_key(key, "-X");
    if (key.ends_with(".password") || key == "sasl.jaas.config" || key == "ssl.key.pem" ||
        key == "ssl.keystore.key") {
      throw usage_failure("-X " + key + ": everybody can see a command line",
                          "put it into a profile, or use sasl.password.file or MOLDAU_PASSWORD");
    }
    if (key == "sasl.username" &&
        pair->second != login_part(all, "username")) {  // the password is another's
      all.erase("sasl.password");
      all.erase("sasl.jaas.config");
    }
    put_setting(all, key, pair->second);
  }
  return all;
}

Security security_of(const Properties& profile, bool may_ask) {
  Security security{.node_folder = value_in(profile, "moldau.node.tls.location")};
  const std::string protocol = protocol_in(profile);
  if (protocol != "PLAINTEXT" && protocol != "SSL" && protocol != "SASL_PLAINTEXT" &&
      protocol != "SASL_SSL") {
    throw usage_failure("security.protocol " + protocol + " is not known",
                        "it is PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL");
  }
  if (protocol.ends_with("SSL")) {
    Tls tls{.protocols = config::split_list(value_in(profile, "ssl.enabled.protocols"))};
    for (const auto& [key, member] : kTlsKeys) tls.*member = value_in(profile, key, tls.*member);
    if (tls.endpoint_identification == "none") tls.endpoint_identification.clear();
    const auto made = host::TlsContext::make(std::move(tls), host::TlsContext::Side::kClient);
    if (!made) throw usage_failure(made.error());
    security.tls = *made;
  }
  if (protocol.starts_with("SASL")) read_login(profile, may_ask, security);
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
  CLI::App* profile = root.add_subcommand("profile", "Clusters and how to get into them");
  profile->require_subcommand(1);
  profile->footer("Write them into " + profiles_file() + R"(, and choose one with --profile:

  [prod]
  bootstrap.servers=kafka.example:9092
  security.protocol=SASL_SSL
  ssl.ca.location=/etc/kafka/ca.crt
  sasl.mechanism=SCRAM-SHA-512
  sasl.username=alice

The password comes from sasl.password.file, MOLDAU_PASSWORD, sasl.password or the terminal.
A token: sasl.token.file. A certificate: ssl.keystore.location (PEM, PKCS12 or a folder).
--profile also takes a file of properties for Java's clients or librdkafka.)");
  CLI::App* list = profile->add_subcommand("list", "Show the profiles, without their secrets");
  context.add_json_option(*list);
  list->callback([&context] { list_profiles(context); });
}

}  // namespace cli
