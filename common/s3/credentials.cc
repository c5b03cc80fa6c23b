#include "common/s3/credentials.h"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "common/base/calendar.h"
#include "common/base/text.h"
#include "common/io/http_redirect.h"
#include "common/s3/address.h"

namespace s3 {
namespace {

using SourceKind = CredentialSource::Kind;

// The token is sent in the clear only to this machine or to the agents of ECS and EKS.
bool may_receive_container_token(const std::string& url) {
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
  const std::string url = variable_or(
      environment, "AWS_ENDPOINT_URL_STS",
      variable_or(environment, "AWS_ENDPOINT_URL", amazon_endpoint("sts", options.region)));
  if (!url.contains("://") || !io::HttpUrl::split(url).server())
    return std::unexpected("AWS_ENDPOINT_URL_STS must have the form http[s]://HOST[:PORT]");
  return CredentialSource{.kind = SourceKind::kWebIdentity,
                          .file = environment("AWS_WEB_IDENTITY_TOKEN_FILE"),
                          .url = url,
                          .role = environment("AWS_ROLE_ARN"),
                          .session = variable_or(environment, "AWS_ROLE_SESSION_NAME", "moldau")};
}

}  // namespace

bool Credentials::is_usable() const {
  const auto is_word = [](std::string_view text) {
    return std::ranges::all_of(text, [](char c) { return c > ' ' && c < 127; });
  };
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
  }
  std::unreachable();
}

std::expected<CredentialSource, std::string> choose_source(const CredentialOptions& options) {
  const Environment& environment = options.environment;
  const auto is_set = [&](const char* name) { return !environment(name).empty(); };
  if (!options.access_key_file.empty()) {
    return CredentialSource{.kind = SourceKind::kKeyFiles,
                            .file = options.access_key_file,
                            .secret_key_file = options.secret_key_file};
  }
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
  if (url.empty()) return CredentialSource{};
  if (!may_receive_container_token(url)) {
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
  return {.method = "POST",
          .url = source.url,
          .headers = {{"Content-Type", "application/x-www-form-urlencoded"}},
          .body = encode_query({{"Action", "AssumeRoleWithWebIdentity"},
                                {"Version", "2011-06-15"},
                                {"RoleArn", source.role},
                                {"RoleSessionName", source.session},
                                {"WebIdentityToken", token}})};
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
  const auto field = [&](const char* name) {
    const auto member = document.find(name);
    return member != document.end() && member->is_string() ? member->get<std::string>() : "";
  };
  const Credentials found{.access_key = field("AccessKeyId"),
                          .secret_key = field("SecretAccessKey"),
                          .token = field("Token"),
                          .expires_ms = base::parse_calendar(field("Expiration"))};
  return found.is_usable() ? std::optional(found) : std::nullopt;
}

}  // namespace s3
