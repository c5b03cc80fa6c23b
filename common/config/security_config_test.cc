#include "common/config/security_config.h"

#include <gtest/gtest.h>

#include <map>
#include <string>

#include "common/config/broker_config.h"
#include "common/config/http_tls.h"

namespace config {
namespace {

// A node has one listener, A. Each test changes some settings.
class SecurityConfigTest : public testing::Test {
 protected:
  void use_protocol(const std::string& protocol) {
    settings["listener.security.protocol.map"] = "A:" + protocol;
  }
  GivenValues given() const {
    GivenValues values;
    for (const auto& [key, value] : settings) values[key] = {value, "test"};
    return values;
  }
  ListenerSecurity listener() const {
    const auto config = BrokerConfig::from(given());
    if (config) return config->security->listeners.at(0);
    ADD_FAILURE() << config.error().message;
    return {};
  }
  // Returns the key that the error names, or an empty string if the settings are valid.
  std::string invalid_key() const {
    const auto config = BrokerConfig::from(given());
    return config ? "" : config.error().key;
  }

  std::map<std::string, std::string> settings = {{"listeners", "A://127.0.0.1:1"},
                                                 {"listener.security.protocol.map", "A:SASL_SSL"},
                                                 {"ssl.keystore.location", "/node"}};
};

// Goal: the most specific setting wins. Method: a listener's keystore against the node's inline
// key, and a mechanism's session limit against the node's.
TEST_F(SecurityConfigTest, SpecificSettingsWin) {
  settings["ssl.keystore.key"] = "inline";
  EXPECT_EQ(listener().tls.keystore, "");
  settings["listener.name.a.ssl.keystore.location"] = "/own";
  EXPECT_EQ(listener().tls.keystore, "/own");
  EXPECT_EQ(listener().tls.key_pem, "");
  settings["connections.max.reauth.ms"] = "1000";
  settings["listener.name.a.plain.connections.max.reauth.ms"] = "2000";
  const auto offers = listener().offers;
  ASSERT_EQ(offers.size(), 3U);
  for (const auto& each : offers)
    EXPECT_EQ(each.session_ms, each.mechanism == auth::Mechanism::kPlain ? 2000 : 1000);
}

// Goal: the node's ssl.client.auth does not apply to SASL listeners (KIP-684). Method: both kinds.
TEST_F(SecurityConfigTest, SaslListenersNeedTheirOwnClientAuth) {
  settings["ssl.client.auth"] = "required";
  EXPECT_EQ(listener().tls.client_auth, "none");
  use_protocol("SSL");
  EXPECT_EQ(listener().tls.client_auth, "required");
  use_protocol("SASL_SSL");
  settings["listener.name.a.ssl.client.auth"] = "requested";
  EXPECT_EQ(listener().tls.client_auth, "requested");
}

// Goal: passwords travel without TLS only if that was asked for. Method: the default mechanisms,
// and then PLAIN by name.
TEST_F(SecurityConfigTest, PlainNeedsTlsUnlessItIsChosen) {
  use_protocol("SASL_PLAINTEXT");
  const auto offers = listener().offers;
  EXPECT_EQ(offers.at(2).mechanism, auth::Mechanism::kPlain);
  EXPECT_TRUE(offers.at(2).needs_tls);
  EXPECT_FALSE(offers.at(0).needs_tls);
  settings["sasl.enabled.mechanisms"] = "PLAIN";
  EXPECT_FALSE(listener().offers.at(0).needs_tls);
}

// Goal: a node does not start with tokens that it cannot check. Method: add one key at a time.
TEST_F(SecurityConfigTest, TokensRequireKeysIssuerAndAudience) {
  settings["sasl.enabled.mechanisms"] = "OAUTHBEARER";
  for (const std::string key : {"jwks.endpoint.url", "expected.issuer", "expected.audience"}) {
    EXPECT_EQ(invalid_key(), "sasl.oauthbearer." + key);
    settings["sasl.oauthbearer." + key] = "http://idp.test/";
  }
  EXPECT_EQ(invalid_key(), "");
  settings["moldau.oauth.fallback.user.claim"] = "azp";
  EXPECT_EQ(invalid_key(), "");
  settings["moldau.oauth.user.prefix"] = "sso:";
  EXPECT_EQ(invalid_key(), "moldau.oauth.fallback.user.prefix");
  settings["moldau.oauth.fallback.user.prefix"] = "app:";
  settings["moldau.jwks.token.file"] = "/token";
  EXPECT_EQ(invalid_key(), "moldau.jwks.token.file");
}

// Goal: a setting that would have no effect is an error. Method: one at a time.
TEST_F(SecurityConfigTest, RejectsIncompleteSettings) {
  for (const auto& [key, value] : std::map<std::string, std::string>{
           {"listener.name.b.ssl.client.auth", "required"}, {"moldau.node.tls.mode", "require"}}) {
    settings[key] = value;
    EXPECT_EQ(invalid_key(), key);
    settings.erase(key);
  }
  settings.erase("ssl.keystore.location");
  EXPECT_EQ(invalid_key(), "ssl.keystore.location");
}

// Goal: the HTTP port has its own certificate and asks for none. Method: set the listeners' too.
TEST_F(SecurityConfigTest, HttpPortSharesOnlyPasswordsAndProtocols) {
  settings["ssl.client.auth"] = "required";
  settings["ssl.key.password"] = "secret";
  EXPECT_FALSE(http_tls(given()));
  settings["moldau.http.tls.location"] = "/http";
  const TlsSettings tls = http_tls(given()).value_or(TlsSettings());
  EXPECT_EQ(tls.keystore, "/http");
  EXPECT_EQ(tls.key_password, "secret");
  EXPECT_EQ(tls.client_auth, "none");
}

// Goal: limits are found under any spelling of an address. Method: a table.
TEST(IpLimits, AreKeyedByCanonicalAddress) {
  EXPECT_EQ(parse_ip_limits("127.0.0.1:0, [::1]:7"),
            (std::map<std::string, std::int32_t>{{"127.0.0.1", 0}, {"0:0:0:0:0:0:0:1", 7}}));
  for (const char* text : {"127.0.0.1", "127.0.0.1:", "127.0.0.1:-1", "127.0.0.1:1x", "host:1",
                           "127.0.0.1:99999999999"}) {
    EXPECT_FALSE(parse_ip_limits(text)) << text;
  }
}

}  // namespace
}  // namespace config
