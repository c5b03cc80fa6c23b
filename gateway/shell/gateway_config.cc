#include "gateway/shell/gateway_config.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <memory>

#include "common/auth/jaas.h"
#include "common/base/suggest.h"
#include "common/base/text.h"
#include "common/base/version.h"
#include "common/client/address.h"
#include "common/config/client_tls.h"
#include "common/config/load/properties.h"
#include "common/config/load/text_file.h"
#include "common/host/entropy.h"
#include "common/host/resources.h"
#include "common/host/secret_file.h"
#include "gateway/shell/console_config.h"
#include "gateway/shell/value_reader.h"

namespace gateway {
namespace {

constexpr std::pair<std::string_view, std::string_view> kDefaults[] = {
    {"anonymous.enable", "false"},
    {"bootstrap.servers", "127.0.0.1:9092"},
    {"caller.sasl.mechanism", ""},
    {"client.id", "moldau-gateway"},
    {"client.rack", ""},
    {"client.rack.file", ""},
    {"console.charts.interval.ms", "30000"},
    {"console.cluster.color", ""},
    {"console.cluster.name", ""},
    {"console.enable", "true"},
    {"console.read.only", "false"},
    {"console.session.secret.file", ""},
    {"http.allowed.hosts", ""},
    {"http.allowed.origins", ""},
    {"http.listen", "127.0.0.1:8081"},
    {"http.path.prefix", ""},
    {"http.responses.max.bytes", "100663296"},
    {"http.tls.location", ""},
    {"log.format", ""},
    {"log.level", "info"},
    {"memory.bytes", "0"},
    {"oidc.audience", ""},
    {"oidc.ca.file", ""},
    {"oidc.client.id", ""},
    {"oidc.client.secret.file", ""},
    {"oidc.issuer.url", ""},
    {"oidc.prompt", ""},
    {"oidc.provider.name", "single sign-on"},
    {"oidc.redirect.url", ""},
    {"oidc.scopes", "openid profile email offline_access"},
    {"oidc.token", "access"},
    {"partitioner.rack.aware", "false"},
    {"read.only", "false"},
    {"request.timeout.ms", "30000"},
    {"sasl.jaas.config", "Module required;"},
    {"sasl.mechanism", "SCRAM-SHA-512"},
    {"sasl.password", ""},
    {"sasl.password.file", ""},
    {"sasl.token.file", ""},
    {"sasl.username", ""},
    {"schemas.compatibility", "BACKWARD"},
    {"schemas.max.bytes", "536870912"},
    {"schemas.topic", "_schemas"},
    {"schemas.topic.replication.factor", "-1"},
    {"security.protocol", "PLAINTEXT"},
    {"shutdown.delay.ms", "0"},
    // The content of a store tells its type.
    {"ssl.keystore.type", ""},
    {"ssl.truststore.type", ""},
};
// A shorter secret could be guessed from a cookie.
constexpr std::size_t kSessionSecretSizeMin = 16;
// The file with the rack is read again after this time.
constexpr std::chrono::seconds kRackFileAgeMax{1};

std::string variable_of(std::string_view key) {
  std::string name = "MOLDAU_GATEWAY_" + base::to_upper(std::string(key));
  std::ranges::replace(name, '.', '_');
  return name;
}

void read_listener(ValueReader& in, GatewayConfig& to) {
  std::string listen(base::trim(in.text("http.listen")));
  if (listen.starts_with(':')) listen = "0.0.0.0" + listen;
  const auto addresses = client::parse_addresses(listen);
  const bool has_port = listen.contains(':') && !listen.ends_with(']');
  if (addresses && addresses->size() == 1 && has_port) {
    to.listen = addresses->front();
  } else {
    in.refuse("http.listen", "\"" + listen + "\" is not HOST:PORT, such as 0.0.0.0:8081");
  }
  if (const std::string folder = in.text("http.tls.location"); !folder.empty())
    to.server_tls = config::TlsSettings{.keystore = folder};
  Settings& settings = to.gateway.settings;
  settings.memory_size = in.number<std::size_t>("memory.bytes", 0, INT64_MAX);
  if (settings.memory_size == 0) settings.memory_size = host::usable_resources().memory_bytes;
  constexpr std::string_view kResponses = "http.responses.max.bytes";
  const auto responses = in.number<std::size_t>(kResponses, 1 << 20, INT32_MAX);
  to.gateway.responses_size_max =
      in.has(kResponses) ? responses : settings.scaled_to_memory(responses);
  settings.uses_tls = to.server_tls.has_value();
  settings.allowed_hosts = in.list("http.allowed.hosts");
  if (std::ranges::any_of(settings.allowed_hosts, [](auto& host) { return host.contains('/'); }))
    in.refuse("http.allowed.hosts", "write names such as kafka.example.com, and no URLs");
  settings.allowed_hosts.push_back(to.listen.host);
  settings.allowed_origins = in.list("http.allowed.origins");
  for (const std::string& origin : settings.allowed_origins) {
    if (origin != "*" && !origin.contains("://"))
      in.refuse("http.allowed.origins", "write " + origin + " with its scheme, such as https://");
  }
}

auth::Mechanism read_mechanism(ValueReader& in, std::string_view key) {
  return auth::mechanism_named(
             in.one_of(key, {"SCRAM-SHA-512", "SCRAM-SHA-256", "PLAIN", "OAUTHBEARER"}))
      .value_or(auth::Mechanism::kScramSha512);
}

client::Credentials read_own_identity(ValueReader& in) {
  client::Credentials own{.mechanism = read_mechanism(in, "sasl.mechanism"),
                          .entropy = host::system_secret};
  if (own.mechanism == auth::Mechanism::kOauthBearer) {
    if (!in.has("sasl.token.file")) in.refuse("sasl.token.file", "OAUTHBEARER needs this key");
    own.token = [file = in.text("sasl.token.file")] { return host::read_secret(file); };
    return own;
  }
  auto jaas = auth::parse_jaas(in.text("sasl.jaas.config"));
  if (!jaas) {
    in.refuse("sasl.jaas.config", R"(its form is: Module required username=".." password="..";)");
    return own;
  }
  own.user = in.has("sasl.username") ? in.text("sasl.username") : (*jaas)["username"];
  own.password = in.has("sasl.password") ? in.text("sasl.password") : (*jaas)["password"];
  if (in.has("sasl.password.file")) {
    own.password = in.secret_in_file("sasl.password.file");
  } else if (own.password.empty()) {
    in.refuse("sasl.password.file", "the gateway's own user needs this key or sasl.password");
  }
  if (own.user.empty())
    in.refuse("sasl.username", "the gateway needs a user of its own for the topic of the schemas");
  return own;
}

// The operator fills the file only once the Pod has a Node, which can be after the gateway's start.
void read_rack(ValueReader& in, client::Client::Options& to) {
  to.partitions_by_rack = in.flag("partitioner.rack.aware");
  if (in.has("client.rack")) {
    to.rack = [rack = std::string(base::trim(in.text("client.rack")))] { return rack; };
  } else if (in.has("client.rack.file")) {
    const std::string file = in.text("client.rack.file");
    if (const auto text = host::read_small_file(file); !text)
      in.refuse("client.rack.file", text.error());
    using Clock = std::chrono::steady_clock;
    const auto known = std::make_shared<std::pair<Clock::time_point, std::string>>();
    to.rack = [file, known] {
      auto& [expires_at, rack] = *known;
      if (const auto now = Clock::now(); now >= expires_at) {
        expires_at = now + kRackFileAgeMax;
        rack = host::read_secret(file).value_or("");
      }
      return rack;
    };
  }
}

void read_brokers(ValueReader& in, GatewayConfig& to) {
  CallerPool::Options& callers = to.gateway.callers;
  auto bootstrap = client::parse_addresses(in.text("bootstrap.servers"));
  if (!bootstrap) in.refuse("bootstrap.servers", bootstrap.error());
  callers.entropy = host::system_secret;
  callers.client = {
      .bootstrap = bootstrap.value_or(std::vector<io::Address>()),
      .timeout = std::chrono::milliseconds(in.number("request.timeout.ms", 1000, 600'000)),
      .connection = {.client_id = in.text("client.id"),
                     .software_name = "moldau-gateway",
                     .software_version = base::release_version()}};
  const std::string_view protocol =
      in.one_of("security.protocol", {"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"});
  config::TlsSettings tls;
  for (const auto& [key, setting] : config::kClientTlsKeys) {
    if (!in.has(key)) continue;
    tls.*setting = in.text(key);
    if (!protocol.ends_with("SSL")) in.refuse(key, "it needs security.protocol SSL or SASL_SSL");
  }
  if (protocol.ends_with("SSL")) to.client_tls = tls;
  to.gateway.allows_anonymous = in.flag("anonymous.enable");
  if (protocol.starts_with("SASL")) {
    const client::Credentials own = read_own_identity(in);
    if (own.mechanism != auth::Mechanism::kOauthBearer) callers.password_mechanism = own.mechanism;
    if (in.has("caller.sasl.mechanism"))
      callers.password_mechanism = read_mechanism(in, "caller.sasl.mechanism");
    if (callers.password_mechanism == auth::Mechanism::kOauthBearer)
      in.refuse("caller.sasl.mechanism", "it is for passwords; tokens always use OAUTHBEARER");
    callers.client.connection.credentials = own;
  } else if (in.has("sasl.username") || in.has("sasl.jaas.config") || in.has("sasl.token.file")) {
    in.refuse("security.protocol", "the sasl keys need SASL_SSL or SASL_PLAINTEXT");
  } else if (!(tls.keystore + tls.chain_pem).empty() && !to.gateway.allows_anonymous) {
    in.refuse("security.protocol",
              "without SASL, every caller would act with the gateway's client certificate; use a "
              "listener with SASL, or set anonymous.enable=true if that is intended");
  }
}

void read_features(ValueReader& in, GatewayConfig& to) {
  Settings& settings = to.gateway.settings;
  settings.is_read_only = in.flag("read.only");
  settings.has_console = in.flag("console.enable");
  settings.is_console_read_only = in.flag("console.read.only");
  settings.chart_interval =
      std::chrono::milliseconds(in.number("console.charts.interval.ms", 0, 600'000));
  if (constexpr std::string_view kKey = "console.session.secret.file"; in.has(kKey)) {
    const std::string& secret = to.gateway.session_secret = in.secret_in_file(kKey);
    if (!secret.empty() && secret.size() < kSessionSecretSizeMin)
      in.refuse(kKey, "the secret has fewer than 16 bytes");
  }
  settings.schemas_topic = base::trim(in.text("schemas.topic"));
  if (settings.schemas_topic.empty()) in.refuse("schemas.topic", "the name is empty");
  settings.schemas_replication_factor =
      static_cast<std::int16_t>(in.number("schemas.topic.replication.factor", -1, INT16_MAX));
  if (settings.schemas_replication_factor == 0)
    in.refuse("schemas.topic.replication.factor", "a topic needs at least one replica");
  settings.schemas_size_max =
      static_cast<std::size_t>(in.number("schemas.max.bytes", 1, INT32_MAX));
  settings.schemas_compatibility =
      in.one_of("schemas.compatibility", {"BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD",
                                          "FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE", "NONE"});
  to.shutdown_delay = std::chrono::milliseconds(in.number("shutdown.delay.ms", 0, 600'000));
  using Diag = host::ConsoleDiag;
  to.log.level = Diag::parse_level(in.one_of("log.level", {"debug", "info", "warn", "error"}))
                     .value_or(Diag::Level::kInfo);
  if (in.has("log.format")) {
    const bool is_text = in.one_of("log.format", {"text", "json"}) == "text";
    to.log.format = is_text ? Diag::Format::kText : Diag::Format::kJson;
  }
}

}  // namespace

std::vector<std::string> config_keys() {
  std::vector<std::string> keys;
  for (const auto& each : kDefaults) keys.emplace_back(each.first);
  for (const auto& each : config::kClientTlsKeys) keys.emplace_back(each.first);
  return keys;
}

std::expected<ConfigValues, std::string> gather_config(const std::string& file,
                                                       const std::vector<std::string>& sets) {
  ConfigValues values;
  if (!file.empty()) {
    const auto text = host::read_small_file(file);
    if (!text) return std::unexpected(text.error());
    const auto properties = config::read_properties(config::decoded_text(*text));
    if (!properties) return std::unexpected(file + ": " + properties.error());
    for (const config::Property& each : *properties) {
      if (!each.key.empty()) values[each.key] = each.value;
    }
  }
  // Other variables with this prefix are ignored, because Kubernetes derives some from a Service
  // named moldau-gateway.
  for (const std::string& key : config_keys()) {
    if (const char* value = std::getenv(variable_of(key).c_str())) values[key] = value;
  }
  for (const std::string& set : sets) {
    const std::size_t equals = set.find('=');
    if (equals == std::string::npos) return std::unexpected("--set needs KEY=VALUE");
    values[set.substr(0, equals)] = set.substr(equals + 1);
  }
  return values;
}

std::expected<GatewayConfig, std::string> parse_config(const ConfigValues& values) {
  // Templates often leave a value empty, which means the default. For this key it has a meaning.
  ConfigValues given = values;
  std::erase_if(given, [](const auto& each) {
    return each.second.empty() && each.first != "ssl.endpoint.identification.algorithm";
  });
  ValueReader in(given, kDefaults);
  const std::vector<std::string> known = config_keys();
  for (const auto& [key, value] : values) {
    if (std::ranges::count(known, key) > 0) continue;
    const auto near = base::nearest(key, known);
    in.refuse(key, "the key is unknown" + (near ? "; did you mean " + *near + "?" : ""));
  }
  GatewayConfig config;
  read_listener(in, config);
  read_brokers(in, config);
  read_rack(in, config.gateway.callers.client);
  read_features(in, config);
  read_path_prefix(in, config.gateway.settings);
  read_cluster_label(in, config.gateway.settings);
  read_identity_provider(in, config.gateway);
  if (!in.errors().empty()) return std::unexpected(base::join(in.errors(), "\n"));
  return config;
}

}  // namespace gateway
