#include "broker/api/login.h"

#include <algorithm>

#include "broker/access/gate.h"
#include "broker/node/node.h"
#include "common/auth/sasl_server.h"
#include "common/wire/api_key.h"
#include "common/wire/msg/sasl_authenticate_request.h"
#include "common/wire/msg/sasl_authenticate_response.h"
#include "common/wire/msg/sasl_handshake_request.h"
#include "common/wire/msg/sasl_handshake_response.h"

namespace broker::api {
namespace {

using std::chrono::milliseconds;
using wire::ErrorCode;

// ApiVersions in two versions, and three mechanisms tried in turn.
constexpr int kEarlyRequestsMax = 5;
constexpr milliseconds kRenewalsApart{1000};
constexpr milliseconds kLookForKeysEvery{20};
constexpr std::int64_t kSessionMsMax = 365LL * 24 * 3600 * 1000;

wire::SaslAuthenticateResponse saying(std::string_view text, std::int64_t lifetime_ms = 0) {
  const auto bytes = base::as_bytes(text);
  return {.auth_bytes = {bytes.begin(), bytes.end()}, .session_lifetime_ms = lifetime_ms};
}

}  // namespace

struct Login::Exchange {
  config::ListenerSecurity::Offer offer;
  auth::SaslServer server{offer.mechanism};
  std::shared_ptr<const auth::KeySet> keys;
  bool has_fetched_keys = false;
};

Login::Login(Node& node, Reactor& reactor, Caller& caller, End end)
    : node_(node), reactor_(reactor), caller_(caller), end_(std::move(end)) {}

Login::~Login() = default;

void Login::start(base::Duration delay) {
  const config::ListenerSecurity& listener = *caller_.door().settings;
  if (!listener.protocol || !listener.protocol->is_open() || listener.former) begin_waiting(delay);
}

void Login::stop() {
  stage_ = Stage::kEnded;
  end_waiting();
  if (!std::exchange(is_former_, false)) return;
  ++caller_.door().former_connections_ended;
  --caller_.door().former_connections;
}

void Login::begin_waiting(base::Duration delay) {
  if (place_) return;
  place_ = node_.gate->pending[reactor_.index].add(
      [this] { end_("refused: too many unfinished logins", "moldau.login.pending.max"); });
  deadline_.on_fire([this] { end_("refused: no login in time", "moldau.login.timeout.ms"); });
  reactor_.executor.timers().set(
      deadline_,
      reactor_.executor.now() + delay + milliseconds(node_.gate->settings.login_timeout_ms));
}

void Login::end_waiting() {
  deadline_.cancel();
  if (place_) node_.gate->pending[reactor_.index].remove(*place_);
  place_.reset();
}

void Login::hold(std::size_t bytes) {
  if (place_ && !logged_in_by_ && !node_.gate->pending[reactor_.index].hold(*place_, bytes)) {
    end_("refused: unfinished logins hold too much memory", std::to_string(bytes) + " bytes");
  }
}

void Login::on_secured(const io::PeerIdentity& peer) {
  if (stage_ != Stage::kTransport) return;
  has_tls_ = true;
  if (!peer.node) return choose(peer.subject);
  if (peer.node->role != base::NodeRole::kBroker)
    return end_("refused: a node that is no broker", peer.node->uri());
  caller_.name_broker(*peer.node);
  is_counted_ = true;
  stage_ = Stage::kIn;
  end_waiting();
}

void Login::on_plain(base::BytesView first) {
  if (base::as_text(first).starts_with("\x16\x03") &&
      node_.config.socket_request_max_bytes < 0x16030000) {
    return end_("refused: wrong protocol", "the client speaks TLS, and listener " +
                                               caller_.door().settings->name + " does not");
  }
  choose(std::nullopt);
}

void Login::choose(const std::optional<std::string>& subject) {
  const config::ListenerSecurity& listener = *caller_.door().settings;
  bool needs_no_login = false;
  for (const auto& each : {listener.protocol, listener.former}) {
    if (each && each->tls == has_tls_) (each->sasl ? offers_sasl_ : needs_no_login) = true;
  }
  if (!offers_sasl_ && !needs_no_login) {
    return end_("refused: wrong protocol",
                "listener " + listener.name +
                    (listener.protocol ? " speaks TLS, and the client does not"
                                       : " is for brokers with node certificates"));
  }
  stage_ = Stage::kHandshake;
  if (!needs_no_login) return;
  const std::string user =
      subject ? listener.name_rules.user_of(*subject).value_or("") : std::string(auth::kAnonymous);
  if (user.empty()) {
    ++caller_.door().failed_logins;
    caller_.audit(base::Diag::Level::kWarn, "login failed",
                  {{"subject", subject.value_or("")},
                   {"why", "ssl.principal.mapping.rules give it no name"}});
    return end_("", "");
  }
  caller_.name_user(user);
  stage_ = Stage::kIn;
  end_waiting();
}

bool Login::admits(const ApiEntry& api, std::int16_t version) {
  const auto key = static_cast<wire::ApiKey>(api.key);
  const bool is_handshake = key == wire::ApiKey::kSaslHandshake;
  const bool asks_versions = key == wire::ApiKey::kApiVersions;
  if (stage_ == Stage::kIn) {
    if (!is_counted_ && !is_handshake && !asks_versions) count_protocol();
    if (is_handshake || reactor_.executor.now() < expires_) return true;
    end_("refused: the login has expired", "of User:" + caller_.user());
    return false;
  }
  if (stage_ == Stage::kTokens && (is_handshake || key == wire::ApiKey::kSaslAuthenticate))
    return true;
  if (stage_ == Stage::kHandshake && ++early_requests_ <= kEarlyRequestsMax) {
    if (is_handshake ||
        (asks_versions && !std::exchange(knows_versions_, version <= api.version_max)))
      return true;
  }
  end_("refused: no login", std::string(api.name) + " came first, and listener " +
                                caller_.door().settings->name + " asks for SASL");
  return false;
}

void Login::count_protocol() {
  is_counted_ = true;
  const auto& own = caller_.door().settings->protocol;
  is_former_ = !own || own->tls != has_tls_ || own->sasl != logged_in_by_.has_value();
  if (!is_former_) return;
  ++caller_.door().former_connections;
  caller_.audit(base::Diag::Level::kInfo, "former protocol used", {});
}

void Login::handshake(const wire::SaslHandshakeRequest& request,
                      Reply<wire::SaslHandshakeResponse> reply) {
  const base::Instant now = reactor_.executor.now();
  const bool may_renew =
      expires_ != base::Instant::max() && now >= may_renew_at_ && reply.version() > 0;
  if (!offers_sasl_ || stage_ == Stage::kTokens || (logged_in_by_ && !may_renew)) {
    reply({.error_code = ErrorCode::kIllegalSaslState});
    if (!is_in()) end_("refused: no login", "a second SaslHandshake");
    return;
  }
  wire::SaslHandshakeResponse response{.error_code = ErrorCode::kUnsupportedSaslMechanism};
  for (const auto& offer : caller_.door().settings->offers) {
    if (offer.needs_tls && !has_tls_) continue;
    if (response.mechanisms.emplace_back(name(offer.mechanism)) != request.mechanism) continue;
    response.error_code = ErrorCode::kNone;
    exchange_ = std::make_unique<Exchange>(Exchange{offer});
    stage_ = Stage::kTokens;
    tokens_are_bare_ = reply.version() == 0;
    if (logged_in_by_) may_renew_at_ = now + kRenewalsApart;
    begin_waiting();
  }
  if (response.error_code != ErrorCode::kNone) {
    caller_.audit(
        base::Diag::Level::kWarn, "login failed",
        {{"mechanism", request.mechanism}, {"why", "it is not among sasl.enabled.mechanisms"}});
  }
  reply(response);
}

auth::LoginFacts Login::facts() {
  static const auth::KeySet kNoKeys;
  const Door& door = caller_.door();
  if (door.keys != nullptr) exchange_->keys = door.keys->keys();
  return {.credential =
              [access = node_.gate->access()](const std::string& user, auth::Mechanism mechanism) {
                return access->credentials.find(std::pair(user, mechanism));
              },
          .plain_users = door.settings->plain_users,
          .keys = exchange_->keys ? *exchange_->keys : kNoKeys,
          .token_rules = door.settings->token_rules,
          .cluster_id = node_.cluster_id,
          .nonce = node_.gate->new_nonce(),
          .now = node_.clock.wall_ms(),
          .may_wait_for_keys = door.keys != nullptr && !exchange_->has_fetched_keys};
}

void Login::authenticate(std::string message, Answer answer) {
  if (stage_ != Stage::kTokens)
    return answer(
        {.error_code = ErrorCode::kIllegalSaslState, .error_message = "No login is under way."});
  if (logged_in_by_ && logged_in_by_ != exchange_->offer.mechanism)
    return reject("a connection keeps its mechanism", std::move(answer));
  auth::SaslStep step = exchange_->server.step(message, facts());
  switch (step.kind) {
    case auth::SaslStep::Kind::kChallenge:
      return answer(saying(step.text));
    case auth::SaslStep::Kind::kAccepted:
      return accept(step.text, std::move(answer));
    case auth::SaslStep::Kind::kRefused:
      return reject(step.text, std::move(answer));
    case auth::SaslStep::Kind::kCheckPassword:
      return check_password(std::move(step.text), std::move(answer));
    case auth::SaslStep::Kind::kLacksKey:
      return await_keys(caller_.door().keys->fetch_soon(), std::move(message), std::move(answer));
  }
}

void Login::take_bare_token(base::BytesView frame, PendingReply reply) {
  authenticate(std::string(base::as_text(frame)),
               [reply = std::move(reply)](const wire::SaslAuthenticateResponse& response) {
                 if (response.error_code != ErrorCode::kNone)
                   return;  // the end of the connection says it
                 wire::Writer out;
                 const auto start = wire::begin_frame(out);
                 out.write_raw(response.auth_bytes);
                 wire::end_frame(out, start);
                 reply.target->finish(reply.slot, std::move(out), {});
               });
}

// Where the fault may be ours the connection just ends: Java's clients give up on error 58.
void Login::await_keys(std::uint64_t fetch, std::string message, Answer answer) {
  hold(message.size());
  if (stage_ == Stage::kEnded) return;
  const KeySource& source = *caller_.door().keys;
  if (source.fetches() < fetch) {
    return reactor_.after(kLookForKeysEvery, [this, fetch, message = std::move(message),
                                              answer = std::move(answer)]() mutable {
      await_keys(fetch, std::move(message), std::move(answer));
    });
  }
  if (source.keys() == nullptr)
    return end_("login put off", "the key set has not been fetched yet");
  exchange_->has_fetched_keys = true;
  authenticate(std::move(message), std::move(answer));
}

void Login::check_password(std::string password, Answer answer) {
  struct Outcome {
    Answer answer;
    bool is_right = false;
  };
  const auto outcome = std::make_shared<Outcome>(Outcome{std::move(answer)});
  const bool is_taken = node_.gate->passwords.run(
      reactor_.executor,
      [&is_right = outcome->is_right, credential = exchange_->server.credential(),
       password = std::move(password)] { is_right = credential.accepts(password); },
      [this, outcome] {
        if (stage_ == Stage::kEnded) return;
        if (outcome->is_right && !exchange_->server.is_outdated(facts()))
          return accept("", std::move(outcome->answer));
        reject(std::string(auth::kWrongPassword), std::move(outcome->answer));
      });
  if (!is_taken) end_("login put off", "too many passwords wait to be checked");
}

void Login::accept(const std::string& last_word, Answer answer) {
  const auth::SaslServer& server = exchange_->server;
  if (logged_in_by_ && server.user() != caller_.user())
    return reject("a connection keeps its user", std::move(answer));
  std::int64_t lifetime_ms = std::min(exchange_->offer.session_ms, kSessionMsMax);
  if (const auto expires = server.expires()) {
    // Clients renew at 85 % of it, which must not be too soon.
    const std::int64_t left =
        std::max(*expires - node_.clock.wall_ms(), 2 * kRenewalsApart.count());
    lifetime_ms = std::min(left, lifetime_ms > 0 ? lifetime_ms : kSessionMsMax);
  }
  if (lifetime_ms > 0) expires_ = reactor_.executor.now() + milliseconds(lifetime_ms);
  may_renew_at_ = std::min(may_renew_at_, reactor_.executor.now() + milliseconds(lifetime_ms / 2));
  caller_.name_user(server.user());
  ++caller_.door().logins;
  logged_in_by_ = exchange_->offer.mechanism;
  exchange_.reset();
  stage_ = Stage::kIn;
  end_waiting();
  answer(saying(last_word, lifetime_ms));
}

void Login::reject(const std::string& why, Answer answer) {
  const std::string mechanism(name(exchange_->offer.mechanism));
  ++caller_.door().failed_logins;
  caller_.audit(base::Diag::Level::kWarn, "login failed",
                {{"user", exchange_->server.user()}, {"mechanism", mechanism}, {"why", why}});
  reactor_.after(
      milliseconds(node_.gate->settings.failed_login_delay_ms),
      [this, mechanism, answer = std::move(answer)]() mutable {
        if (stage_ == Stage::kEnded) return;
        // A user made a moment ago has reached this broker meanwhile: the client may try again.
        if (!exchange_->server.is_outdated(facts())) {
          answer({.error_code = ErrorCode::kSaslAuthenticationFailed,
                  .error_message = "Authentication failed: invalid credentials for " + mechanism});
        }
        end_("", "");
      });
}

void sasl_handshake(Context& context, const wire::SaslHandshakeRequest& request,
                    Reply<wire::SaslHandshakeResponse> reply) {
  context.login.handshake(request, std::move(reply));
}

void sasl_authenticate(Context& context, const wire::SaslAuthenticateRequest& request,
                       Reply<wire::SaslAuthenticateResponse> reply) {
  context.login.authenticate(
      std::string(base::as_text(request.auth_bytes)),
      [reply = std::move(reply)](const wire::SaslAuthenticateResponse& response) mutable {
        reply(response);
      });
}

}  // namespace broker::api
