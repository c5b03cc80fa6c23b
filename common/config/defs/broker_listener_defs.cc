// Configs of TLS and logins. Each may be given for one listener, as listener.name.NAME.KEY.
#include "common/config/security_config.h"
#include "common/config/store.h"
#include "common/config/tables.h"

namespace config {
namespace {

constexpr std::string_view kFormerProtocols[] = {"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"};
constexpr std::string_view kMechanisms[] = {"SCRAM-SHA-512", "SCRAM-SHA-256", "PLAIN",
                                            "OAUTHBEARER"};
constexpr std::string_view kClientAuth[] = {"required", "requested", "none"};
constexpr std::string_view kTlsVersions[] = {"TLSv1.2", "TLSv1.3"};
constexpr std::string_view kStoreTypes[] = {"PEM", "PKCS12", "JKS"};
constexpr std::string_view kValidators[] = {
    "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler",
    "org.apache.kafka.common.security.oauthbearer.secured.OAuthBearerValidatorCallbackHandler"};

std::optional<std::string> check_name_rules(std::string_view text) {
  const auto rules = auth::NameRules::parse(text);
  return rules ? std::nullopt : std::optional(rules.error());
}

std::optional<std::string> check_jaas(std::string_view text) {
  if (auth::parse_jaas(text)) return std::nullopt;
  return "Value must be of the form: Module required name=\"value\" ...;";
}

std::optional<std::string> check_url(std::string_view text) {
  if (text.starts_with("https://") || text.starts_with("http://") || text.starts_with("file:"))
    return std::nullopt;
  return "Value must begin with https://, http:// or file:";
}

constexpr Def kDefs[] = {
    {.name = "connections.max.reauth.ms",
     .type = Type::kLong,
     .default_value = "0",
     .allowed = {.min = 0},
     .level = 3,
     .default_at_any_level = true,
     .documentation = "Time after which clients must log in again; 0 is never."},
    {.name = "moldau.former.protocol",
     .type = Type::kString,
     .allowed = {.one_of = kFormerProtocols},
     .level = 3,
     .documentation = "A protocol that the listener takes beside its own, while clients move."},
    {.name = "moldau.jwks.ca.file",
     .type = Type::kString,
     .level = 3,
     .store = to<&KeySetSettings::ca_file>,
     .documentation = "Authorities that sign the server of the key set, if not the system's."},
    {.name = "moldau.jwks.token.file",
     .type = Type::kString,
     .level = 3,
     .store = to<&KeySetSettings::token_file>,
     .documentation = "File with a bearer token for the server of the key set."},
    {.name = "sasl.enabled.mechanisms",
     .type = Type::kList,
     .default_value = "",
     .allowed = {.one_of = kMechanisms},
     .level = 3,
     .default_at_any_level = true,
     .documentation =
         "SASL mechanisms. Empty: SCRAM, PLAIN over TLS, and OAUTHBEARER if there is a key set."},
    {.name = "sasl.jaas.config",
     .type = Type::kPassword,
     .allowed = {.check = check_jaas},
     .level = 3,
     .documentation = "Users of PLAIN beside those of SCRAM, as user_NAME options."},
    {.name = "sasl.oauthbearer.allow.unverified.audience",
     .type = Type::kBoolean,
     .default_value = "false",
     .level = 3,
     .documentation = "Whether tokens for any audience are taken."},
    {.name = "sasl.oauthbearer.allow.unverified.issuer",
     .type = Type::kBoolean,
     .default_value = "false",
     .level = 3,
     .documentation = "Whether tokens of any issuer are taken."},
    {.name = "sasl.oauthbearer.clock.skew.seconds",
     .type = Type::kInt,
     .default_value = "30",
     .allowed = {.min = 0},
     .level = 3,
     .store = to<&auth::TokenRules::skew_seconds>,
     .documentation = "How far the issuer's clock may differ."},
    {.name = "sasl.oauthbearer.expected.audience",
     .type = Type::kList,
     .default_value = "",
     .level = 3,
     .store = to<&auth::TokenRules::audiences>,
     .documentation = "A token must be for one of these."},
    {.name = "sasl.oauthbearer.expected.issuer",
     .type = Type::kString,
     .level = 3,
     .store = to<&auth::TokenRules::issuer>,
     .documentation = "A token must be from this issuer."},
    {.name = "sasl.oauthbearer.jwks.endpoint.refresh.ms",
     .type = Type::kLong,
     .default_value = "3600000",
     .allowed = {.min = 1000, .max = 2147483647},
     .level = 3,
     .store = to<&KeySetSettings::refresh_ms>,
     .documentation = "Time after which the key set is fetched again."},
    {.name = "sasl.oauthbearer.jwks.endpoint.url",
     .type = Type::kString,
     .allowed = {.check = check_url},
     .level = 3,
     .store = to<&KeySetSettings::url>,
     .documentation = "Where the keys are that sign tokens."},
    {.name = "sasl.oauthbearer.sub.claim.name",
     .type = Type::kString,
     .default_value = "sub",
     .allowed = {.non_empty = true},
     .level = 3,
     .store = to<&auth::TokenRules::user_claim>,
     .documentation = "The claim that names the user."},
    {.name = "sasl.server.callback.handler.class",
     .type = Type::kString,
     .allowed = {.one_of = kValidators},
     .level = 3,
     .documentation = "Not needed: tokens are always checked as by Kafka's validator."},
    {.name = "ssl.cipher.suites",
     .type = Type::kList,
     .default_value = "",
     .level = 3,
     .store = to<&TlsSettings::cipher_suites>,
     .documentation = "Cipher suites by their standard names. Empty: AES-GCM and ChaCha20 with "
                      "forward secrecy."},
    {.name = "ssl.client.auth",
     .type = Type::kString,
     .default_value = "none",
     .allowed = {.one_of = kClientAuth},
     .level = 3,
     .default_at_any_level = true,
     .store = to<&TlsSettings::client_auth>,
     .documentation = "Whether clients must show a certificate."},
    {.name = "ssl.enabled.protocols",
     .type = Type::kList,
     .default_value = "TLSv1.2,TLSv1.3",
     .allowed = {.one_of = kTlsVersions},
     .level = 3,
     .store = to<&TlsSettings::protocols>,
     .documentation = "Versions of TLS."},
    {.name = "ssl.endpoint.identification.algorithm",
     .type = Type::kString,
     .default_value = "https",
     .level = 3,
     .store = to<&TlsSettings::endpoint_identification>,
     .documentation =
         "Empty: brokers without node certificates do not check each other's host names."},
    {.name = "ssl.key.password",
     .type = Type::kPassword,
     .level = 3,
     .store = to<&TlsSettings::key_password>,
     .documentation = "Password of an encrypted PEM key."},
    {.name = "ssl.keystore.certificate.chain",
     .type = Type::kPassword,
     .level = 3,
     .store = to<&TlsSettings::chain_pem>,
     .documentation = "The certificate and its chain, as PEM."},
    {.name = "ssl.keystore.key",
     .type = Type::kPassword,
     .level = 3,
     .store = to<&TlsSettings::key_pem>,
     .documentation = "The private key, as PEM."},
    {.name = "ssl.keystore.location",
     .type = Type::kString,
     .level = 3,
     .store = to<&TlsSettings::keystore>,
     .documentation =
         "Key and certificate: a file of PEM or PKCS12, or a folder with tls.key and tls.crt."},
    {.name = "ssl.keystore.password",
     .type = Type::kPassword,
     .level = 3,
     .store = to<&TlsSettings::keystore_password>,
     .documentation = "Password of ssl.keystore.location."},
    {.name = "ssl.keystore.type",
     .type = Type::kString,
     .default_value = "JKS",
     .allowed = {.one_of = kStoreTypes, .ignore_case = true},
     .level = 3,
     .documentation = "Not needed: the file shows what it is."},
    {.name = "ssl.principal.mapping.rules",
     .type = Type::kString,
     .default_value = "DEFAULT",
     .allowed = {.check = check_name_rules},
     .level = 3,
     .documentation = "How the subject of a certificate becomes the name of a user."},
    {.name = "ssl.protocol",
     .type = Type::kString,
     .default_value = "TLSv1.3",
     .level = 3,
     .documentation = "Not needed: see ssl.enabled.protocols."},
    {.name = "ssl.truststore.certificates",
     .type = Type::kPassword,
     .level = 3,
     .store = to<&TlsSettings::trust_pem>,
     .documentation = "Authorities that sign clients, as PEM."},
    {.name = "ssl.truststore.location",
     .type = Type::kString,
     .level = 3,
     .store = to<&TlsSettings::truststore>,
     .documentation =
         "Authorities that sign clients: a file of PEM or PKCS12, or a folder with ca.crt."},
    {.name = "ssl.truststore.password",
     .type = Type::kPassword,
     .level = 3,
     .store = to<&TlsSettings::truststore_password>,
     .documentation = "Password of ssl.truststore.location."},
    {.name = "ssl.truststore.type",
     .type = Type::kString,
     .default_value = "JKS",
     .allowed = {.one_of = kStoreTypes, .ignore_case = true},
     .level = 3,
     .documentation = "Not needed: the file shows what it is."},
};

}  // namespace

std::span<const Def> listener_defs() { return kDefs; }

}  // namespace config
