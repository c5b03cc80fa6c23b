// Chooses the source of the credentials for S3, and builds and parses the requests that fetch them.
// It is pure. No message contains a secret.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/time.h"
#include "common/io/http.h"

namespace s3 {

struct Credentials {
  std::string access_key;
  std::string secret_key;
  std::string token;  // Only temporary credentials have one.
  std::optional<base::WallMs> expires_ms;
  friend bool operator==(const Credentials&, const Credentials&) = default;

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
    kContainer,  // EKS Pod Identity
  };
  Kind kind = Kind::kNone;
  std::string file;  // It has the access key, the profiles or the token, depending on the kind.
  std::string secret_key_file;
  Credentials given;    // for kVariables
  std::string profile;  // for kProfile
  std::string url;      // for kWebIdentity and kContainer
  std::string role;     // for kWebIdentity
  std::string session;  // for kWebIdentity
  std::string token;    // for kContainer without a file

  // Names the source in messages.
  std::string describe() const;
};

struct CredentialOptions {
  std::string access_key_file;
  std::string secret_key_file;
  std::string region;
  Environment environment;
  std::function<bool(const std::string& path)> file_exists;
};

// Takes the first source that is configured, in the order of CredentialSource::Kind. It never
// chooses an instance's metadata service. The error says what is incomplete or not allowed.
std::expected<CredentialSource, std::string> choose_source(const CredentialOptions& options);

// Returns the request for a source of the kind kWebIdentity or kContainer.
io::HttpRequest credentials_request(const CredentialSource& source, const std::string& token);

// These return nothing unless the text has usable credentials.
std::optional<Credentials> parse_profile(std::string_view text, std::string_view profile);
std::optional<Credentials> parse_container_credentials(std::string_view json);

}  // namespace s3
