#include "common/config/load/image_variables.h"

#include <algorithm>
#include <map>

#include "common/auth/jaas_file.h"
#include "common/config/def.h"
#include "common/config/load/text_file.h"

namespace config {
namespace {

constexpr const char* kJavaOptions[] = {"KAFKA_OPTS", "EXTRA_ARGS", "JAVA_TOOL_OPTIONS"};
constexpr std::string_view kImageVariables[] = {"KAFKA_CERTIFICATE_PASSWORD",
                                                "KAFKA_CLIENT_PASSWORDS",
                                                "KAFKA_CLIENT_USERS",
                                                "KAFKA_INTER_BROKER_PASSWORD",
                                                "KAFKA_INTER_BROKER_USER",
                                                "KAFKA_SSL_KEY_CREDENTIALS",
                                                "KAFKA_SSL_KEYSTORE_CREDENTIALS",
                                                "KAFKA_SSL_KEYSTORE_FILENAME",
                                                "KAFKA_SSL_TRUSTSTORE_CREDENTIALS",
                                                "KAFKA_SSL_TRUSTSTORE_FILENAME",
                                                "KAFKA_TLS_TYPE"};
// The images of Apache and Confluent, and that of Bitnami, look for files in these directories.
constexpr const char* kSecretsFolder = "/etc/kafka/secrets/";
constexpr const char* kBitnamiFolders[] = {"/bitnami/kafka/config/certs/",
                                           "/opt/bitnami/kafka/config/certs/"};

std::string prefix_of(const Listener& listener) {
  std::string name = listener.name;
  for (char& c : name) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return "listener.name." + name + ".";
}

std::vector<std::string> bitnami_list(std::string text) {
  std::ranges::replace_if(text, [](char c) { return c == ';' || c == ' '; }, ',');
  std::vector<std::string> words = split_list(text);
  std::erase(words, "");
  return words;
}

class ImageVariables {
 public:
  ImageVariables(const LoadInput& input, Loaded& all)
      : input_(input), all_(all), listeners_(listeners_in(all.values)) {
    for (const auto& [name, value] : input.environment) {
      if (!value.empty()) variables_[name] = value;
    }
  }

  void apply() {
    const auto uses_tls = [](const Listener& each) { return each.protocol.ends_with("SSL"); };
    if (std::ranges::any_of(listeners_, uses_tls)) {
      take_secrets_folder();
      take_bitnami_tls();
    }
    if (input_.program != Program::kController) take_jaas_file();
    take_bitnami_users();
  }

 private:
  std::string variable(const std::string& name) const {
    const auto at = variables_.find(name);
    return at == variables_.end() ? "" : at->second;
  }
  std::string setting(const std::string& key) const {
    const auto at = all_.values.find(key);
    return at == all_.values.end() ? "" : at->second.value;
  }
  void fail(const std::string& origin, const std::string& why) {
    all_.errors.push_back(origin + ": " + why);
  }
  // Sets the key, unless it is already set or the value is empty.
  void offer(const std::string& key, const std::string& value, const std::string& origin) {
    if (value.empty() || all_.values.contains(key)) return;
    const auto parsed = parse_value(*find(Resource::kBroker, key), value);
    if (!parsed) return fail(origin, parsed.error().message);
    all_.values[key] = {*parsed, origin};
  }

  std::expected<std::string, std::string> read(const std::string& path) const {
    if (!input_.read_file) return std::unexpected("cannot read " + path);
    return input_.read_file(path);
  }
  // Returns the file's text without its line end.
  std::string required_text(const std::string& path, const std::string& origin) {
    const auto bytes = read(path);
    if (!bytes) fail(origin, bytes.error());
    std::string text = decoded_text(bytes.value_or(""));
    return text.erase(text.find_last_not_of("\r\n") + 1);
  }
  // A controller may share its variables with a broker, but needs none of its TLS files.
  std::string text_of(const std::string& path, const std::string& origin) {
    return input_.program == Program::kController ? "" : required_text(path, origin);
  }
  // Bitnami's image also takes NAME_FILE.
  std::string secret(const std::string& name) {
    const std::string path = variable(name + "_FILE");
    return path.empty() ? variable(name) : required_text(path, name + "_FILE");
  }

  // The images prefer these to the other variables if a listener's name ends with SSL.
  void take_secrets_folder() {
    const bool wins = setting("advertised.listeners").contains("SSL://");
    for (const auto& [name, key] : std::map<std::string, std::string>{
             {"KAFKA_SSL_KEYSTORE_FILENAME", "ssl.keystore.location"},
             {"KAFKA_SSL_KEYSTORE_CREDENTIALS", "ssl.keystore.password"},
             {"KAFKA_SSL_KEY_CREDENTIALS", "ssl.key.password"},
             {"KAFKA_SSL_TRUSTSTORE_FILENAME", "ssl.truststore.location"},
             {"KAFKA_SSL_TRUSTSTORE_CREDENTIALS", "ssl.truststore.password"}}) {
      if (variable(name).empty()) continue;
      const std::string path = kSecretsFolder + variable(name);
      if (const auto given = all_.values.find(key); given != all_.values.end()) {
        if (!wins || !given->second.origin.starts_with("KAFKA_") || !read(path)) continue;
        all_.values.erase(given);
      }
      offer(key, key.ends_with("location") ? path : text_of(path, name), name);
    }
  }

  std::string bitnami_path(const std::string& file) const {
    const std::string mounted = kBitnamiFolders[0] + file;
    return read(mounted) ? mounted : kBitnamiFolders[1] + file;
  }

  void take_bitnami_tls() {
    offer("ssl.client.auth", variable("KAFKA_TLS_CLIENT_AUTH"), "KAFKA_TLS_CLIENT_AUTH");
    for (const Listener& each : listeners_) {
      const std::string name = "KAFKA_TLS_" + each.name + "_CLIENT_AUTH";
      offer(prefix_of(each) + "ssl.client.auth", variable(name), name);
    }
    const std::string password = secret("KAFKA_CERTIFICATE_PASSWORD");
    for (const char* key : {"ssl.key.password", "ssl.keystore.password", "ssl.truststore.password"})
      offer(key, password, "KAFKA_CERTIFICATE_PASSWORD");
    const std::string type = variable("KAFKA_TLS_TYPE");
    if (type.empty() && password.empty()) return;
    const bool is_pem = type == "PEM" || type == "pem";
    const std::string origin = type.empty() ? "KAFKA_CERTIFICATE_PASSWORD" : "KAFKA_TLS_TYPE";
    std::string trust = variable("KAFKA_TLS_TRUSTSTORE_FILE");
    if (trust.empty())
      trust = bitnami_path(is_pem ? "kafka.truststore.pem" : "kafka.truststore.jks");
    if (read(trust) && setting("ssl.truststore.certificates").empty())
      offer("ssl.truststore.location", trust, origin);
    if (!setting("ssl.keystore.location").empty() || !setting("ssl.keystore.key").empty()) return;
    offer("ssl.client.auth", "required", origin);  // That image has this default.
    if (!is_pem || input_.program == Program::kController)
      return offer("ssl.keystore.location", bitnami_path("kafka.keystore.jks"), origin);
    offer("ssl.keystore.key", text_of(bitnami_path("kafka.keystore.key"), origin), origin);
    offer("ssl.keystore.certificate.chain", text_of(bitnami_path("kafka.keystore.pem"), origin),
          origin);
  }

  std::string mechanisms_of(const Listener& listener) const {
    const std::string own = setting(prefix_of(listener) + "sasl.enabled.mechanisms");
    return own.empty() ? setting("sasl.enabled.mechanisms") : own;
  }
  // Returns the listeners that may use SASL/PLAIN and have no users of their own.
  std::vector<Listener> listeners_without_users() const {
    const auto shared = auth::parse_jaas(setting("sasl.jaas.config")).value_or(auth::JaasOptions());
    if (std::ranges::any_of(shared,
                            [](const auto& each) { return each.first.starts_with("user_"); }))
      return {};
    std::vector<Listener> found = listeners_;
    std::erase_if(found, [&](const Listener& each) {
      const std::string mechanisms = mechanisms_of(each);
      return !each.protocol.starts_with("SASL") ||
             (!mechanisms.empty() && !mechanisms.contains("PLAIN")) ||
             all_.values.contains(prefix_of(each) + "plain.sasl.jaas.config") ||
             all_.values.contains(prefix_of(each) + "sasl.jaas.config");
    });
    return found;
  }

  std::expected<auth::JaasSections, std::string> read_jaas(const std::string& path) const {
    const auto bytes = read(path);
    if (!bytes) return std::unexpected(bytes.error());
    auto sections = auth::parse_jaas_file(decoded_text(*bytes));
    if (!sections) return std::unexpected(path + ", " + sections.error());
    return sections;
  }

  // This is no error: the variable may be left over from Kafka, and nobody gains access by it.
  // `moldau config import` looks for these words.
  void ignore_jaas_file(const std::string& origin, const std::string& why) {
    all_.notes.push_back(origin + ": the JAAS file is ignored: " + why);
  }

  void take_jaas_file() {
    for (const char* name : kJavaOptions) {
      const auto path = jaas_file_in(variable(name));
      if (!path) continue;
      const auto listeners = listeners_without_users();
      if (listeners.empty()) return;
      const auto sections = read_jaas(*path);
      if (!sections) return ignore_jaas_file(name, sections.error());
      for (const Listener& each : listeners) take_section(*sections, each, name);
      return;
    }
  }

  void take_section(const auth::JaasSections& sections, const Listener& listener,
                    const std::string& origin) {
    const std::string prefix = prefix_of(listener);
    auto at =
        sections.find(prefix.substr(prefix.size() - listener.name.size() - 1) + "KafkaServer");
    if (at == sections.end()) at = sections.find("KafkaServer");
    if (at == sections.end())
      return all_.notes.push_back(origin + ": the JAAS file has no section KafkaServer");
    const auth::JaasOptions users = auth::plain_users_of(at->second);
    for (const auto& [option, password] : users) {
      // Taken literally, the reference would be a password that anybody can guess.
      if (password.contains("${"))
        return ignore_jaas_file(origin, option + " refers to a Java system property");
    }
    if (!users.empty())
      offer(prefix + "plain.sasl.jaas.config", auth::plain_jaas_config(users), origin);
  }

  void take_bitnami_users() {
    const std::string origin = "KAFKA_CLIENT_USERS";
    const auto is_sasl = [](const Listener& each) { return each.protocol.starts_with("SASL"); };
    if (variable(origin).empty() ||
        (input_.program != Program::kController && std::ranges::none_of(listeners_, is_sasl)))
      return;
    const auto names = bitnami_list(variable(origin));
    const auto passwords = bitnami_list(secret("KAFKA_CLIENT_PASSWORDS"));
    if (names.size() != passwords.size())
      return fail(origin, "KAFKA_CLIENT_PASSWORDS must have one password for each user");
    auth::JaasOptions users;
    std::string initial;
    for (std::size_t i = 0; i < names.size(); ++i) {
      users["user_" + names[i]] = passwords[i];
      initial += (i == 0 ? "" : ",") + names[i] + ":" + passwords[i];
    }
    offer("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512", origin);
    if (setting("sasl.enabled.mechanisms").contains("SCRAM"))
      offer("moldau.initial.users", initial, origin);
    if (!initial.empty() && setting("moldau.initial.users") == initial) {
      all_.notes.push_back(origin +
                           ": the controllers create these users at the first start; after that, "
                           "only `moldau user` changes their passwords");
    }
    offer_static_users(users, origin);
  }

  // PLAIN accepts SCRAM passwords too. A static entry would outlive a change of such a password.
  void offer_static_users(const auth::JaasOptions& users, const std::string& origin) {
    const std::string peer = variable("KAFKA_INTER_BROKER_USER");
    const std::string peer_password = secret("KAFKA_INTER_BROKER_PASSWORD");
    for (const Listener& each : listeners_without_users()) {
      auth::JaasOptions own = users;
      if (!peer.empty() && each.name == setting("inter.broker.listener.name"))
        own["user_" + peer] = peer_password;
      for (const std::string& stored : split_list(setting("moldau.initial.users")))
        own.erase("user_" + stored.substr(0, stored.find(':')));
      if (!own.empty())
        offer(prefix_of(each) + "plain.sasl.jaas.config", auth::plain_jaas_config(own), origin);
    }
  }

  const LoadInput& input_;
  Loaded& all_;
  const std::vector<Listener> listeners_;
  std::map<std::string, std::string> variables_;  // omits empty variables
};

}  // namespace

bool is_image_variable(std::string_view variable, std::string_view value) {
  if (variable == "KAFKA_OPTS") return jaas_file_in(value).has_value();
  if (variable.starts_with("KAFKA_TLS_") &&
      (variable.ends_with("_CLIENT_AUTH") || variable == "KAFKA_TLS_TRUSTSTORE_FILE"))
    return true;
  if (variable.contains("_PASSWORD") && variable.ends_with("_FILE")) variable.remove_suffix(5);
  return std::ranges::count(kImageVariables, variable) > 0;
}

void apply_image_variables(const LoadInput& input, Loaded& all) {
  ImageVariables(input, all).apply();
}

std::optional<std::string> jaas_file_in(std::string_view java_options) {
  constexpr std::string_view kOption = "-Djava.security.auth.login.config=";
  const std::size_t at = java_options.rfind(kOption);
  if (at == std::string_view::npos) return std::nullopt;
  std::string_view path = java_options.substr(at + kOption.size());
  path.remove_prefix(std::min(path.find_first_not_of("=\"'"), path.size()));
  if (path.starts_with("file://")) path.remove_prefix(7);
  if (path.starts_with("file:")) path.remove_prefix(5);
  return std::string(path.substr(0, path.find_first_of(" \t\r\n\"'")));
}

std::vector<Listener> listeners_in(const GivenValues& values) {
  const BrokerLayers layers{.given = &values};
  const auto text =
      layers.set_value(values.contains("listeners") ? "listeners" : "advertised.listeners");
  return parse_listeners(text.value_or(""),
                         layers.value("listener.security.protocol.map").value_or(""))
      .value_or(std::vector<Listener>());
}

}  // namespace config
