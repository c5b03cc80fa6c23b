// These tests give link_properties() Secrets in the forms that Strimzi, cert-manager and the
// operator write, and compare the resulting file or refusal.
#include "operator/plan/links/link_credentials.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/auth/cloud_login.h"
#include "common/base/base64.h"
#include "common/config/load/properties.h"
#include "operator/plan/secret.h"
#include "operator/types/secret_template.h"

namespace kube {
namespace {

constexpr const char* kTestCertificate = "-----BEGIN CERTIFICATE-----\nAA\n";
constexpr const char* kTestKey = "-----BEGIN PRIVATE KEY-----\nhidden\n";

// Returns the file, or else the message. The only Secret is called "s".
std::string properties_for(const char* source, const SecretData& data, bool is_shared = true) {
  Json resource = Json::parse(R"({"spec": {"clusterRef": {"name": "c"}, "topics": ["*"]}})");
  resource["spec"]["source"] = Json::parse(source);
  resource["spec"]["source"]["bootstrapServers"] = "a:1, [::1]:2";
  SecretSeen secret;
  secret.object["metadata"]["labels"]["moldau.dev/shared"] = is_shared ? "true" : "false";
  for (const auto& [key, value] : data) secret.object["data"][key] = base::to_base64(value);
  const auto text = link_properties(link_spec(resource).value(), {{"s", secret}});
  return text ? *text : text.error().message;
}

TEST(LinkCredentials, ComeFromTheSecretsOfStrimzi) {
  EXPECT_EQ(
      properties_for(R"({"tls": {"secretName": "s"}, "authentication": {"secretName": "s"}})",
                     {{"ca.crt", kTestCertificate},
                      {"password", "a\"b\\c\n"},
                      {"sasl.jaas.config", R"(Module required username="ann" password="x";)"}}),
      R"(bootstrap.servers=a:1,[::1]:2
security.protocol=SASL_SSL
ssl.truststore.certificates=-----BEGIN CERTIFICATE-----\nAA\n
sasl.mechanism=SCRAM-SHA-512
sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required )"
      R"(username="ann" password="a\\"b\\\\c";)"
      "\n");
  for (const std::string stem : {"user", "tls"}) {
    EXPECT_EQ(properties_for(R"({"tls": {}, "authentication": {"type": "tls", "secretName": "s"}})",
                             {{stem + ".crt", kTestCertificate}, {stem + ".key", kTestKey}}),
              R"(bootstrap.servers=a:1,[::1]:2
security.protocol=SSL
ssl.keystore.certificate.chain=-----BEGIN CERTIFICATE-----\nAA\n
ssl.keystore.key=-----BEGIN PRIVATE KEY-----\nhidden\n
)");
  }
}

TEST(LinkCredentials, UseTheUserAndTheKeyOfTheSpec) {
  EXPECT_THAT(properties_for(R"({"authentication": {"type": "plain", "secretName": "s",
                                                    "username": "bob", "passwordKey": "key"}})",
                             {{"username", "ann"}, {"key", "word"}}),
              testing::EndsWith("SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=org.apache."
                                "kafka.common.security.plain.PlainLoginModule required "
                                "username=\"bob\" password=\"word\";\n"));
}

// Reads the file as a broker does.
auth::CloudLogin cloud_login_for(const char* source, const SecretData& data) {
  const auto lines = config::read_properties(properties_for(source, data));
  auth::LoginProperties all;
  for (const config::Property& each : lines.value()) all[each.key] = each.value;
  return auth::read_cloud_login(all).value();
}

TEST(LinkCredentials, GiveTheBrokersAnOauthClient) {
  const auto login = cloud_login_for(
      R"({"authentication": {"type": "oauth", "secretName": "s",
      "tokenEndpointUri": "https://a.invalid/t", "scope": "a b",
      "saslExtensions": {"pool": "p,q"}}})",
      {{"clientId", "id\n"}, {"clientSecret", "\" scope=\"\\"}, {"ca.crt", kTestCertificate}});
  EXPECT_EQ(login.oauth.value().authorization, "Basic " + base::to_base64("id:\" scope=\"\\"));
  EXPECT_EQ(login.oauth->url, "https://a.invalid/t");
  EXPECT_EQ(login.oauth->scope, "a b");
  EXPECT_EQ(login.oauth->ca_pem, kTestCertificate);
  EXPECT_EQ(login.extensions.at("pool"), "p,q");
}

TEST(LinkCredentials, UseTheBrokersAwsIdentityOnlyWithoutASecret) {
  const char* own = R"({"tls": {}, "authentication": {"type": "aws-msk-iam"}})";
  EXPECT_EQ(cloud_login_for(own, {}).aws.value().access_key, "");
  const char* given = R"({"tls": {}, "authentication": {"type": "aws-msk-iam", "secretName": "s",
      "region": "eu-west-1"}})";
  const auto aws = cloud_login_for(given, {{"AWS_ACCESS_KEY_ID", "a"},
                                           {"AWS_SECRET_ACCESS_KEY", "b"},
                                           {"AWS_SESSION_TOKEN", "c"}})
                       .aws.value();
  EXPECT_EQ(aws.access_key + aws.secret_key + aws.session_token + aws.region, "abceu-west-1");
  for (const char* key : {"", "a\nsasl.token.file=b"})
    EXPECT_THAT(properties_for(given, {{"AWS_ACCESS_KEY_ID", key}}),
                testing::HasSubstr("needs the key AWS_ACCESS_KEY_ID"));
}

TEST(LinkCredentials, MayBeSharedByASecretTemplate) {
  std::vector<Problem> problems;
  check_secret_template(Json::parse(R"({"labels": {"moldau.dev/shared": "true"}})"), "", problems);
  EXPECT_EQ(describe(problems), "");
}

TEST(LinkCredentials, AreRefusedWithoutShowingTheSecret) {
  const char* sasl = R"({"authentication": {"secretName": "s"}})";
  const std::pair<std::string, const char*> cases[] = {
      {properties_for(sasl, {{"username", "u"}, {"password", "hidden"}}, false), "the label"},
      {properties_for(sasl, {{"password", "hidden"}}), "names no user"},
      {properties_for(sasl, {{"username", "u"}}), "needs the key password"},
      {properties_for(sasl, {{"username", "u"}, {"password", kTestKey}}), "of one line"},
      {properties_for(sasl, {{"username", "u\nssl.key.location=hidden"}, {"password", "p"}}),
       "names no user"},
      {properties_for(R"({"tls": {"secretName": "s"}})", {{"ca.crt", "hidden"}}), "a PEM"},
      {properties_for(R"({"tls": {"secretName": "other"}})", {}), "There is no Secret other"}};
  for (const auto& [message, wanted] : cases) {
    EXPECT_THAT(message, testing::HasSubstr(wanted));
    EXPECT_THAT(message, testing::Not(testing::HasSubstr("hidden")));
  }
}

}  // namespace
}  // namespace kube
