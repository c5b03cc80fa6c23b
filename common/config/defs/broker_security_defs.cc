// Configs of security and quotas that hold for a whole node.
#include "common/auth/split.h"
#include "common/config/security_config.h"
#include "common/config/store.h"
#include "common/config/tables.h"

namespace config {
namespace {

constexpr std::string_view kAuthorizers[] = {
    "moldau", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "kafka.security.authorizer.AclAuthorizer", ""};
constexpr std::string_view kNodeModes[] = {"accept", "use", "require"};

std::optional<std::string> check_ip_limits(std::string_view text) {
  if (parse_ip_limits(text)) return std::nullopt;
  return "Value must be of the form ADDRESS:COUNT,... with IP addresses";
}

std::optional<std::string> check_principals(std::string_view text) {
  for (const std::string_view each : auth::split(text, ';')) {
    const bool is_bare = !auth::trimmed(each).empty() && !each.contains(':');
    if (is_bare || each.contains(",User:")) return "Value must be of the form User:alice;User:bob";
  }
  return std::nullopt;
}

constexpr Def kDefs[] = {
    {.name = "allow.everyone.if.no.acl.found",
     .type = Type::kBoolean,
     .default_value = "false",
     .level = 3,
     .store = to<&SecurityConfig::open_without_rules>,
     .documentation = "Whether a resource that no ACL names is open to all."},
    {.name = "authorizer.class.name",
     .type = Type::kString,
     .default_value = "",
     .allowed = {.one_of = kAuthorizers},
     .level = 3,
     .default_at_any_level = true,
     .documentation = "Switches ACLs on: moldau, or the name of Kafka's class."},
    {.name = "connection.failed.authentication.delay.ms",
     .type = Type::kInt,
     .default_value = "100",
     .allowed = {.min = 0},
     .level = 3,
     .store = to<&SecurityConfig::failed_login_delay_ms>,
     .documentation = "Time that the answer to a failed login waits."},
    {.name = "controller.quota.window.num",
     .type = Type::kInt,
     .default_value = "11",
     .allowed = {.min = 1, .max = 1000},
     .level = 3,
     .store = to<&SecurityConfig::mutation_samples>,
     .documentation = "Samples in the burst of controller_mutation_rate."},
    {.name = "controller.quota.window.size.seconds",
     .type = Type::kInt,
     .default_value = "1",
     .allowed = {.min = 1, .max = 3600},
     .level = 3,
     .store = to<&SecurityConfig::mutation_sample_seconds>,
     .documentation = "Length of one of those samples."},
    {.name = "max.connection.creation.rate",
     .type = Type::kInt,
     .default_value = "2147483647",
     .allowed = {.min = 1},
     .change = Change::kClusterWide,
     .level = 3,
     .default_at_any_level = true,
     .documentation = "Most new connections in a second; further ones wait."},
    {.name = "max.connections.per.ip",
     .type = Type::kInt,
     .default_value = "2147483647",
     .allowed = {.min = 0},
     .change = Change::kClusterWide,
     .level = 3,
     .default_at_any_level = true,
     .documentation = "Most connections from one address."},
    {.name = "max.connections.per.ip.overrides",
     .type = Type::kString,
     .default_value = "",
     .allowed = {.check = check_ip_limits},
     .change = Change::kClusterWide,
     .level = 3,
     .default_at_any_level = true,
     .documentation = "Addresses with their own max.connections.per.ip."},
    {.name = "moldau.first.user.name",
     .type = Type::kString,
     .default_value = "admin",
     .allowed = {.non_empty = true},
     .level = 3,
     .store = to<&SecurityConfig::first_user>,
     .documentation = "The user that moldau.first.user.password.file is for."},
    {.name = "moldau.first.user.password.file",
     .type = Type::kString,
     .level = 3,
     .store = to<&SecurityConfig::first_password_file>,
     .documentation =
         "File with a password. A controller that begins to lead makes the user if it is missing."},
    {.name = "moldau.login.pending.max",
     .type = Type::kInt,
     .default_value = "10240",
     .allowed = {.min = 1},
     .level = 3,
     .store = to<&SecurityConfig::logins_pending_max>,
     .documentation = "Most unfinished handshakes and logins; one more ends the oldest."},
    {.name = "moldau.login.timeout.ms",
     .type = Type::kInt,
     .default_value = "10000",
     .allowed = {.min = 1},
     .level = 3,
     .store = to<&SecurityConfig::login_timeout_ms>,
     .documentation = "Time for a TLS handshake and a login together."},
    {.name = "moldau.metrics.token.file",
     .type = Type::kString,
     .level = 3,
     .store = to<&SecurityConfig::metrics_token_file>,
     .documentation = "File with the bearer token that /metrics asks for."},
    {.name = "moldau.node.tls.location",
     .type = Type::kString,
     .level = 3,
     .store = to<&SecurityConfig::node_tls_folder>,
     .documentation = "Folder with tls.crt, tls.key and ca.crt, for mutual TLS between nodes."},
    {.name = "moldau.node.tls.mode",
     .type = Type::kString,
     .default_value = "require",
     .allowed = {.one_of = kNodeModes},
     .level = 3,
     .documentation =
         "Whether this node only accepts TLS from others, also uses it, or requires it."},
    {.name = "quota.window.num",
     .type = Type::kInt,
     .default_value = "11",
     .allowed = {.min = 1, .max = 1000},
     .level = 3,
     .store = to<&SecurityConfig::quota_samples>,
     .documentation = "Samples over which the rates of quotas are measured."},
    {.name = "quota.window.size.seconds",
     .type = Type::kInt,
     .default_value = "1",
     .allowed = {.min = 1, .max = 3600},
     .level = 3,
     .store = to<&SecurityConfig::quota_sample_seconds>,
     .documentation = "Length of one of those samples."},
    {.name = "sasl.mechanism.inter.broker.protocol",
     .type = Type::kString,
     .default_value = "GSSAPI",
     .level = 3,
     .documentation = "Not used: brokers know each other by certificates."},
    {.name = "sasl.server.max.receive.size",
     .type = Type::kInt,
     .default_value = "524288",
     .allowed = {.min = 1024, .max = 4194304},
     .level = 3,
     .store = to<&SecurityConfig::login_bytes_max>,
     .documentation = "Largest request before a login."},
    {.name = "security.inter.broker.protocol",
     .type = Type::kString,
     .default_value = "PLAINTEXT",
     .level = 3,
     .default_at_any_level = true,
     .documentation =
         "Names the listener between brokers, where inter.broker.listener.name does not."},
    {.name = "super.users",
     .type = Type::kString,
     .default_value = "",
     .allowed = {.check = check_principals},
     .level = 3,
     .documentation = "Principals that may do everything, with semicolons between them."},
};

}  // namespace

std::span<const Def> security_defs() { return kDefs; }

}  // namespace config
