// The client's side of one SASL authentication, as a sequence of tokens. It does no I/O.
#pragma once

#include <expected>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "common/auth/scram.h"
#include "common/client/error.h"

namespace client {

// Who the client is. It holds secrets, so it is never printed.
struct Credentials {
  auth::Mechanism mechanism = auth::Mechanism::kScramSha512;
  std::string user;
  std::string password;
  // OAUTHBEARER calls this at each authentication, because tokens are replaced. It returns the
  // token, or why there is none.
  std::function<std::expected<std::string, std::string>()> token;
  // SCRAM calls this for its nonce. It returns bytes that nobody can guess.
  std::function<std::string()> entropy;
  // OAUTHBEARER sends these with the token (KIP-342).
  std::map<std::string, std::string> extensions;
  // If this is set, the mechanism is AWS_MSK_IAM. It returns the signed message for a broker's
  // host, or why there is none.
  std::function<std::expected<std::string, std::string>(const std::string& host)> sign_for_msk;

  std::string mechanism_name() const {
    return sign_for_msk ? "AWS_MSK_IAM" : std::string(auth::name(mechanism));
  }
};

class SaslClient {
 public:
  explicit SaslClient(Credentials credentials) : credentials_(std::move(credentials)) {}

  // Returns the token that opens the exchange with the broker at `host`.
  Try<std::string> first(const std::string& host);
  // Takes the broker's token, and returns the next one to send, or nothing once the client is
  // authenticated. With SCRAM this takes milliseconds, so it belongs on a blocking thread.
  Try<std::optional<std::string>> next(std::string_view received);

 private:
  Credentials credentials_;
  std::optional<auth::ScramClient> scram_;
  bool has_answered_ = false;
};

}  // namespace client
