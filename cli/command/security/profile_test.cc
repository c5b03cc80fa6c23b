#include "cli/command/security/profile.h"

#include <gmock/gmock.h>

#include <cstdlib>

#include "cli/test_directory.h"
#include "cli/test_failure.h"

namespace cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;
using testing::Pair;

class ProfileTest : public testing::Test {
 protected:
  ProfileTest() {
    setenv("XDG_CONFIG_HOME", directory.path().c_str(), 1);
    unsetenv("MOLDAU_PASSWORD");
  }
  ~ProfileTest() override {
    unsetenv("XDG_CONFIG_HOME");
    unsetenv("MOLDAU_PASSWORD");
  }

  Properties load(const std::string& text, const std::vector<std::string>& sets = {}) const {
    return load_profile(directory.write("client.properties", text), sets);
  }
  static std::string failure_with(const Properties& profile) {
    return failure_of([&] { security_of(profile, false); });
  }

  TestDirectory directory;
};

// Goal: a section overrides the keys before the first section, and -X overrides both.
TEST_F(ProfileTest, LayersItsSettings) {
  directory.write(
      "moldau/profiles",
      "sasl.username=a\nsasl.mechanism=PLAIN\nbootstrap.servers=x:1\n[prod]\nsasl.username=b\n");
  EXPECT_THAT(load_profile("prod", {"bootstrap.servers=y:1"}),
              ElementsAre(Pair("bootstrap.servers", "y:1"), Pair("sasl.mechanism", "PLAIN"),
                          Pair("sasl.username", "b")));
  EXPECT_THAT(failure_of([] { load_profile("test", {}); }), HasSubstr("has no profile test"));
}

// Goal: an override also replaces the other client's key for the same setting.
TEST_F(ProfileTest, OverridesSynonyms) {
  EXPECT_THAT(load("ssl.truststore.location=a\nsasl.mechanism=A",
                   {"ssl.ca.location=b", "sasl.mechanisms=B"}),
              ElementsAre(Pair("sasl.mechanism", "B"), Pair("ssl.ca.location", "b")));
}

// Goal: a file may have the keys of other clients, but no unknown key that concerns security.
TEST_F(ProfileTest, RefusesUnknownSecurityKeys) {
  EXPECT_EQ(load("linger.ms=5\nsasl.login.refresh.window.factor=1").size(), 2U);
  EXPECT_THAT(failure_of([&] { load("ssl.crl.location=a"); }), HasSubstr("unknown key ssl.crl"));
  EXPECT_THAT(failure_of([&] { load("securty.protocol=SSL"); }),
              HasSubstr("did you mean security.protocol?"));
  EXPECT_THAT(failure_of([&] { load("", {"linger.ms=5"}); }), HasSubstr("unknown key linger.ms"));
}

// Goal: no secret is accepted on the command line, or repeated in the error.
TEST_F(ProfileTest, RefusesSecretsInArguments) {
  for (const std::string key : {"sasl.password", "sasl.jaas.config", "ssl.key.pem",
                                "ssl.key.password", "ssl.keystore.key"}) {
    const std::string failure = failure_of([&] { load_profile("", {key + "=hunter2"}); });
    EXPECT_THAT(failure, HasSubstr(key + " is refused"));
    EXPECT_THAT(failure, Not(HasSubstr("hunter2")));
  }
}

// Goal: the password of one user is never sent under the name of another.
TEST_F(ProfileTest, DropsThePasswordOfAnotherUser) {
  const std::string text = R"(sasl.jaas.config=M required username="a" password="p";)";
  EXPECT_EQ(security_of(load(text, {"sasl.username=a"}), false).password, "p");
  EXPECT_THAT(failure_with(load(text, {"sasl.username=b"})),
              HasSubstr("the password of b is missing"));
}

// Goal: credentials go over TLS unless the profile says otherwise.
TEST_F(ProfileTest, DefaultsToTlsWithCredentials) {
  EXPECT_EQ(security_of({}, false).tls, nullptr);
  Properties profile{{"sasl.username", "a"}, {"sasl.password", "p"}};
  const Security security = security_of(profile, false);
  EXPECT_NE(security.tls, nullptr);
  EXPECT_EQ(security.mechanism, auth::Mechanism::kScramSha512);
  profile["security.protocol"] = "sasl_plaintext";
  EXPECT_EQ(security_of(profile, false).tls, nullptr);
  profile["security.protocol"] = "TLS";
  EXPECT_THAT(failure_with(profile), HasSubstr("security.protocol TLS is not known"));
}

// Goal: a password file overrides the environment, which overrides the profile.
TEST_F(ProfileTest, OrdersTheSourcesOfAPassword) {
  Properties profile{{"security.protocol", "SASL_PLAINTEXT"},
                     {"sasl.username", "a"},
                     {"sasl.password", "profile"}};
  setenv("MOLDAU_PASSWORD", "environment", 1);
  EXPECT_EQ(security_of(profile, false).password, "environment");
  profile["sasl.password.file"] = directory.write("password", "file\n");
  EXPECT_EQ(security_of(profile, false).password, "file");
  profile["sasl.token.file"] = "token";
  EXPECT_EQ(security_of(profile, false).mechanism, auth::Mechanism::kOauthBearer);
}

}  // namespace
}  // namespace cli
