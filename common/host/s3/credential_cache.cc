#include "common/host/s3/credential_cache.h"

#include <algorithm>
#include <utility>

#include "common/base/base64.h"
#include "common/base/return_if_error.h"
#include "common/base/text.h"
#include "common/host/secret_file.h"
#include "common/s3/documents.h"

namespace host {
namespace {

using CredentialKind = s3::CredentialSource::Kind;

// The source is not asked more often than this, however many requests fail.
constexpr std::chrono::seconds kRenewalPause{1};
// After a failed renewal, credentials that are still valid are used for this long.
constexpr std::chrono::seconds kRenewalRetry{10};
constexpr std::chrono::seconds kCredentialsTimeout{5};

std::unexpected<s3::Failure> no_credentials(std::string cause) {
  return std::unexpected(
      s3::Failure{.kind = io::ObjectError::Kind::kNoCredentials, .cause = std::move(cause)});
}

CredentialCache::Result read_key_files(const s3::CredentialSource& source) {
  const auto access_key = read_secret(source.file);
  if (!access_key) return no_credentials(access_key.error());
  const auto secret_key = read_secret(source.secret_key_file);
  if (!secret_key) return no_credentials(secret_key.error());
  s3::Credentials found{.access_key = std::string(base::trim(*access_key)),
                        .secret_key = std::string(base::trim(*secret_key))};
  if (!found.is_usable()) return no_credentials("each file must contain only one key");
  return found;
}

CredentialCache::Result read_profile(const s3::CredentialSource& source) {
  const auto text = read_small_file(source.file);
  if (!text) return no_credentials(text.error());
  if (auto found = s3::parse_profile(*text, source.profile)) return *std::move(found);
  return no_credentials("the profile has no aws_access_key_id and aws_secret_access_key");
}

CredentialCache::Result read_azure_key(const s3::CredentialSource& source) {
  const auto text = source.file.empty() ? source.given.secret_key : read_secret(source.file);
  if (!text) return no_credentials(text.error());
  const std::string key(base::trim(*text));
  if (base::from_base64(key).value_or("").empty())
    return no_credentials("it must contain only the key of the storage account, in Base64");
  return s3::Credentials{.access_key = source.given.access_key, .secret_key = key};
}

}  // namespace

CredentialCache::CredentialCache(s3::CredentialSource source,
                                 std::unique_ptr<io::HttpClient> client, const io::Clock& clock,
                                 base::Diag& diag)
    : source_(std::move(source)), client_(std::move(client)), clock_(clock), diag_(diag) {}

CredentialCache::Result CredentialCache::get() {
  base::Lock lock(mutex_);
  while (is_renewing_ && !has_valid()) renewed_.wait(lock);
  if (!is_renewing_ && clock_.now() >= renew_at_) {
    is_renewing_ = true;
    lock.unlock();
    Result fetched = fetch();
    lock.lock();
    is_renewing_ = false;
    renewed_.notify_all();
    fetched_at_ = clock_.now();
    if (fetched) {
      renew_at_ = fetched_at_ + fetched->renew_after(clock_.wall_ms());
      current_ = *std::move(fetched);
      failure_.reset();
    } else {
      if (source_.kind != CredentialKind::kNone) {
        fetched.error().cause =
            "cannot get credentials from " + source_.describe() + ": " + fetched.error().cause;
      }
      if (has_valid() && !failure_) {
        diag_.warn(source_.kind == CredentialKind::kOauthClient ? "link" : "s3",
                   "the credentials cannot be renewed, so the old ones stay in use",
                   {{"error", fetched.error().cause}});
      }
      renew_at_ = fetched_at_ + (has_valid() ? kRenewalRetry : kRenewalPause);
      failure_ = std::move(fetched.error());
    }
  }
  // Credentials that were just issued are used even if this machine's clock calls them expired.
  if (failure_ && !has_valid()) return std::unexpected(*failure_);
  return *current_;
}

bool CredentialCache::replace(const s3::Credentials& refused) {
  {
    const base::Lock lock(mutex_);
    if (current_ == refused) renew_at_ = std::min(renew_at_, fetched_at_ + kRenewalPause);
  }
  return get().value_or(refused) != refused;
}

bool CredentialCache::has_valid() const {
  return current_ && (!current_->expires_ms || clock_.wall_ms() < *current_->expires_ms);
}

CredentialCache::Result CredentialCache::fetch() const {
  switch (source_.kind) {
    case CredentialKind::kNone:
      return no_credentials("there are no credentials; " + source_.advice);
    case CredentialKind::kKeyFiles:
      return read_key_files(source_);
    case CredentialKind::kVariables:
      return source_.given;
    case CredentialKind::kProfile:
      return read_profile(source_);
    case CredentialKind::kAzureKey:
      return read_azure_key(source_);
    case CredentialKind::kWebIdentity:
    case CredentialKind::kContainer:
    case CredentialKind::kInstanceRole:
    case CredentialKind::kGoogleMetadata:
    case CredentialKind::kAzureIdentity:
    case CredentialKind::kOauthClient:
      return fetch_from_server();
  }
  std::unreachable();
}

CredentialCache::Result CredentialCache::fetch_from_server() const {
  // Kubernetes replaces the token before it expires, so the file is read each time.
  const auto token = source_.file.empty() ? source_.token : read_secret(source_.file);
  if (!token) return no_credentials(token.error());
  io::HttpRequest request = s3::credentials_request(source_, *token);
  auto body = ask(request);
  if (!body && !source_.fallback_url.empty()) {
    request.url = source_.fallback_url;
    if (auto other = ask(request)) body = std::move(other);
  }
  if (body && source_.kind == CredentialKind::kInstanceRole) {
    const auto role = ask(s3::instance_role_request(source_, *body, ""));
    RETURN_IF_ERROR(role);
    body = ask(s3::instance_role_request(source_, *body, *role));
  }
  RETURN_IF_ERROR(body);
  std::optional<s3::Credentials> found;
  if (source_.kind == CredentialKind::kWebIdentity) {
    found = s3::parse_web_identity_credentials(*body);
  } else if (source_.kind == CredentialKind::kContainer ||
             source_.kind == CredentialKind::kInstanceRole) {
    found = s3::parse_container_credentials(*body);
  } else {
    found = s3::parse_access_token(*body, clock_.wall_ms(),
                                   source_.kind != CredentialKind::kOauthClient);
  }
  if (!found) return no_credentials("its response contains no credentials");
  return *std::move(found);
}

std::expected<std::string, s3::Failure> CredentialCache::ask(io::HttpRequest request) const {
  request.timeout = kCredentialsTimeout;
  request.response_bytes_max = std::size_t{64} << 10U;
  io::HttpResult response = client_->send(request);
  if (!response) return std::unexpected(s3::failure_of(response.error()));
  if (response->status == 200) return std::move(response->body);
  // Google's metadata service explains in plain text, and was sent no secret that it could quote.
  const std::string reason = source_.kind == CredentialKind::kGoogleMetadata
                                 ? s3::printable(response->body)
                                 : s3::parse_token_error(response->body);
  const std::string cause = "it answered with the HTTP status " + std::to_string(response->status) +
                            (reason.empty() ? "" : " (" + reason + ")");
  if (!s3::failure_of(*response).is_retriable()) return no_credentials(cause);
  return std::unexpected(s3::Failure{.cause = cause});
}

}  // namespace host
