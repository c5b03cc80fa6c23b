// The broker's side of one SASL exchange: a message in, the next step out. Nothing that it answers
// tells whether a user exists.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "common/auth/jaas.h"
#include "common/auth/scram.h"
#include "common/auth/token.h"

namespace auth {

// What a login is judged by, at one moment.
struct LoginFacts {
  std::function<const Credential*(const std::string& user, Mechanism)> credential;  // null: none
  const JaasOptions& plain_users;  // user_NAME, and the password
  const KeySet& keys;
  const TokenRules& token_rules;
  std::string_view cluster_id;  // the same on all brokers, and not told before a login
  std::string nonce;            // cannot be guessed
  base::WallMs now = 0;
  bool may_wait_for_keys = false;
};

struct SaslStep {
  enum class Kind : std::uint8_t {
    kChallenge,      // `text` goes to the client, who goes on
    kAccepted,       // `text` goes to the client
    kRefused,        // `text` is for the log alone
    kCheckPassword,  // accepted if credential() accepts `text`
    kLacksKey,       // the same message again, once the keys were fetched
  };
  Kind kind = Kind::kRefused;
  std::string text;
};

class SaslServer {
 public:
  explicit SaslServer(Mechanism mechanism) : mechanism_(mechanism) {}
  SaslStep step(std::string_view message, const LoginFacts& facts);

  // A claim, until it is accepted.
  const std::string& user() const { return user_; }
  std::optional<base::WallMs> expires() const { return expires_; }
  const Credential& credential() const { return credential_; }
  // The user's credential is another by now: a new try may succeed.
  bool is_outdated(const LoginFacts& facts) const;

 private:
  Credential look_up(const LoginFacts& facts) const;
  SaslStep scram(std::string_view message, const LoginFacts& facts);
  SaslStep plain(std::string_view message, const LoginFacts& facts);
  SaslStep bearer(std::string_view message, const LoginFacts& facts);

  Mechanism mechanism_;
  std::string user_;
  Credential credential_;
  ScramServer scram_;
  std::optional<base::WallMs> expires_;
  std::string token_refusal_;
};

inline constexpr std::string_view kWrongPassword = "no such user, or a wrong password";

}  // namespace auth
