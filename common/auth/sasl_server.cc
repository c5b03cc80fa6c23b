#include "common/auth/sasl_server.h"

#include "common/auth/split.h"

namespace auth {
namespace {

using enum SaslStep::Kind;

constexpr std::size_t kPlainBytesMax = 4096;
constexpr const char* kMalformed = "the message does not fit the mechanism";

}  // namespace

SaslStep SaslServer::step(std::string_view message, const LoginFacts& facts) {
  if (is_scram(mechanism_)) return scram(message, facts);
  return mechanism_ == Mechanism::kPlain ? plain(message, facts) : bearer(message, facts);
}

// An unknown user has a salt that stays, and keys that no password fits.
Credential SaslServer::look_up(const LoginFacts& facts) const {
  const Mechanism first = is_scram(mechanism_) ? mechanism_ : Mechanism::kScramSha512;
  Credential decoy{
      .mechanism = first,
      .salt = word_from(hmac(Hash::kSha256, facts.cluster_id, std::string(name(first)) + user_))};
  const Credential* found = facts.credential(user_, first);
  if (found == nullptr && !is_scram(mechanism_))
    found = facts.credential(user_, Mechanism::kScramSha256);
  Credential in_force = found == nullptr ? decoy : *found;
  if (facts.now >= in_force.former.until_ms) in_force.former = {};
  return in_force;
}

bool SaslServer::is_outdated(const LoginFacts& facts) const {
  return !credential_.salt.empty() && look_up(facts) != credential_;
}

SaslStep SaslServer::scram(std::string_view message, const LoginFacts& facts) {
  if (user_.empty()) {
    user_ = scram_.read_first(message).value_or("");
    if (user_.empty()) return {kRefused, kMalformed};
    credential_ = look_up(facts);
    return {kChallenge, scram_.challenge(credential_, facts.nonce)};
  }
  // By what counts now: a password that has become the former one since the challenge is still
  // good.
  const auto signature = scram_.read_final(look_up(facts), message);
  if (!signature) return {kRefused, std::string(kWrongPassword)};
  return {kAccepted, *signature};
}

SaslStep SaslServer::plain(std::string_view message, const LoginFacts& facts) {
  if (message.size() > kPlainBytesMax) return {kRefused, kMalformed};
  const auto parts = split(message, '\0');
  if (parts.size() != 3 || parts[1].empty() || parts[2].empty()) return {kRefused, kMalformed};
  user_ = parts[1];
  if (!parts[0].empty() && parts[0] != user_) return {kRefused, "it wants to act as another user"};
  const auto listed = facts.plain_users.find("user_" + user_);
  if (listed != facts.plain_users.end() && same_secret(listed->second, parts[2]))
    return {kAccepted, ""};
  credential_ = look_up(facts);
  return {kCheckPassword, std::string(parts[2])};
}

// RFC 7628: a bad token is told in a challenge, and refused after the client's next message.
SaslStep SaslServer::bearer(std::string_view message, const LoginFacts& facts) {
  if (!token_refusal_.empty()) return {kRefused, token_refusal_};
  const std::size_t at = message.find("\1auth=");
  if (at == std::string_view::npos || !message.ends_with("\1\1")) return {kRefused, kMalformed};
  const std::string_view value = message.substr(at + 6, message.find('\1', at + 1) - at - 6);
  if (!value.starts_with("Bearer ") && !value.starts_with("bearer ")) return {kRefused, kMalformed};
  const auto token =
      check_token(trimmed(value.substr(7)), facts.keys, facts.token_rules, facts.now);
  if (!token) {
    if (token.error().lacks_key && facts.may_wait_for_keys) return {kLacksKey, ""};
    token_refusal_ = token.error().why;
    return {kChallenge, R"({"status":"invalid_token"})"};
  }
  user_ = token->user;
  expires_ = token->expires;
  const std::string_view header = message.substr(0, message.find('\1'));
  if (header != "n,," && header != "n,a=" + user_ + ",")
    return {kRefused, "it wants to act as another user"};
  return {kAccepted, ""};
}

}  // namespace auth
