#include "common/s3/credentials.h"

#include <gtest/gtest.h>

#include <map>

namespace s3 {
namespace {

using Variables = std::map<std::string, std::string>;

std::string chosen_source(Variables variables, const std::string& key_file = "") {
  const auto source = choose_source(
      {.access_key_file = key_file,
       .region = "eu-west-1",
       .environment = [&](const char* name) { return variables[name]; },
       .file_exists = [](const std::string& path) { return path.starts_with("/home"); }});
  return source ? source->describe() : source.error();
}

// Goal: sources have a fixed order, and incomplete ones are errors. Method: a table. No request is
// sent.
TEST(S3Credentials, ChoosesTheFirstConfiguredSource) {
  const Variables::value_type id{"AWS_ACCESS_KEY_ID", "id\n"};
  const Variables::value_type secret{"AWS_SECRET_ACCESS_KEY", "secret"};
  const Variables::value_type token{"AWS_WEB_IDENTITY_TOKEN_FILE", "/token"};
  const Variables::value_type role{"AWS_ROLE_ARN", "arn"};
  const std::string agent = "AWS_CONTAINER_CREDENTIALS_FULL_URI";
  const std::vector<std::pair<Variables, std::string>> cases = {
      {{}, "no source"},
      {{id, secret, token, role}, "the variables"},
      {{id, token, role}, "must both be set"},
      {{token, role, {"HOME", "/home/u"}}, "the role arn at https://sts.eu-west-1.amazonaws.com"},
      {{token}, "AWS_ROLE_ARN is not"},
      {{token, role, {"AWS_ENDPOINT_URL_STS", "sts.test"}}, "must have the form"},
      {{{"HOME", "/home/u"}}, "the profile default in /home/u/.aws/credentials"},
      {{{"AWS_SHARED_CREDENTIALS_FILE", "/f"}, {"AWS_PROFILE", "p"}}, "the profile p in /f"},
      {{{agent, "http://127.0.0.1:80/v1"}}, "container credentials endpoint"},
      {{{agent, "https://agent.test/v1"}}, "container credentials endpoint"},
      {{{agent, "http://agent.test/v1"}}, "must use HTTPS"},
      {{{agent, "http://127.agent.test/v1"}}, "must use HTTPS"}};
  for (const auto& [variables, expected] : cases)
    EXPECT_TRUE(chosen_source(variables).contains(expected)) << chosen_source(variables);
  EXPECT_TRUE(chosen_source({id, secret}, "/key").starts_with("the files /key"));
}

// Goal: only complete credentials that a header can carry are accepted. Method: examples.
TEST(S3Credentials, ParsesProfilesAndTheAgentsResponse) {
  const std::string file =
      "[a]\naws_access_key_id=1\n# aws_secret_access_key=no\r\n[ b ]\r\nAWS_ACCESS_KEY_ID = 2\r\n"
      "aws_secret_access_key = s=\r\naws_session_token=t\n[";
  EXPECT_EQ(parse_profile(file, "b"), (Credentials{"2", "s=", "t"}));
  EXPECT_FALSE(parse_profile(file, "a") || parse_profile(file, "c"));
  EXPECT_EQ(parse_container_credentials(R"({"AccessKeyId": "1", "SecretAccessKey": "s",
                "Token": "t", "Expiration": "1970-01-01T00:00:09Z"})"),
            (Credentials{"1", "s", "t", 9000}));
  for (const char* bad : {"", "[]", R"({"AccessKeyId": 1, "SecretAccessKey": "s"})",
                          R"({"AccessKeyId": "1\r\nHeader:", "SecretAccessKey": "s"})"})
    EXPECT_FALSE(parse_container_credentials(bad)) << bad;
}

// Goal: STS is asked in the broker's own region first. Method: a region other than the bucket's.
TEST(S3Credentials, PrefersTheStsOfItsOwnRegion) {
  Variables variables = {
      {"AWS_WEB_IDENTITY_TOKEN_FILE", "/t"}, {"AWS_ROLE_ARN", "arn"}, {"AWS_REGION", "own"}};
  const auto source = choose_source(
      {.region = "far", .environment = [&](const char* name) { return variables[name]; }});
  EXPECT_EQ(source.value().url, amazon_endpoint("sts", "own"));
  EXPECT_EQ(source.value().fallback_url, amazon_endpoint("sts", "far"));
}

// Goal: a metadata service needs its address, and each provider uses only its own variables.
// Method: choose with and without them.
TEST(S3Credentials, ChoosesByProvider) {
  using Kind = CredentialSource::Kind;
  const auto kind = [](Provider provider, const std::string& endpoint, Variables variables) {
    const auto source =
        choose_source({.environment = [&](const char* name) { return variables[name]; },
                       .file_exists = [](const std::string& /*path*/) { return false; },
                       .provider = provider,
                       .metadata_endpoint = endpoint});
    return source ? std::optional(source->kind) : std::nullopt;
  };
  const Variables task = {{"AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "/v2/task"}};
  const Variables keys = {{"AWS_ACCESS_KEY_ID", "id"}, {"AWS_SECRET_ACCESS_KEY", "secret"}};
  EXPECT_EQ(kind(Provider::kS3, "", task), Kind::kNone);
  EXPECT_EQ(kind(Provider::kS3, "http://m.test", task), Kind::kContainer);
  EXPECT_EQ(kind(Provider::kS3, "http://m.test", {}), Kind::kInstanceRole);
  EXPECT_EQ(kind(Provider::kS3, "http://m.test", keys), Kind::kVariables);
  EXPECT_EQ(kind(Provider::kGoogle, "", keys), Kind::kNone);
  EXPECT_EQ(kind(Provider::kGoogle, "http://m.test", keys), Kind::kGoogleMetadata);
  EXPECT_EQ(kind(Provider::kAzure, "", keys), Kind::kNone);
  Variables identity = {{"AZURE_FEDERATED_TOKEN_FILE", "/t"},
                        {"AZURE_CLIENT_ID", "c"},
                        {"AZURE_AUTHORITY_HOST", "login.test"}};
  EXPECT_EQ(kind(Provider::kAzure, "", identity), std::nullopt);
  identity["AZURE_TENANT_ID"] = "t";
  EXPECT_EQ(kind(Provider::kAzure, "", identity), Kind::kAzureIdentity);
  identity["AZURE_AUTHORITY_HOST"] = "http://login.test";
  EXPECT_EQ(kind(Provider::kAzure, "", identity), std::nullopt);
}

// Goal: a token needs a life and must fit into a header. Method: examples.
TEST(S3Credentials, ParsesAccessTokens) {
  for (const char* good :
       {R"({"access_token": "t", "expires_in": 9})", R"({"access_token": "t", "expires_in": "9"})"})
    EXPECT_EQ(parse_access_token(good, 1), (Credentials{.token = "t", .expires_ms = 9001}));
  for (const char* bad :
       {"", R"({"access_token": "t"})", R"({"access_token": "t", "expires_in": -1})",
        R"({"access_token": "t\nX", "expires_in": 9})"})
    EXPECT_FALSE(parse_access_token(bad, 1)) << bad;
}

}  // namespace
}  // namespace s3
