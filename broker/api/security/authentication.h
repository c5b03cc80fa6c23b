// Authenticates one connection and keeps all other requests out until that has succeeded. The
// Authenticator decides; this class gives it the time and the credentials, and runs its timers,
// password checks and key fetches. It belongs to a session and runs on that session's reactor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "broker/access/pending_authentications.h"
#include "broker/api/handlers.h"
#include "broker/api/security/authenticator.h"
#include "broker/api/table.h"
#include "common/base/timer_wheel.h"

namespace broker::api {

class Authentication {
 public:
  // Closes the connection once its responses are sent, and calls stop(). An empty `message` is not
  // logged.
  using Close = std::function<void(std::string_view message, const std::string& why)>;

  Authentication(Node& node, Reactor& reactor, Caller& caller, Close close);
  // `delay` is how long the connection is not read from; the timeout begins after it.
  void start(base::Duration delay);
  // See Authenticator::start_over_limit().
  void start_over_limit(std::string_view limit);
  void stop();
  // `error` is that of ConnectionHandler::on_closed. This calls stop().
  void on_closed(const std::string& error);

  void on_secured(const io::PeerIdentity& peer);
  void on_data(base::BytesView input) {
    if (core_.stage() == Authenticator::Stage::kTransport) run(core_.on_plaintext(input));
  }
  bool is_authenticated() const { return core_.stage() == Authenticator::Stage::kAuthenticated; }
  // Counts the memory that an unauthenticated connection holds, and closes it if there is no room.
  void hold(std::size_t bytes);
  // Returns false if it has closed the connection.
  bool admits(const ApiEntry& api, std::int16_t version);

  void handshake(const wire::SaslHandshakeRequest& request,
                 Reply<wire::SaslHandshakeResponse> reply);
  using Answer = std::move_only_function<void(const wire::SaslAuthenticateResponse&)>;
  // `answer` keeps the session alive until it is called, and the connection does so until stop().
  void authenticate(std::string token, Answer answer);
  bool wants_bare_token() const { return core_.wants_bare_token(); }
  void take_bare_token(base::BytesView frame, PendingReply reply);

 private:
  using Actions = AuthenticationActions;
  struct SaslInput;

  // `answer` is needed for the actions that follow a token.
  void run(Actions actions, Answer answer = nullptr);
  void record(Actions& actions);
  void start_deadline(base::Duration delay = {});
  void cancel_deadline();
  SaslInput sasl_input();
  void await_keys(std::uint64_t fetch, std::string token, Answer answer);
  void verify_password(Actions::VerifyPassword check, Answer answer);
  void delay_rejection(Answer answer);

  Node& node_;
  Reactor& reactor_;
  Caller& caller_;
  const Close close_;
  Authenticator core_;
  bool uses_former_protocol_ = false;
  std::optional<PendingAuthentications::Place> place_;  // It is set while the deadline runs.
  base::Timer deadline_;
};

}  // namespace broker::api
