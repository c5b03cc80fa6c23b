#include "common/client/sasl_client.h"

#include <utility>

#include "common/base/check.h"

namespace client {
namespace {

std::unexpected<Error> sasl_failure(std::string what, std::string hint) {
  return std::unexpected(Error{.what = std::move(what),
                               .hint = std::move(hint),
                               .retriable = false,
                               .kind = Error::Kind::kAuthentication});
}

}  // namespace

Try<std::string> SaslClient::first(const std::string& host) {
  if (credentials_.sign_for_msk) {
    const auto message = credentials_.sign_for_msk(host);
    if (!message) return sasl_failure(message.error(), "");
    return *message;
  }
  if (credentials_.mechanism == auth::Mechanism::kPlain)
    return '\0' + credentials_.user + '\0' + credentials_.password;
  if (credentials_.mechanism == auth::Mechanism::kOauthBearer) {
    CHECK(credentials_.token != nullptr);
    const auto token = credentials_.token();
    if (!token) return sasl_failure(token.error(), "");
    std::string message = "n,,\1auth=Bearer " + *token + "\1";
    for (const auto& [key, value] : credentials_.extensions)
      message.append(key).append("=").append(value).append("\1");
    return message + "\1";
  }
  CHECK(credentials_.entropy != nullptr);
  scram_.emplace(credentials_.mechanism, credentials_.user,
                 auth::base36_digest(credentials_.entropy()));
  return scram_->first();
}

Try<std::optional<std::string>> SaslClient::next(std::string_view received) {
  const bool is_challenge = !std::exchange(has_answered_, true);
  if (credentials_.sign_for_msk) {
    if (received.empty()) return sasl_failure("the broker did not confirm the IAM signature", "");
    return std::optional<std::string>();
  }
  if (!scram_) {
    // A broker that rejects a bearer token first describes the reason. It sends the error code
    // once the client has acknowledged that (RFC 7628).
    const bool is_rejected = credentials_.mechanism == auth::Mechanism::kOauthBearer &&
                             is_challenge && !received.empty();
    return is_rejected ? std::optional<std::string>("\1") : std::nullopt;
  }
  if (is_challenge) {
    if (auto proof = scram_->answer(received, credentials_.password)) return proof;
  } else if (scram_->trusts(received)) {
    return std::optional<std::string>();
  }
  return sasl_failure("the broker's SCRAM signature is wrong",
                      "check that this is the broker that you meant to connect to");
}

}  // namespace client
