#include "common/auth/cloud_login.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "common/auth/jaas.h"
#include "common/base/base64.h"
#include "common/base/encoding/percent.h"
#include "common/base/return_if_error.h"
#include "common/base/text.h"

namespace auth {
namespace {

using LoginResult = std::expected<void, std::string>;

constexpr std::size_t kLoginValueBytesMax = 65'536;
constexpr std::string_view kTokenUrlKey = "sasl.oauthbearer.token.endpoint.url";
constexpr std::string_view kExtensionPrefix = "extension_";

std::string login_value(const LoginProperties& all, std::string_view key,
                        const std::string& otherwise = "") {
  const auto found = all.find(key);
  return found == all.end() ? otherwise : found->second;
}

bool is_aws_region(std::string_view text) {
  return text.size() <= 32 && std::ranges::count(text, '-') >= 2 &&
         text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-") ==
             std::string_view::npos &&
         text.back() >= '0' && text.back() <= '9';
}

LoginResult read_sasl_extensions(const LoginProperties& all, const JaasOptions& jaas,
                                 CloudLogin& login) {
  for (const auto& [key, value] : jaas) {
    if (key.starts_with(kExtensionPrefix))
      login.extensions[key.substr(kExtensionPrefix.size())] = value;
  }
  const std::string list = login_value(all, "sasl.oauthbearer.extensions");
  for (const std::string_view each : base::split(list, ',')) {
    if (base::trim(each).empty()) continue;
    const std::size_t equals = each.find('=');
    login.extensions[std::string(base::trim(each.substr(0, equals)))] =
        equals == std::string_view::npos ? "" : base::trim(each.substr(equals + 1));
  }
  for (const auto& [key, value] : login.extensions) {
    if (!is_sasl_extension(key, value))
      return std::unexpected(
          "a SASL extension needs a name of letters other than auth, and a printable value");
  }
  return {};
}

LoginResult read_oauth_client(const LoginProperties& all, const JaasOptions& jaas,
                              CloudLogin& login) {
  const bool encodes =
      base::equals_ignoring_case(login_value(all, "sasl.oauthbearer.header.urlencode"), "true");
  const auto part = [&](const std::string& name, const char* option) {
    const std::string value =
        login_value(all, "sasl.oauthbearer.client.credentials.client." + name,
                    login_value(all, "sasl.oauthbearer.client." + name, login_value(jaas, option)));
    return encodes ? base::percent_encode(value) : value;
  };
  const std::string id = part("id", "clientId");
  const std::string secret = part("secret", "clientSecret");
  const std::string url = login_value(all, kTokenUrlKey);
  // This also excludes files and metadata services, which would hand out the process's own tokens.
  if (!url.starts_with("https://") || url.find_first_of("@ \t\r\n") != std::string::npos)
    return std::unexpected(std::string(kTokenUrlKey) +
                           " must have the form https://HOST[:PORT]/PATH");
  if (id.empty() || secret.empty())
    return std::unexpected(
        "the token endpoint needs clientId and clientSecret in sasl.jaas.config");
  if (all.contains("sasl.token.file"))
    return std::unexpected("sasl.token.file and " + std::string(kTokenUrlKey) +
                           " exclude each other");
  if (std::ranges::any_of(jaas, [](const auto& each) { return each.first.starts_with("ssl."); }))
    return std::unexpected(
        "sasl.jaas.config cannot have ssl options; name the token endpoint's CA in "
        "https.ca.location");
  login.oauth = {.url = url,
                 .authorization = "Basic " + base::to_base64(id + ":" + secret),
                 .scope = login_value(all, "sasl.oauthbearer.scope", login_value(jaas, "scope")),
                 .ca_file = login_value(all, "https.ca.location"),
                 .ca_pem = login_value(all, "https.ca.pem")};
  return {};
}

LoginResult read_aws_login(const LoginProperties& all, const JaasOptions& jaas, CloudLogin& login) {
  // Without these options, the client would silently have another identity.
  for (const char* option : {"awsRoleArn", "awsProfileName"}) {
    if (jaas.contains(option))
      return std::unexpected(std::string(option) +
                             " is not supported; set sasl.aws.access.key.id and "
                             "sasl.aws.secret.access.key, or give the brokers that identity");
  }
  CloudLogin::Aws aws{.region = login_value(all, "sasl.aws.region"),
                      .access_key = login_value(all, "sasl.aws.access.key.id"),
                      .secret_key = login_value(all, "sasl.aws.secret.access.key"),
                      .session_token = login_value(all, "sasl.aws.session.token")};
  if (!aws.region.empty() && !is_aws_region(aws.region))
    return std::unexpected("sasl.aws.region is not a region such as eu-west-1");
  const bool names_keys = all.contains("sasl.aws.access.key.id") ||
                          all.contains("sasl.aws.secret.access.key") ||
                          all.contains("sasl.aws.session.token");
  if (names_keys && (aws.access_key.empty() || aws.secret_key.empty()))
    return std::unexpected(
        "sasl.aws.access.key.id and sasl.aws.secret.access.key must both be set");
  login.aws = std::move(aws);
  return {};
}

// Any other class does something that this code cannot know.
LoginResult check_login_classes(const LoginProperties& all) {
  constexpr std::pair<const char*, const char*> kClasses[] = {
      {"sasl.login.callback.handler.class", "OAuthBearerLoginCallbackHandler"},
      {"sasl.client.callback.handler.class", "IAMClientCallbackHandler"},
      {"sasl.oauthbearer.jwt.retriever.class", "ClientCredentialsJwtRetriever"}};
  for (const auto& [key, known] : kClasses) {
    const std::string given = login_value(all, key, known);
    if (given.substr(given.rfind('.') + 1) == known) continue;
    if (given.contains(".IAMOAuthBearer"))
      return std::unexpected("for Amazon MSK, set sasl.mechanism=AWS_MSK_IAM and remove " +
                             std::string(key));
    return std::unexpected(std::string(key) + " can only be " + known);
  }
  return {};
}

}  // namespace

std::expected<CloudLogin, std::string> read_cloud_login(const LoginProperties& all) {
  RETURN_IF_ERROR(check_login_classes(all));
  const bool has_url = all.contains(kTokenUrlKey);
  const std::string mechanism = base::to_upper(login_value(
      all, "sasl.mechanism", has_url || all.contains("sasl.token.file") ? "OAUTHBEARER" : ""));
  const bool is_aws = mechanism == "AWS_MSK_IAM";
  CloudLogin login;
  if (!is_aws && mechanism != "OAUTHBEARER") return login;
  for (const auto& [key, value] : all) {
    if (key.starts_with("sasl.") && value.size() > kLoginValueBytesMax)
      return std::unexpected(key + " is longer than 64 KiB");
  }
  const auto parsed = parse_jaas(login_value(all, "sasl.jaas.config", "Module required;"));
  if (!parsed && (is_aws || has_url)) return std::unexpected("sasl.jaas.config cannot be parsed");
  const JaasOptions jaas = parsed.value_or(JaasOptions());
  if (is_aws) {
    RETURN_IF_ERROR(read_aws_login(all, jaas, login));
    return login;
  }
  if (!has_url && !all.contains("sasl.token.file"))
    return std::unexpected("OAUTHBEARER needs sasl.token.file or " + std::string(kTokenUrlKey));
  RETURN_IF_ERROR(read_sasl_extensions(all, jaas, login));
  if (has_url) RETURN_IF_ERROR(read_oauth_client(all, jaas, login));
  return login;
}

bool is_cloud_login_key(std::string_view key) {
  constexpr std::string_view kKeys[] = {"https.ca.location",
                                        "https.ca.pem",
                                        "sasl.aws.access.key.id",
                                        "sasl.aws.region",
                                        "sasl.aws.secret.access.key",
                                        "sasl.aws.session.token",
                                        "sasl.client.callback.handler.class",
                                        "sasl.login.callback.handler.class",
                                        "sasl.oauthbearer.client.credentials.client.id",
                                        "sasl.oauthbearer.client.credentials.client.secret",
                                        "sasl.oauthbearer.client.id",
                                        "sasl.oauthbearer.client.secret",
                                        "sasl.oauthbearer.extensions",
                                        "sasl.oauthbearer.header.urlencode",
                                        "sasl.oauthbearer.jwt.retriever.class",
                                        "sasl.oauthbearer.method",
                                        "sasl.oauthbearer.scope",
                                        kTokenUrlKey};
  return std::ranges::count(kKeys, key) > 0;
}

bool is_sasl_extension(std::string_view key, std::string_view value) {
  const auto is_letter = [](char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z'); };
  return !key.empty() && key != "auth" && std::ranges::all_of(key, is_letter) && !value.empty() &&
         std::ranges::all_of(value, [](char c) { return c >= ' ' && c <= '~'; });
}

std::string aws_region_of(std::string_view host) {
  const auto labels = base::split(host, '.');
  const auto last = std::find_if(labels.rbegin(), labels.rend(), is_aws_region);
  return last == labels.rend() ? "" : std::string(*last);
}

}  // namespace auth
