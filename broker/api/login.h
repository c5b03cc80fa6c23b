// Finds out who is at the other end of a connection, and keeps every other request out until then.
// Part of its session, on that reactor.
//
//   transport --TLS or first bytes--> handshake --SaslHandshake--> tokens --accepted--> in
//   transport --no SASL here--> in --SaslHandshake (KIP-368, or a former protocol)--> tokens
#pragma once

#include <functional>
#include <memory>

#include "broker/access/pending_logins.h"
#include "broker/api/handlers.h"
#include "broker/api/table.h"

namespace auth {
struct LoginFacts;
}  // namespace auth

namespace broker::api {

class Login {
 public:
  // Ends the connection behind what was answered, and calls stop(). An empty `what` is not logged.
  using End = std::function<void(std::string_view what, const std::string& why)>;

  Login(Node& node, Reactor& reactor, Caller& caller, End end);
  ~Login();
  // `delay`: how long the connection will not be read from.
  void start(base::Duration delay);
  void stop();

  void on_secured(const io::PeerIdentity& peer);
  void on_data(base::BytesView first) {
    if (stage_ == Stage::kTransport) on_plain(first);
  }
  bool is_in() const { return stage_ == Stage::kIn; }
  // Its connection keeps so many bytes for it. May end it.
  void hold(std::size_t bytes);
  // False: it was ended.
  bool admits(const ApiEntry& api, std::int16_t version);

  void handshake(const wire::SaslHandshakeRequest& request,
                 Reply<wire::SaslHandshakeResponse> reply);
  using Answer = std::move_only_function<void(const wire::SaslAuthenticateResponse&)>;
  // `answer` holds the session until it is called; the connection holds it until stop().
  void authenticate(std::string message, Answer answer);
  // After SaslHandshake 0 tokens are frames of their own.
  bool wants_bare_token() const { return stage_ == Stage::kTokens && tokens_are_bare_; }
  void take_bare_token(base::BytesView frame, PendingReply reply);

 private:
  enum class Stage : std::uint8_t { kTransport, kHandshake, kTokens, kIn, kEnded };
  struct Exchange;

  void on_plain(base::BytesView first);
  void choose(const std::optional<std::string>& subject);
  void begin_waiting(base::Duration delay = {});
  void end_waiting();
  void count_protocol();
  auth::LoginFacts facts();
  void await_keys(std::uint64_t fetch, std::string message, Answer answer);
  void check_password(std::string password, Answer answer);
  void accept(const std::string& last_word, Answer answer);
  void reject(const std::string& why, Answer answer);

  Node& node_;
  Reactor& reactor_;
  Caller& caller_;
  const End end_;
  Stage stage_ = Stage::kTransport;
  bool has_tls_ = false;
  bool offers_sasl_ = false;
  bool tokens_are_bare_ = false;
  bool knows_versions_ = false;
  bool is_counted_ = false;
  bool is_former_ = false;
  std::uint8_t early_requests_ = 0;
  std::optional<auth::Mechanism> logged_in_by_;
  base::Instant expires_ = base::Instant::max();
  base::Instant may_renew_at_{};
  std::unique_ptr<Exchange> exchange_;
  std::optional<PendingLogins::Place> place_;
  base::Timer deadline_;
};

}  // namespace broker::api
