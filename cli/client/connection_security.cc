// A connection's TLS and its login.
#include <fmt/format.h>
#include <poll.h>

#include "cli/client/connection.h"
#include "common/host/entropy.h"
#include "common/host/secret_file.h"
#include "common/host/tls_stream.h"
#include "common/wire/msg/sasl_authenticate_request.h"
#include "common/wire/msg/sasl_authenticate_response.h"
#include "common/wire/msg/sasl_handshake_request.h"
#include "common/wire/msg/sasl_handshake_response.h"

namespace cli {
namespace {

constexpr std::size_t kEncryptedAtOnce = 128 << 10;

}  // namespace

Trouble Connection::shut_out(std::string_view why, std::string hint) {
  return {broke(why).what, std::move(hint), false};
}

// Brokers do not say why they hang up. How far it had come gives a hint.
Trouble Connection::closed(std::string_view why) {
  if (why.contains("alert"))
    return shut_out(
        fmt::format("TLS: {}", why),
        "does it ask for a certificate? see ssl.keystore.location in `moldau profile --help`");
  Trouble trouble = broke(why);
  if (ranges_.empty() && !tls_) {
    trouble.hint = "does it ask for TLS? give a --profile: see `moldau profile --help`";
  } else if (tls_ && !tls_->is_secured()) {
    trouble.hint = "does it speak TLS? see security.protocol in `moldau profile --help`";
  } else if (!security_.mechanism && next_correlation_id_ == 3) {
    trouble.hint = kMayNeedLogin;
  }
  return trouble;
}

Try<void> Connection::secure(Deadline deadline) {
  if (!security_.tls) return {};
  tls_ = std::make_unique<host::TlsStream>(socket_, *security_.tls, address_.host);
  while (true) {
    if (const auto shaken = tls_->shake_hands(); !shaken) {
      tls_->say_goodbye();
      const std::string& why = shaken.error();
      if (!why.contains("verify"))
        return std::unexpected(closed(why.empty() ? "the broker closed the connection" : why));
      return std::unexpected(
          shut_out("TLS: " + why, why.contains("mismatch")
                                      ? "its certificate is not for " + address_.host
                                      : "-X ssl.ca.location=FILE names who signs the brokers"));
    }
    if (auto sent = flush_tls(deadline); !sent || tls_->is_secured()) return sent;
    if (auto ready = wait_for(POLLIN, deadline); !ready) return ready;
  }
}

Try<void> Connection::flush_tls(Deadline deadline) {
  while (true) {
    const auto flushed = tls_->flush();
    if (!flushed) return std::unexpected(broke(flushed.error()));
    if (*flushed) return {};
    if (auto ready = wait_for(POLLOUT, deadline); !ready) return ready;
  }
}

Try<void> Connection::write_tls(base::BytesView bytes, Deadline deadline) {
  for (std::size_t at = 0; at < bytes.size(); at += kEncryptedAtOnce) {
    const auto wrote =
        tls_->write(bytes.subspan(at, std::min(kEncryptedAtOnce, bytes.size() - at)));
    if (!wrote) return std::unexpected(broke(wrote.error()));
    if (auto sent = flush_tls(deadline); !sent) return sent;
  }
  return {};
}

Try<void> Connection::read_tls(base::MutableBytes bytes, Deadline deadline) {
  while (true) {
    const auto got = tls_->read(bytes);
    bytes = bytes.subspan(got.bytes);
    if (bytes.empty()) return {};
    if (got.ended)
      return std::unexpected(
          closed(got.error.empty() ? "the broker closed the connection" : got.error));
    if (auto ready = wait_for(POLLIN, deadline); !ready) return ready;
  }
}

Try<void> Connection::log_in(Deadline deadline) {
  if (!security_.mechanism) return {};
  const auth::Mechanism mechanism = *security_.mechanism;
  if (auto sent =
          send(wire::SaslHandshakeRequest{std::string(name(mechanism))}, deadline, {.min = 1});
      !sent)
    return sent;
  const auto reply = receive<wire::SaslHandshakeResponse>(deadline);
  if (!reply) return std::unexpected(reply.error());
  if (reply->body.error_code == wire::ErrorCode::kNone) return prove(mechanism, deadline);
  if (reply->body.mechanisms.empty())
    return std::unexpected(
        shut_out("it takes no logins", "set security.protocol to SSL or PLAINTEXT"));
  return std::unexpected(shut_out(
      fmt::format("it does not offer {}", name(mechanism)),
      fmt::format("set sasl.mechanism to one of {}", fmt::join(reply->body.mechanisms, ", "))));
}

Try<void> Connection::prove(auth::Mechanism mechanism, Deadline deadline) {
  Try<std::string> told;
  if (mechanism == auth::Mechanism::kPlain) {
    told = exchange_token('\0' + security_.user + '\0' + security_.password, deadline);
  } else if (mechanism == auth::Mechanism::kOauthBearer) {
    const auto token = host::read_secret(security_.token_file);
    if (!token) return std::unexpected(shut_out(token.error(), ""));
    told = exchange_token("n,,\1auth=Bearer " + *token + "\1\1", deadline);
    if (told && !told->empty()) told = exchange_token("\1", deadline);
  } else {
    auth::ScramClient scram(mechanism, security_.user, auth::word_from(host::system_secret()));
    told = exchange_token(scram.first(), deadline);
    if (const auto proof = told ? scram.answer(*told, security_.password) : std::nullopt)
      told = exchange_token(*proof, deadline);
    if (told && !scram.trusts(*told))
      return std::unexpected(
          shut_out("it has not proved that it knows the password", "is it the right broker?"));
  }
  if (!told) return std::unexpected(told.error());
  return {};
}

Try<std::string> Connection::exchange_token(const std::string& token, Deadline deadline) {
  const auto bytes = base::as_bytes(token);
  if (auto sent = send(wire::SaslAuthenticateRequest{{bytes.begin(), bytes.end()}}, deadline);
      !sent)
    return std::unexpected(sent.error());
  const auto reply = receive<wire::SaslAuthenticateResponse>(deadline);
  if (!reply) return std::unexpected(reply.error());
  const auto& body = reply->body;
  if (body.error_code != wire::ErrorCode::kNone) {
    const std::string subject = security_.user.empty() ? "login" : "login of " + security_.user;
    return std::unexpected(shut_out(refusal(subject, body.error_code, body.error_message).what,
                                    "the broker's log says why"));
  }
  if (body.session_lifetime_ms > 0) {
    renew_at_ = Deadline::in(std::chrono::milliseconds(
        std::min<std::int64_t>(body.session_lifetime_ms / 4 * 3, INT32_MAX)));
  }
  return std::string(base::as_text(body.auth_bytes));
}

// KIP-368. Answers that are due come first, and are kept for who asked.
Try<void> Connection::renew_login(Deadline deadline) {
  if (!renew_at_ || !renew_at_->passed()) return {};
  renew_at_.reset();
  auto due = std::exchange(sent_, {});
  auto answers = std::exchange(read_early_, {});
  while (answers.size() < due.size()) {
    if (auto read = read_frame(answers.emplace_back(), deadline); !read) return read;
  }
  auto renewed = log_in(deadline);
  sent_ = std::move(due);
  read_early_ = std::move(answers);
  return renewed;
}

}  // namespace cli
