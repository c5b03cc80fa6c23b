#include "common/s3/credentials.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "common/base/calendar.h"
#include "common/base/encoding/percent.h"
#include "common/base/text.h"
#include "common/io/http_redirect.h"
#include "common/s3/address.h"
#include "common/s3/documents.h"

namespace s3 {
namespace {

using SourceKind = CredentialSource::Kind;

constexpr std::uint64_t kTokenSecondsMax = 86'400;

bool is_word(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return c > ' ' && c < 127; });
}

// Returns a member that is a string, or else an empty string.
std::string json_field(const nlohmann::json& document, const char* name) {
  const auto member = document.find(name);
  if (member == document.end()) return "";
  return member->is_string() ? member->get<std::string>() : "";
}

io::HttpRequest form_request(const std::string& url, const Query& form) {
  return {.method = "POST",
          .url = url,
          .headers = {{"Content-Type", "application/x-www-form-urlencoded"}},
          .body = encode_query(form)};
}

// The token is sent in the clear only to this machine or to the agents of ECS and EKS.
bool may_receive_token(const std::string& url) {
  const auto server = url.contains("://") ? io::HttpUrl::split(url).server() : std::nullopt;
  if (!server) return false;
  const std::string& host = server->host;
  const bool is_loopback =
      host == "localhost" || host == "::1" ||
      (host.starts_with("127.") && host.find_first_not_of("0123456789.") == std::string::npos);
  return server->has_tls || is_loopback || host == "169.254.170.2" || host == "169.254.170.23" ||
         host == "fd00:ec2::23";
}

std::string variable_or(const Environment& environment, const char* name, std::string otherwise) {
  std::string value = environment(name);
  return value.empty() ? std::move(otherwise) : std::move(value);
}

std::expected<CredentialSource, std::string> source_from_variables(const Environment& environment) {
  // The value of a Kubernetes Secret often ends with a line break.
  const auto read = [&](const char* name) { return std::string(base::trim(environment(name))); };
  const Credentials given{.access_key = read("AWS_ACCESS_KEY_ID"),
                          .secret_key = read("AWS_SECRET_ACCESS_KEY"),
                          .token = read("AWS_SESSION_TOKEN")};
  if (given.is_usable()) return CredentialSource{.kind = SourceKind::kVariables, .given = given};
  return std::unexpected(
      "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY must both be set to a key without spaces");
}

std::expected<CredentialSource, std::string> web_identity_source(const CredentialOptions& options) {
  const Environment& environment = options.environment;
  if (environment("AWS_ROLE_ARN").empty())
    return std::unexpected("AWS_WEB_IDENTITY_TOKEN_FILE is set, but AWS_ROLE_ARN is not");
  const auto sts_in = [&](const std::string& region) {
    return variable_or(
        environment, "AWS_ENDPOINT_URL_STS",
        variable_or(environment, "AWS_ENDPOINT_URL", amazon_endpoint("sts", region)));
  };
  // A private network reaches only the STS of its own region. Earlier releases asked that of the
  // bucket's region, and a firewall may allow only that one.
  const std::string url = sts_in(variable_or(
      environment, "AWS_REGION", variable_or(environment, "AWS_DEFAULT_REGION", options.region)));
  const std::string fallback_url = sts_in(options.region);
  if (!url.contains("://") || !io::HttpUrl::split(url).server())
    return std::unexpected("AWS_ENDPOINT_URL_STS must have the form http[s]://HOST[:PORT]");
  return CredentialSource{.kind = SourceKind::kWebIdentity,
                          .file = environment("AWS_WEB_IDENTITY_TOKEN_FILE"),
                          .url = url,
                          .fallback_url = fallback_url == url ? "" : fallback_url,
                          .role = environment("AWS_ROLE_ARN"),
                          .session = variable_or(environment, "AWS_ROLE_SESSION_NAME", "moldau")};
}

CredentialSource metadata_source(const CredentialOptions& options) {
  const std::string url(base::trim_end(options.metadata_endpoint, "/"));
  if (options.provider == Provider::kGoogle) {
    if (!url.empty()) return {.kind = SourceKind::kGoogleMetadata, .url = url};
    return {.advice =
                "set moldau.s3.metadata.endpoint for Workload Identity, or "
                "moldau.s3.access.key.file and moldau.s3.secret.key.file for an HMAC key"};
  }
  if (url.empty()) {
    return {.advice =
                "set moldau.s3.access.key.file and moldau.s3.secret.key.file, or AWS_ACCESS_KEY_ID "
                "and AWS_SECRET_ACCESS_KEY, or use IRSA or EKS Pod Identity, or set "
                "moldau.s3.metadata.endpoint for the role of an EC2 instance or an ECS task"};
  }
  const std::string path = options.environment("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
  if (path.empty()) return {.kind = SourceKind::kInstanceRole, .url = url};
  return {.kind = SourceKind::kContainer, .url = url + (path.starts_with('/') ? "" : "/") + path};
}

std::expected<CredentialSource, std::string> azure_source(const CredentialOptions& options) {
  const Environment& environment = options.environment;
  const std::string key = environment("AZURE_STORAGE_KEY");
  if (!options.secret_key_file.empty() || !key.empty()) {
    return CredentialSource{.kind = SourceKind::kAzureKey,
                            .file = options.secret_key_file,
                            .given = {.access_key = options.account, .secret_key = key}};
  }
  const std::string file = environment("AZURE_FEDERATED_TOKEN_FILE");
  if (file.empty()) {
    return CredentialSource{.advice =
                                "use workload identity, which sets AZURE_FEDERATED_TOKEN_FILE, or "
                                "set moldau.s3.secret.key.file or AZURE_STORAGE_KEY"};
  }
  const std::string client = environment("AZURE_CLIENT_ID");
  const std::string tenant = environment("AZURE_TENANT_ID");
  if (client.empty() || tenant.empty()) {
    return std::unexpected(
        "AZURE_FEDERATED_TOKEN_FILE is set, but AZURE_CLIENT_ID or AZURE_TENANT_ID is not");
  }
  std::string authority =
      variable_or(environment, "AZURE_AUTHORITY_HOST", "login.microsoftonline.com");
  if (!authority.contains("://")) authority.insert(0, "https://");
  if (!may_receive_token(authority)) return std::unexpected("AZURE_AUTHORITY_HOST must use HTTPS");
  return CredentialSource{.kind = SourceKind::kAzureIdentity,
                          .file = file,
                          .url = std::string(base::trim_end(authority, "/")) + "/" +
                                 base::percent_encode(tenant) + "/oauth2/v2.0/token",
                          .role = client};
}

}  // namespace

bool Credentials::is_usable() const {
  return !access_key.empty() && !secret_key.empty() && is_word(access_key) && is_word(token);
}

base::Duration Credentials::renew_after(base::WallMs now) const {
  if (!expires_ms) return std::chrono::minutes(1);
  // Half of their life is left for the case that the source is down.
  return std::chrono::milliseconds(
      std::clamp<base::WallMs>((*expires_ms - now) / 2, 1000, base::WallMs{6} * 3'600'000));
}

std::string CredentialSource::describe() const {
  switch (kind) {
    case Kind::kNone:
      return "no source";
    case Kind::kKeyFiles:
      return "the files " + file + " and " + secret_key_file;
    case Kind::kVariables:
      return "the variables AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY";
    case Kind::kWebIdentity:
      return "the role " + role + " at " + io::HttpUrl::split(url).origin;
    case Kind::kProfile:
      return "the profile " + profile + " in " + file;
    case Kind::kContainer:
      return "the container credentials endpoint " + io::HttpUrl::split(url).origin;
    case Kind::kInstanceRole:
    case Kind::kGoogleMetadata:
      return "the metadata service " + url;
    case Kind::kAzureKey:
      return file.empty() ? "the variable AZURE_STORAGE_KEY" : "the file " + file;
    case Kind::kOauthClient:
      return "the token endpoint " + io::HttpUrl::split(url).origin;
    case Kind::kAzureIdentity:
      return "the workload identity " + role + " at " + io::HttpUrl::split(url).origin;
  }
  std::unreachable();
}

std::expected<CredentialSource, std::string> choose_source(const CredentialOptions& options) {
  const Environment& environment = options.environment;
  const auto is_set = [&](const char* name) { return !environment(name).empty(); };
  if (options.provider == Provider::kAzure) return azure_source(options);
  if (!options.access_key_file.empty()) {
    return CredentialSource{.kind = SourceKind::kKeyFiles,
                            .file = options.access_key_file,
                            .secret_key_file = options.secret_key_file};
  }
  // The AWS_* variables of a process are not meant for Google.
  if (options.provider == Provider::kGoogle) return metadata_source(options);
  if (is_set("AWS_ACCESS_KEY_ID") || is_set("AWS_SECRET_ACCESS_KEY"))
    return source_from_variables(environment);
  if (is_set("AWS_WEB_IDENTITY_TOKEN_FILE")) return web_identity_source(options);
  const std::string profiles = variable_or(environment, "AWS_SHARED_CREDENTIALS_FILE",
                                           environment("HOME") + "/.aws/credentials");
  if (is_set("AWS_SHARED_CREDENTIALS_FILE") || options.file_exists(profiles)) {
    return CredentialSource{.kind = SourceKind::kProfile,
                            .file = profiles,
                            .profile = variable_or(environment, "AWS_PROFILE", "default")};
  }
  const std::string url = environment("AWS_CONTAINER_CREDENTIALS_FULL_URI");
  if (url.empty()) return metadata_source(options);
  if (!may_receive_token(url)) {
    return std::unexpected(
        "AWS_CONTAINER_CREDENTIALS_FULL_URI must use HTTPS, or name a loopback address or the "
        "address of the EKS Pod Identity Agent");
  }
  return CredentialSource{.kind = SourceKind::kContainer,
                          .file = environment("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"),
                          .url = url,
                          .token = environment("AWS_CONTAINER_AUTHORIZATION_TOKEN")};
}

io::HttpRequest credentials_request(const CredentialSource& source, const std::string& token) {
  if (source.kind == SourceKind::kContainer) {
    io::HttpRequest request{.url = source.url};
    if (!token.empty()) request.headers.emplace_back("Authorization", token);
    return request;
  }
  if (source.kind == SourceKind::kInstanceRole) {
    return {.method = "PUT",
            .url = source.url + "/latest/api/token",
            .headers = {{"X-aws-ec2-metadata-token-ttl-seconds", "60"}}};
  }
  if (source.kind == SourceKind::kGoogleMetadata) {
    return {.url = source.url + "/computeMetadata/v1/instance/service-accounts/default/token",
            .headers = {{"Metadata-Flavor", "Google"}}};
  }
  if (source.kind == SourceKind::kOauthClient) {
    Query form{{"grant_type", "client_credentials"}};
    if (!source.scope.empty()) form["scope"] = source.scope;
    io::HttpRequest request = form_request(source.url, form);
    request.headers.emplace_back("Authorization", token);
    request.headers.emplace_back("Accept", "application/json");
    return request;
  }
  if (source.kind == SourceKind::kAzureIdentity) {
    return form_request(source.url, {{"grant_type", "client_credentials"},
                                     {"client_id", source.role},
                                     {"scope", "https://storage.azure.com/.default"},
                                     {"client_assertion_type",
                                      "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"},
                                     {"client_assertion", token}});
  }
  return form_request(source.url, {{"Action", "AssumeRoleWithWebIdentity"},
                                   {"Version", "2011-06-15"},
                                   {"RoleArn", source.role},
                                   {"RoleSessionName", source.session},
                                   {"WebIdentityToken", token}});
}

io::HttpRequest instance_role_request(const CredentialSource& source, std::string_view session,
                                      std::string_view role) {
  return {.url = source.url + "/latest/meta-data/iam/security-credentials/" +
                 base::percent_encode(base::trim(role), "+=,.@_-"),
          .headers = {{"X-aws-ec2-metadata-token", std::string(base::trim(session))}}};
}

std::optional<Credentials> parse_profile(std::string_view text, std::string_view profile) {
  Credentials found;
  bool is_inside = false;
  for (std::string_view line : base::split(text, '\n')) {
    line = base::trim(line);
    if (line.starts_with('['))
      is_inside = base::trim(line.substr(1, line.find(']') - 1)) == profile;
    const std::size_t equals = line.find('=');
    if (!is_inside || equals == std::string_view::npos) continue;
    const std::string name = base::to_lower(std::string(base::trim(line.substr(0, equals))));
    const std::string_view value = base::trim(line.substr(equals + 1));
    if (name == "aws_access_key_id") found.access_key = value;
    if (name == "aws_secret_access_key") found.secret_key = value;
    if (name == "aws_session_token") found.token = value;
  }
  return found.is_usable() ? std::optional(found) : std::nullopt;
}

std::optional<Credentials> parse_container_credentials(std::string_view json) {
  const auto document = nlohmann::json::parse(json, nullptr, false);
  const auto field = [&](const char* name) { return json_field(document, name); };
  const Credentials found{.access_key = field("AccessKeyId"),
                          .secret_key = field("SecretAccessKey"),
                          .token = field("Token"),
                          .expires_ms = base::parse_calendar(field("Expiration"))};
  return found.is_usable() ? std::optional(found) : std::nullopt;
}

std::optional<Credentials> parse_access_token(std::string_view json, base::WallMs now,
                                              bool needs_lifetime) {
  const auto document = nlohmann::json::parse(json, nullptr, false);
  const std::string token = json_field(document, "access_token");
  const auto life = document.find("expires_in");
  if (token.empty() || !is_word(token)) return std::nullopt;
  if (life == document.end())
    return needs_lifetime ? std::nullopt : std::optional(Credentials{.token = token});
  const auto seconds = life->is_number_unsigned() ? life->get<std::uint64_t>()
                                                  : parse_size(json_field(document, "expires_in"));
  if (!seconds) return std::nullopt;
  return Credentials{
      .token = token,
      .expires_ms = now + static_cast<base::WallMs>(std::min(*seconds, kTokenSecondsMax) * 1000)};
}

std::string parse_token_error(std::string_view text) {
  if (const auto error = parse_error(text)) return error->code + ": " + error->message;
  const auto document = nlohmann::json::parse(text, nullptr, false);
  const std::string description = json_field(document, "error_description");
  return printable(description.empty() ? json_field(document, "error") : description);
}

}  // namespace s3
