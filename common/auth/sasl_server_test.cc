#include "common/auth/sasl_server.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "common/auth/shared_password.h"

namespace auth {
namespace {

using enum Mechanism;

class SaslServerTest : public testing::Test {
 protected:
  void store(const std::string& user, Mechanism mechanism, const std::string& password) {
    Credential& credential = stored[{user, mechanism}] = {.mechanism = mechanism, .salt = "salt"};
    credential.set_keys(credential.salted(password));
  }
  std::string salt_of(const std::string& user) {
    SaslServer server(kScramSha512);
    server.step("n,,n=" + user + ",r=mine", context);
    return server.credential().salt;
  }
  bool plain_accepts(const std::string& password) {
    SaslServer server(kPlain);
    const SaslStep step = server.step(std::string("\0alice\0", 7) + password, context);
    EXPECT_EQ(step.kind, SaslStep::Kind::kCheckPassword);
    return server.credential().accepts(step.text);
  }

  std::map<std::pair<std::string, Mechanism>, Credential> stored;
  JaasOptions nobody;
  KeySet keys;
  TokenRules rules;
  SaslContext context{[this](const std::string& user, Mechanism mechanism) -> const Credential* {
                        const auto found = stored.find({user, mechanism});
                        return found == stored.end() ? nullptr : &found->second;
                      },
                      nobody,
                      keys,
                      rules,
                      "cluster",
                      "nonce"};
};

// Goal: the salt of an unknown user is stable, and depends on the secret instead of the public
// cluster ID. Method: vary each.
TEST_F(SaslServerTest, DerivesUnknownSaltsFromTheSecret) {
  stored[{"", kSecretMechanism}] = revoked({.salt = "secret"});
  const std::string salt = salt_of("nobody");
  context.cluster_id = "another";
  EXPECT_EQ(salt_of("nobody"), salt);
  EXPECT_NE(salt_of("somebody"), salt);
  stored[{"", kSecretMechanism}].salt = "other";
  EXPECT_NE(salt_of("nobody"), salt);
}

// Goal: no form of a salt proves that its user exists, and our own are always recognized. Method:
// many names.
TEST_F(SaslServerTest, UnknownSaltsHaveEveryUsualForm) {
  std::set<std::pair<std::size_t, bool>> forms;
  for (int i = 0; i < 200; ++i) {
    const std::string salt = salt_of(std::to_string(i));
    forms.emplace(salt.size(), is_own_salt(salt));
    EXPECT_TRUE(is_own_salt(as_own_salt(base36_digest(std::to_string(i)))));
  }
  EXPECT_EQ(forms, (decltype(forms){{25, false}, {26, false}, {26, true}}));
}

// Goal: PLAIN uses one credential, and never a revoked one. Method: two different passwords.
TEST_F(SaslServerTest, PlainUsesThePreferredCredential) {
  store("alice", kScramSha256, "a");
  store("alice", kScramSha512, "b");
  EXPECT_TRUE(plain_accepts("b") && !plain_accepts("a"));
  context.plain_prefers = kScramSha256;
  EXPECT_TRUE(plain_accepts("a") && !plain_accepts("b"));
  Credential& preferred = stored[{"alice", kScramSha256}];
  preferred = revoked(preferred);
  EXPECT_FALSE(preferred.accepts("a"));
  EXPECT_TRUE(plain_accepts("b") && !plain_accepts("a"));
}

// Goal: a client with the password is accepted, and trusts the server. An unknown user and a wrong
// password get the same refusal. Method: whole exchanges, with a name that SCRAM escapes.
TEST_F(SaslServerTest, RunsScramExchanges) {
  store("a,b=", kScramSha256, "secret");
  const auto outcome = [this](const std::string& user, const std::string& password) {
    SaslServer server(kScramSha256);
    ScramClient client(kScramSha256, user, "mine");
    const SaslStep challenge = server.step(client.first(), context);
    const SaslStep last =
        server.step(client.answer(challenge.text, password).value_or(""), context);
    EXPECT_EQ(client.trusts(last.text), last.kind == SaslStep::Kind::kAccepted);
    return last.kind == SaslStep::Kind::kAccepted ? server.user() : last.text;
  };
  EXPECT_EQ(outcome("a,b=", "secret"), "a,b=");
  EXPECT_EQ(outcome("a,b=", "wrong"), kWrongPassword);
  EXPECT_EQ(outcome("nobody", "secret"), kWrongPassword);
}

// Goal: nobody acts as another user, and malformed messages end the exchange. Method: a table.
TEST_F(SaslServerTest, RefusesMalformedFirstMessages) {
  const auto kind = [this](Mechanism mechanism, std::string message) {
    std::ranges::replace(message, '|', mechanism == kPlain ? '\0' : '\1');
    return SaslServer(mechanism).step(message, context).kind;
  };
  nobody["user_alice"] = "secret";
  EXPECT_EQ(kind(kPlain, "alice|alice|secret"), SaslStep::Kind::kAccepted);
  for (const char* each : {"", "admin|alice|secret", "|alice|", "||secret", "|alice|secret|"})
    EXPECT_EQ(kind(kPlain, each), SaslStep::Kind::kRefused) << each;
  for (const char* each :
       {"", "n,a=admin,n=alice,r=x", "p=tls,,n=alice,r=x", "n,,n=a=b,r=x", "n,,n=a,r="})
    EXPECT_EQ(kind(kScramSha512, each), SaslStep::Kind::kRefused) << each;
  for (const char* each : {"", "n,,|auth=Basic x||", "n,,|auth=Bearer x|"})
    EXPECT_EQ(kind(kOauthBearer, each), SaslStep::Kind::kRefused) << each;
}

// Goal: a token of an unknown key waits for a fetch if it may. Otherwise it gets the challenge of
// RFC 7628, and no second token is taken. Method: the key set is empty.
TEST_F(SaslServerTest, ChallengesABadTokenBeforeRefusingIt) {
  const std::string message = "n,,\1auth=Bearer e30.e30.AAAA\1\1";
  SaslServer server(kOauthBearer);
  context.may_wait_for_keys = true;
  EXPECT_EQ(server.step(message, context).kind, SaslStep::Kind::kUnknownKey);
  context.may_wait_for_keys = false;
  EXPECT_EQ(server.step(message, context).text, R"({"status":"invalid_token"})");
  EXPECT_EQ(server.step(message, context).kind, SaslStep::Kind::kRefused);
}

}  // namespace
}  // namespace auth
