// The parts of a login. Real clients and tokens are in tests/security.
#include <gtest/gtest.h>

#include "common/auth/jaas.h"
#include "common/auth/name_rules.h"
#include "common/auth/sasl_server.h"
#include "common/auth/scram.h"
#include "common/base/node_identity.h"

namespace auth {
namespace {

// Goal: both sides agree, and every byte of the proof counts. Method: change each in turn.
TEST(Scram, TakesNoChangedProof) {
  Credential credential{.salt = "salt"};
  credential.set_keys(credential.salted("pässword"));
  ScramClient client(credential.mechanism, "a,b=c", "mine");
  ScramServer server;
  EXPECT_EQ(server.read_first(client.first()), "a,b=c");
  const std::string proof =
      client.answer(server.challenge(credential, "ours"), "pässword").value_or("");
  EXPECT_TRUE(client.trusts(server.read_final(credential, proof).value_or("")));
  EXPECT_FALSE(client.trusts("v="));
  for (std::size_t i = 0; i < proof.size(); ++i) {
    std::string changed = proof;
    changed[i] ^= 1;
    EXPECT_FALSE(server.read_final(credential, changed)) << changed;
  }
  for (const char* weak :
       {"r=mine1,s=AAAA,i=1", "r=other,s=AAAA,i=4096", "r=mine1,s=AAAA,i=2000000000"})
    EXPECT_FALSE(client.answer(weak, "p")) << weak;
  for (const char* wrong :
       {"", "p=tls-unique,,n=a,r=b", "n,a=c,n=a,r=b", "n,,n=a=,r=b", "n,,n=a,r="})
    EXPECT_FALSE(ScramServer().read_first(wrong)) << wrong;
}

// Goal: the former password counts until its time, also when it is replaced within a login.
TEST(Scram, TakesTheFormerPasswordForAWhile) {
  const auto logs_in = [](const char* password, base::WallMs now) {
    Credential stored{.salt = "salt"};
    stored.set_keys(stored.salted("old"));
    const JaasOptions nobody;
    const KeySet keys;
    const TokenRules rules;
    const SaslContext facts{[&](const std::string&, Mechanism) { return &stored; },
                            nobody,
                            keys,
                            rules,
                            "id",
                            "nonce",
                            now};
    SaslServer server(stored.mechanism);
    ScramClient client(stored.mechanism, "alice", "mine");
    const std::string challenge = server.step(client.first(), facts).text;
    stored.former = {stored.stored_key, stored.server_key, 100};
    stored.set_keys(stored.salted("new"));
    return client.trusts(server.step(client.answer(challenge, password).value_or(""), facts).text);
  };
  EXPECT_TRUE(logs_in("old", 99));
  EXPECT_TRUE(logs_in("new", 99));
  EXPECT_FALSE(logs_in("other", 99));
  EXPECT_FALSE(logs_in("old", 100));
  EXPECT_TRUE(logs_in("new", 100));
}

// Goal: rules work as in Java. Method: a table.
TEST(NameRules, ReplaceAsJavaDoes) {
  const auto user = [](const char* rules) {
    return NameRules::parse(rules).value().user_of("CN=Žofie/1,OU=b");
  };
  EXPECT_EQ(user("RULE:.*/x/"), "xx");
  EXPECT_EQ(user("RULE:^O=.*$/no/, RULE:^CN=(.*)\\/1,OU=(.*)$/$1@$2$3/L"), "žofie@b$3");
  EXPECT_EQ(user("RULE:CN/x/,DEFAULT"), "CN=Žofie/1,OU=b");
  EXPECT_EQ(user("RULE:CN/x/"), std::nullopt);
  for (const char* wrong : {"RULE:a/b", "RULE:a/b/X", "default", "RULE:(/b/"})
    EXPECT_FALSE(NameRules::parse(wrong)) << wrong;
}

// Goal: small forms are read exactly. Method: a table.
TEST(Login, ReadsJaasAndNodeNames) {
  EXPECT_EQ(parse_jaas(R"(M required a = "x\"; y" b='2' c=3 ;)"),
            (JaasOptions{{"a", "x\"; y"}, {"b", "2"}, {"c", "3"}}));
  EXPECT_FALSE(parse_jaas("M required a=\"open;"));
  for (const char* right :
       {"moldau://c/broker/0", "moldau://broker/controller/1", "moldau://c/operator"})
    EXPECT_TRUE(base::NodeIdentity::parse(right)) << right;
  for (const char* wrong :
       {"moldau://", "moldau://c/broker/-1", "moldau://c/broker/01", "moldau://c/x/broker/1"})
    EXPECT_FALSE(base::NodeIdentity::parse(wrong)) << wrong;
}

}  // namespace
}  // namespace auth
