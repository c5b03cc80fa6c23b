// The state machine alone. authentication_test.cc runs it with timers and the audit log.
#include "broker/api/security/authenticator.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace broker::api {
namespace {

using std::chrono::milliseconds;
using wire::ApiKey;
using wire::ErrorCode;
using Actions = AuthenticationActions;
using Stage = Authenticator::Stage;
using Event = Authenticator::Event;

std::string failure_field(const Actions& actions, std::string_view key) {
  for (const auto& [name, value] : actions.failure.value_or(base::Diag::Details())) {
    if (name == key) return value;
  }
  return "";
}

const wire::SaslAuthenticateResponse* response_of(const Actions& actions) {
  return std::get_if<wire::SaslAuthenticateResponse>(&actions.sasl);
}

class AuthenticatorTest : public testing::Test {
 protected:
  void connect(Authenticator::Options options = {.request_bytes_max = 1 << 20}) {
    core.emplace(listener, options);
  }
  Actions plaintext(std::string_view bytes = "data") {
    return core->on_plaintext(base::as_bytes(bytes));
  }
  Actions request(ApiKey key, bool is_from_broker = false) {
    return core->on_request({.key = key, .api_name = "Api", .is_from_broker = is_from_broker}, now);
  }
  ErrorCode handshake(const std::string& mechanism, std::int16_t version = 1) {
    return core->on_handshake(mechanism, version, now).response.error_code;
  }
  Actions plain(const std::string& user, const std::string& password) {
    return core->on_token('\0' + user + '\0' + password, context, now);
  }
  // Brings a new connection to a stage by the shortest way.
  void reach(Stage stage) {
    connect();
    if (stage != Stage::kTransport) plaintext();
    if (stage > Stage::kHandshake)
      handshake(stage == Stage::kFetchingKeys ? "OAUTHBEARER" : "PLAIN");
    if (stage == Stage::kFetchingKeys) core->on_token(bearer, context, now);
    if (stage == Stage::kVerifyingPassword) plain("carol", "guess");
    if (stage == Stage::kRejecting) plain("", "");
    if (stage == Stage::kAuthenticated) plain("alice", "secret");
    if (stage == Stage::kClosed) core->stop();
    ASSERT_EQ(core->stage(), stage);
  }

  config::ListenerSecurity listener{
      .name = "L",
      .protocol = config::Protocol::named("SASL_PLAINTEXT"),
      .offers = {{.mechanism = auth::Mechanism::kPlain, .session_ms = 60'000},
                 {.mechanism = auth::Mechanism::kOauthBearer},
                 {.mechanism = auth::Mechanism::kScramSha512, .needs_tls = true}},
      .plain_users = {{"user_alice", "secret"}, {"user_bob", "secret"}}};
  auth::Credential carol{.salt = "salt"};
  const auth::KeySet keys{};
  const auth::SaslContext context{
      .credential = [this](const std::string& user,
                           auth::Mechanism) { return user == "carol" ? &carol : nullptr; },
      .plain_users = listener.plain_users,
      .keys = keys,
      .token_rules = listener.token_rules,
      .may_wait_for_keys = true};
  // The header of this token is {"alg":"RS256","kid":"k"}, and no key has that ID.
  const std::string bearer = "n,,\1auth=Bearer eyJhbGciOiJSUzI1NiIsImtpZCI6ImsifQ.e30.c2ln\1\1";
  base::Instant now = base::Instant() + std::chrono::hours(1);
  std::optional<Authenticator> core;
};

// Goal: in every stage, every input leads to the intended stage, and none that does not belong
// there authenticates. Method: each row has the stage after the input for each stage before it, as
// a letter in the order of the enum.
TEST_F(AuthenticatorTest, EveryInputInEveryStage) {
  const std::string letters = "thkfvrAc";
  const auto check = [&](const std::string& expected, const auto& input) {
    std::string reached;
    for (std::size_t stage = 0; stage < letters.size(); ++stage) {
      reach(static_cast<Stage>(stage));
      input();
      reached += letters[std::to_underlying(core->stage())];
    }
    EXPECT_EQ(reached, expected);
  };
  const auto broker = base::NodeIdentity::parse("moldau://c/broker/2");
  check("hhkfvrAc", [&] { plaintext(); });
  check("chkfvrAc", [&] { core->on_tls("CN=alice", std::nullopt); });
  check("AhkfvrAc", [&] { core->on_tls("CN=node", broker); });
  check("chkfvrAc", [&] { core->on_tls_failed("expired", ""); });
  check("ccccccAc", [&] { request(ApiKey::kMetadata); });
  check("chccccAc", [&] { request(ApiKey::kApiVersions); });
  check("chkcccAc", [&] { request(ApiKey::kSaslHandshake); });
  check("cckcccAc", [&] { request(ApiKey::kSaslAuthenticate); });
  check("ckcccckc", [&] { handshake("PLAIN"); });
  check("chccccAc", [&] { handshake("GSSAPI"); });
  check("thAfvrAc", [&] { plain("alice", "secret"); });
  check("thvfvrAc", [&] { plain("alice", "guess"); });
  check("thrfvrAc", [&] { plain("", ""); });
  check("thkkvrAc", [&] { core->on_keys_fetched(bearer, true, context, now); });
  check("thkcvrAc", [&] { core->on_keys_fetched(bearer, false, context, now); });
  check("thkfArAc", [&] { core->on_password_verified(true, context, now); });
  check("thkfrrAc", [&] { core->on_password_verified(false, context, now); });
  check("thkfvcAc", [&] { core->on_rejection_due(context); });
  check("cccccccc", [&] { core->on_timeout(); });
}

// Goal: the table cannot reopen a connection or undo a rejection. Method: try every event.
TEST(AuthenticatorTable, RejectedAndClosedConnectionsOnlyClose) {
  for (std::uint8_t event = 0; event <= std::to_underlying(Event::kClosed); ++event) {
    for (const Stage from : {Stage::kRejecting, Stage::kClosed}) {
      EXPECT_EQ(Authenticator::next_stage(from, static_cast<Event>(event)).value_or(Stage::kClosed),
                Stage::kClosed);
    }
  }
}

// Goal: a listener without SASL names its clients at once, and only a secured one has a deadline.
// Method: PLAINTEXT, and SSL with a certificate.
TEST_F(AuthenticatorTest, NamesClientsWithoutSasl) {
  listener.protocol = config::Protocol::named("PLAINTEXT");
  connect();
  EXPECT_EQ(core->start().deadline, Actions::Deadline::kKeep);
  EXPECT_EQ(plaintext().user, "ANONYMOUS");
  EXPECT_EQ(handshake("PLAIN"), ErrorCode::kIllegalSaslState);
  EXPECT_FALSE(request(ApiKey::kMetadata).close);
  listener.protocol = config::Protocol::named("SSL");
  listener.name_rules = auth::NameRules::parse("DEFAULT").value();
  connect();
  EXPECT_EQ(core->start().deadline, Actions::Deadline::kStart);
  const Actions actions = core->on_tls("CN=alice", std::nullopt);
  EXPECT_EQ(actions.user, "CN=alice");
  EXPECT_EQ(actions.deadline, Actions::Deadline::kCancel);
}

// Goal: only a broker's node certificate is accepted. Method: present a controller's.
TEST_F(AuthenticatorTest, RefusesOtherNodes) {
  connect();
  const Actions actions =
      core->on_tls("CN=n", base::NodeIdentity::parse("moldau://c/controller/1"));
  EXPECT_TRUE(actions.close && !actions.broker);
  EXPECT_EQ(failure_field(actions, "subject"), "moldau://c/controller/1");
}

// Goal: an unsecured broker logs a failure although it has no audit log. Method: a TLS record.
TEST_F(AuthenticatorTest, ExplainsTlsOnAPlaintextListener) {
  connect({.has_audit_log = false, .request_bytes_max = 1 << 20});
  const Actions actions = plaintext("\x16\x03\x01");
  ASSERT_TRUE(actions.close && !actions.failure);
  EXPECT_EQ(actions.close->message, "refused: wrong protocol");
  EXPECT_EQ(actions.close->why, "the client uses TLS, but listener L does not");
}

// Goal: a client cannot stay by repeating what is allowed before SASL. Method: repeat each.
TEST_F(AuthenticatorTest, BoundsEarlyRequests) {
  reach(Stage::kHandshake);
  EXPECT_FALSE(
      core->on_request({.key = ApiKey::kApiVersions, .is_version_known = false}, now).close);
  EXPECT_FALSE(request(ApiKey::kApiVersions).close);
  EXPECT_TRUE(request(ApiKey::kApiVersions).close);
  reach(Stage::kHandshake);
  for (int i = 0; i < 5; ++i) EXPECT_FALSE(request(ApiKey::kSaslHandshake).close);
  EXPECT_TRUE(request(ApiKey::kSaslHandshake).close);
}

// Goal: a mechanism that needs TLS is neither offered nor accepted without it. Method: ask for it.
TEST_F(AuthenticatorTest, OffersOnlyUsableMechanisms) {
  reach(Stage::kHandshake);
  const auto result = core->on_handshake("SCRAM-SHA-512", 1, now);
  EXPECT_EQ(result.response.error_code, ErrorCode::kUnsupportedSaslMechanism);
  EXPECT_EQ(result.response.mechanisms, (std::vector<std::string>{"PLAIN", "OAUTHBEARER"}));
  EXPECT_EQ(failure_field(result.actions, "mechanism"), "SCRAM-SHA-512");
  handshake("PLAIN", 0);
  EXPECT_TRUE(core->wants_bare_token());
}

// Goal: a session ends exactly at its lifetime, but it can still be renewed. Method: advance time.
TEST_F(AuthenticatorTest, ExpiresSessions) {
  reach(Stage::kTokens);
  EXPECT_EQ(response_of(plain("alice", "secret"))->session_lifetime_ms, 60'000);
  now += milliseconds(59'999);
  EXPECT_FALSE(request(ApiKey::kFetch).close);
  now += milliseconds(1);
  EXPECT_FALSE(request(ApiKey::kSaslHandshake).close);
  EXPECT_EQ(request(ApiKey::kFetch).close.value().why, "the principal is User:alice");
}

// Goal: re-authentication keeps the user and mechanism, and is limited in rate. Method: try each.
TEST_F(AuthenticatorTest, RestrictsReauthentication) {
  reach(Stage::kAuthenticated);
  handshake("PLAIN");
  const Actions as_bob = plain("bob", "secret");
  EXPECT_EQ(failure_field(as_bob, "why"), "re-authentication cannot change the user");
  EXPECT_FALSE(as_bob.user);
  reach(Stage::kAuthenticated);
  handshake("OAUTHBEARER");
  EXPECT_EQ(failure_field(core->on_token(bearer, context, now), "why"),
            "re-authentication cannot change the mechanism");
  reach(Stage::kAuthenticated);
  EXPECT_EQ(handshake("PLAIN", 0), ErrorCode::kIllegalSaslState);
  handshake("PLAIN");
  EXPECT_TRUE(plain("alice", "secret").sasl_succeeded);
  EXPECT_EQ(handshake("PLAIN"), ErrorCode::kIllegalSaslState);
  now += milliseconds(1000);
  EXPECT_EQ(handshake("PLAIN"), ErrorCode::kNone);
}

// Goal: a password that was changed during its check is not accepted, and the client gets no error
// that would keep it from trying again. Method: change the credential in between.
TEST_F(AuthenticatorTest, NoticesAChangedCredential) {
  reach(Stage::kRejecting);
  EXPECT_EQ(response_of(core->on_rejection_due(context))->error_code,
            ErrorCode::kSaslAuthenticationFailed);
  reach(Stage::kVerifyingPassword);
  carol.stored_key = "new";
  EXPECT_FALSE(core->on_password_verified(true, context, now).user);
  const Actions actions = core->on_rejection_due(context);
  EXPECT_TRUE(actions.close && response_of(actions) == nullptr);
}

// Goal: a wrong guess is reported once even if the client has left. Method: close during the check.
TEST_F(AuthenticatorTest, ReportsAGuessAfterTheClientHasLeft) {
  reach(Stage::kVerifyingPassword);
  core->stop();
  EXPECT_EQ(failure_field(core->on_password_verified(false, context, now), "principal"),
            "User:carol");
  EXPECT_FALSE(core->on_password_verified(false, context, now).failure);
}

// Goal: only clients that stay on the former protocol are counted, once each. Method: one that
// sends requests at once, and one that chooses SASL first.
TEST_F(AuthenticatorTest, CountsTheFormerProtocol) {
  listener.former = config::Protocol::named("PLAINTEXT");
  connect();
  plaintext();
  EXPECT_FALSE(request(ApiKey::kApiVersions).uses_former_protocol);
  EXPECT_TRUE(request(ApiKey::kMetadata).uses_former_protocol);
  EXPECT_FALSE(request(ApiKey::kMetadata).uses_former_protocol);
  connect();
  plaintext();
  handshake("PLAIN");
  EXPECT_EQ(plain("alice", "secret").user, "alice");
  EXPECT_FALSE(request(ApiKey::kMetadata).uses_former_protocol);
}

// Goal: beyond a limit, the deadline runs until a broker's request arrives. Method: both kinds.
TEST_F(AuthenticatorTest, KeepsOnlyBrokersOverALimit) {
  listener.protocol = config::Protocol::named("PLAINTEXT");
  for (const bool is_broker : {true, false}) {
    connect();
    core->start_over_limit("max.connections");
    EXPECT_EQ(plaintext().deadline, Actions::Deadline::kKeep);
    const Actions actions = request(ApiKey::kFetch, is_broker);
    EXPECT_EQ(actions.deadline == Actions::Deadline::kCancel, is_broker);
    EXPECT_EQ(actions.close.has_value(), !is_broker);
  }
}

}  // namespace
}  // namespace broker::api
