// Chooses the source of the credentials for a bucket, and builds and parses the requests that fetch
// them. It is pure. No message contains a secret.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/time.h"
#include "common/io/http.h"
#include "common/s3/address.h"

namespace s3 {

struct Credentials {
  std::string access_key;  // On Azure, it is the account.
  std::string secret_key;
  std::string token;  // Only temporary credentials have one.
  std::optional<base::WallMs> expires_ms;
  friend bool operator==(const Credentials&, const Credentials&) = default;

  // An OAuth access token comes without keys.
  bool is_bearer() const { return access_key.empty() && !token.empty(); }
  // Returns whether both keys are set, and whether a header can carry the access key and the token.
  bool is_usable() const;
  // Returns how long they are used before their source is asked again.
  base::Duration renew_after(base::WallMs now) const;
};

// Returns the value of an environment variable, or an empty string.
using Environment = std::function<std::string(const char* name)>;

struct CredentialSource {
  enum class Kind : std::uint8_t {
    kNone,
    kKeyFiles,
    kVariables,
    kWebIdentity,  // IAM roles for service accounts (IRSA)
    kProfile,
    kContainer,       // EKS Pod Identity, or the role of an ECS task
    kInstanceRole,    // of EC2
    kGoogleMetadata,  // GKE Workload Identity, or the service account of an instance
    kAzureKey,
    kAzureIdentity,  // Microsoft Entra Workload ID
    kOauthClient,    // a token endpoint that takes client credentials (RFC 6749, section 4.4)
  };
  Kind kind = Kind::kNone;
  std::string file;  // It has the access key, the profiles or the token, depending on the kind.
  std::string secret_key_file;
  Credentials given;         // for kVariables and kAzureKey
  std::string profile;       // for kProfile
  std::string url;           // for the kinds that ask a server
  std::string fallback_url;  // for kWebIdentity, if `url` issues no credentials
  std::string role;          // for kWebIdentity, or the client ID for kAzureIdentity
  std::string session;       // for kWebIdentity
  std::string token;         // the header Authorization of kOauthClient, or of kContainer
  std::string advice;        // for kNone
  std::string scope;         // for kOauthClient

  // Names the source in messages.
  std::string describe() const;
  // Agents and metadata services identify their caller by its address, so they get no proxy.
  bool may_use_proxy() const {
    return kind == Kind::kWebIdentity || kind == Kind::kAzureIdentity || kind == Kind::kOauthClient;
  }
};

struct CredentialOptions {
  std::string access_key_file;
  std::string secret_key_file;
  std::string region;
  Environment environment;
  std::function<bool(const std::string& path)> file_exists;
  Provider provider = Provider::kS3;
  std::string account;
  std::string metadata_endpoint;
};

// Takes the first source of the provider that is configured, in the order of
// CredentialSource::Kind. No metadata service has a default address. The error says what is
// incomplete or not allowed.
std::expected<CredentialSource, std::string> choose_source(const CredentialOptions& options);

// Returns the request for a source that has a URL. For kInstanceRole, it asks for a session.
io::HttpRequest credentials_request(const CredentialSource& source, const std::string& token);
// Asks for the credentials of an instance's role, or for its name if `role` is empty.
io::HttpRequest instance_role_request(const CredentialSource& source, std::string_view session,
                                      std::string_view role);

// These return nothing unless the text has usable credentials.
std::optional<Credentials> parse_profile(std::string_view text, std::string_view profile);
std::optional<Credentials> parse_container_credentials(std::string_view json);
std::optional<Credentials> parse_access_token(std::string_view json, base::WallMs now,
                                              bool needs_lifetime = true);
// Returns the printable reason in a token service's refusal, or an empty string.
std::string parse_token_error(std::string_view text);

}  // namespace s3
