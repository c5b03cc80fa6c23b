#include "common/config/load/image_variables.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>

#include "common/config/security_config.h"

namespace config {
namespace {

using Texts = std::map<std::string, std::string>;

Loaded in_container(const Texts& variables, const Texts& files = {},
                    Program program = Program::kBoth) {
  const auto read = [&](const std::string& path) -> std::expected<std::string, std::string> {
    if (!files.contains(path)) return std::unexpected("cannot read " + path);
    return files.at(path);
  };
  return read_settings(
      {.environment = {variables.begin(), variables.end()}, .program = program, .read_file = read});
}

std::vector<ListenerSecurity> secured(const Loaded& all) {
  EXPECT_THAT(all.errors, testing::IsEmpty());
  return BrokerConfig::from(all.values).value().security->listeners;
}

constexpr const char* kPlainModule = "org.apache.kafka.common.security.plain.PlainLoginModule";

// Goal: as in Kafka, a listener's own setting wins over its section, and that over KafkaServer.
// Method: a listener for each.
TEST(ImageVariables, JaasFileGivesUsers) {
  const auto entry = [](const std::string& user) {
    return kPlainModule + (" required user_" + user + "=\"pw\";");
  };
  const Texts variables{{"KAFKA_LISTENERS", "A://:1,B://:2,C://:3"},
                        {"KAFKA_LISTENER_SECURITY_PROTOCOL_MAP",
                         "A:SASL_PLAINTEXT,B:SASL_PLAINTEXT,C:SASL_PLAINTEXT"},
                        {"KAFKA_SASL_ENABLED_MECHANISMS", "PLAIN"},
                        {"KAFKA_LISTENER_NAME_C_PLAIN_SASL_JAAS_CONFIG", entry("c")},
                        {"KAFKA_OPTS", "-Dx=y -Djava.security.auth.login.config=/j.conf -Xss1m"}};
  const auto listeners = secured(in_container(
      variables,
      {{"/j.conf", "KafkaServer {" + entry("a") + "}; b.KafkaServer {" + entry("b") + "};"}}));
  EXPECT_EQ(listeners[0].plain_users, (auth::JaasOptions{{"user_a", "pw"}}));
  EXPECT_EQ(listeners[1].plain_users, (auth::JaasOptions{{"user_b", "pw"}}));
  EXPECT_EQ(listeners[2].plain_users, (auth::JaasOptions{{"user_c", "pw"}}));
}

// Goal: a leftover KAFKA_OPTS neither stops a start nor replaces other users. Method: a missing, a
// malformed and an empty file, one with a reference, and one beside sasl.jaas.config.
TEST(ImageVariables, LeftoverJaasFile) {
  Texts variables{{"KAFKA_LISTENERS", "SASL_PLAINTEXT://:1"},
                  {"KAFKA_SASL_ENABLED_MECHANISMS", "PLAIN"},
                  {"KAFKA_OPTS", "-Djava.security.auth.login.config=/j.conf"}};
  const auto file = [](const std::string& options) {
    return Texts{
        {"/j.conf", std::string("KafkaServer {") + kPlainModule + " required " + options + ";};"}};
  };
  for (const Texts& files : {Texts(), Texts{{"/j.conf", "{"}}, file("user_a=\"${pw}\"")}) {
    const Loaded all = in_container(variables, files);
    EXPECT_THAT(secured(all)[0].plain_users, testing::IsEmpty());
    EXPECT_THAT(all.notes,
                testing::Contains(testing::StartsWith("KAFKA_OPTS: the JAAS file is ignored: ")));
  }
  EXPECT_FALSE(in_container(variables, file("username=\"a\""))
                   .values.contains("listener.name.sasl_plaintext.plain.sasl.jaas.config"));
  variables["KAFKA_SASL_JAAS_CONFIG"] = kPlainModule + std::string(" required user_b=\"2\";");
  EXPECT_EQ(secured(in_container(variables, file("user_a=\"1\"")))[0].plain_users,
            (auth::JaasOptions{{"user_b", "2"}}));
}

// Goal: a variable that nobody filled in changes nothing. Method: three, over a file.
TEST(ImageVariables, EmptyOnesAreIgnored) {
  const Loaded all = read_settings({.file_name = "server.properties",
                                    .file_text = "super.users=User:a\nssl.keystore.password=b",
                                    .environment = {{"KAFKA_LOG_CLEANUP_POLICY", ""},
                                                    {"KAFKA_SUPER_USERS", ""},
                                                    {"KAFKA_SSL_KEYSTORE_PASSWORD", ""}}});
  EXPECT_FALSE(all.values.contains("log.cleanup.policy"));
  EXPECT_EQ(all.values.at("super.users").value, "User:a");
  EXPECT_EQ(all.values.at("ssl.keystore.password").value, "b");
}

// Goal: file names and password files become settings, and an empty variable disables the host name
// check. Method: the variables of Apache's image.
TEST(ImageVariables, SecretsFolder) {
  const Texts variables{{"KAFKA_LISTENERS", "SSL://:1"},
                        {"KAFKA_SSL_KEYSTORE_FILENAME", "bus.p12"},
                        {"KAFKA_SSL_KEYSTORE_CREDENTIALS", "bus.pw"},
                        {"KAFKA_SSL_KEY_CREDENTIALS", "key.pw"},
                        {"KAFKA_SSL_TRUSTSTORE_FILENAME", "trust.jks"},
                        {"KAFKA_LISTENER_NAME_SSL_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM", ""}};
  const TlsSettings tls =
      secured(in_container(variables, {{"/etc/kafka/secrets/bus.pw", "store\r\n"},
                                       {"/etc/kafka/secrets/key.pw", "key"}}))[0]
          .tls;
  EXPECT_EQ(tls.keystore, "/etc/kafka/secrets/bus.p12");
  EXPECT_EQ(tls.truststore, "/etc/kafka/secrets/trust.jks");
  EXPECT_EQ(tls.keystore_password, "store");
  EXPECT_EQ(tls.key_password, "key");
  EXPECT_EQ(tls.endpoint_identification, "");
  EXPECT_THAT(in_container(variables).errors, testing::SizeIs(2));
}

// Goal: Bitnami's users and certificates work, and clients need a certificate as with that image.
// Method: a listener of each kind.
TEST(ImageVariables, Bitnami) {
  Texts variables{{"KAFKA_CFG_LISTENERS", "SSL://:1,SASL_PLAINTEXT://:2"},
                  {"KAFKA_CFG_LISTENER_NAME_SASL_PLAINTEXT_CONNECTIONS_MAX_REAUTH_MS", "5"},
                  {"KAFKA_TLS_TYPE", "PEM"},
                  {"KAFKA_CLIENT_USERS", "a, b"},
                  {"KAFKA_CLIENT_PASSWORDS", "1;2"}};
  const Texts files{{"/bitnami/kafka/config/certs/kafka.keystore.key", "KEY\n"},
                    {"/bitnami/kafka/config/certs/kafka.keystore.pem", "CHAIN\n"}};
  const Loaded all = in_container(variables, files);
  const auto listeners = secured(all);
  EXPECT_EQ(listeners[0].tls.key_pem, "KEY");
  EXPECT_EQ(listeners[0].tls.client_auth, "required");
  EXPECT_EQ(listeners[1].plain_users, auth::JaasOptions());
  EXPECT_THAT(all.notes, testing::Contains(testing::HasSubstr("only `moldau user` changes")));
  EXPECT_EQ(listeners[1].offers.at(0).session_ms, 5);
  EXPECT_EQ(all.values.at("moldau.initial.users").value, "a:1,b:2");
  variables["KAFKA_CFG_SASL_ENABLED_MECHANISMS"] = "PLAIN";
  EXPECT_EQ(secured(in_container(variables, files))[1].plain_users,
            (auth::JaasOptions{{"user_a", "1"}, {"user_b", "2"}}));
  variables["KAFKA_CLIENT_PASSWORDS"] = "1";
  EXPECT_THAT(in_container(variables, files).errors,
              testing::ElementsAre(testing::HasSubstr("one password for each user")));
}

}  // namespace
}  // namespace config
