#include "common/auth/cloud_login.h"

#include <gmock/gmock.h>

#include <utility>

#include "common/base/base64.h"

namespace auth {
namespace {

// Goal: the forms of Java, of Java since 4.1 and of librdkafka give the same login.
TEST(CloudLogin, ReadsEachClientsKeys) {
  const LoginProperties forms[] = {
      {{"sasl.jaas.config",
        "M required clientId='a' clientSecret='b/' scope='s' extension_pool='p';"}},
      {{"sasl.jaas.config", "M required extension_pool=p;"},
       {"sasl.oauthbearer.scope", "s"},
       {"sasl.oauthbearer.client.credentials.client.id", "a"},
       {"sasl.oauthbearer.client.credentials.client.secret", "b/"}},
      {{"sasl.oauthbearer.extensions", "pool=p,"},
       {"sasl.oauthbearer.scope", "s"},
       {"sasl.oauthbearer.client.id", "a"},
       {"sasl.oauthbearer.client.secret", "b/"}}};
  for (LoginProperties form : forms) {
    form["sasl.oauthbearer.token.endpoint.url"] = "https://login.invalid/token";
    const CloudLogin login = read_cloud_login(form).value();
    EXPECT_EQ(login.oauth.value().authorization, "Basic " + base::to_base64("a:b/"));
    EXPECT_EQ(login.oauth->scope, "s");
    EXPECT_THAT(login.extensions, testing::ElementsAre(testing::Pair("pool", "p")));
    form["sasl.oauthbearer.header.urlencode"] = "true";
    EXPECT_EQ(read_cloud_login(form)->oauth->authorization, "Basic " + base::to_base64("a:b%2F"));
  }
}

// Goal: what is unsafe or would be ignored is refused, and no value is quoted.
TEST(CloudLogin, RefusesWithACause) {
  const std::string url = "sasl.oauthbearer.token.endpoint.url";
  const LoginProperties::value_type aws{"sasl.mechanism", "AWS_MSK_IAM"};
  const std::pair<LoginProperties, const char*> cases[] = {
      {{{url, "file:///hunter2"}}, "https://HOST"},
      {{{url, "http://login.invalid"}}, "https://HOST"},
      {{{url, "https://a:hunter2@login.invalid"}}, "https://HOST"},
      {{{"sasl.jaas.config", "M required clientSecret=hunter2;"}}, "needs clientId"},
      {{{"sasl.jaas.config", "hunter2"}}, "cannot be parsed"},
      {{{"sasl.jaas.config", "M required clientId=a clientSecret=b ssl.protocol=c;"}},
       "https.ca.location"},
      {{{"sasl.token.file", "token"}}, "exclude each other"},
      {{{"sasl.oauthbearer.extensions", "auth=hunter2"}}, "SASL extension"},
      {{{"sasl.oauthbearer.extensions", "a=\1hunter2"}}, "SASL extension"},
      {{{"sasl.oauthbearer.scope", std::string(70'000, 'a')}}, "64 KiB"},
      {{{"sasl.login.callback.handler.class", "hunter2"}}, "can only be"},
      {{{"sasl.login.callback.handler.class", "a.IAMOAuthBearerLoginCallbackHandler"}},
       "AWS_MSK_IAM"},
      {{aws, {"sasl.jaas.config", "M required awsRoleArn=a;"}}, "awsRoleArn"},
      {{aws, {"sasl.aws.region", "hunter2/a-b-1"}}, "not a region"},
      {{aws, {"sasl.aws.access.key.id", ""}}, "both be set"}};
  for (auto [all, cause] : cases) {
    all.emplace(url, "https://login.invalid");
    all.emplace("sasl.jaas.config", "M required clientId=a clientSecret=hunter2;");
    const auto login = read_cloud_login(all);
    ASSERT_FALSE(login) << cause;
    EXPECT_THAT(login.error(), testing::HasSubstr(cause));
    EXPECT_FALSE(login.error().contains("hunter2"));
  }
}

// Goal: a cluster's name is not taken for its region.
TEST(CloudLogin, FindsTheRegionInAHostName) {
  EXPECT_EQ(aws_region_of("b-1.my-shop-2.x.c2.kafka.us-gov-west-1.amazonaws.com"), "us-gov-west-1");
  EXPECT_EQ(aws_region_of("b-1.kafka.example."), "");
}

}  // namespace
}  // namespace auth
