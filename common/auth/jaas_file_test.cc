#include "common/auth/jaas_file.h"

#include <gtest/gtest.h>

namespace auth {
namespace {

// Goal: only the PLAIN users of a section count, and none that is commented out. Method: a file
// with every kind of comment, several modules and another section.
TEST(JaasFile, GivesThePlainUsersOfASection) {
  const auto sections = parse_jaas_file(R"(// user_a="1"
    KafkaServer {
      org.apache.kafka.common.security.scram.ScramLoginModule required user_b="2";
      org.apache.kafka.common.security.plain.PlainLoginModule REQUIRED
        username="own" password="own" /* user_c="3"
        user_d="4" */ user_mia = "pear//;{}" // user_e="5"
        user_tom=plum user_odd='a\"\\\t\101';
      org.apache.kafka.common.security.plain.PlainLoginModule optional user_mia="late";
    };
    Client { org.apache.zookeeper.server.auth.DigestLoginModule required user_f="6"; };)");
  ASSERT_TRUE(sections) << sections.error();
  const JaasOptions users{
      {"user_mia", "pear//;{}"}, {"user_odd", "a\"\\\tA"}, {"user_tom", "plum"}};
  EXPECT_EQ(plain_users_of(sections->at("KafkaServer")), users);
  EXPECT_TRUE(plain_users_of(sections->at("Client")).empty());
  EXPECT_EQ(parse_jaas(plain_jaas_config(users)), users);
}

// Goal: a variable may be written as in a properties file. Method: literal and folded YAML text.
TEST(JaasFile, ValuesMayHaveLineContinuations) {
  EXPECT_EQ(parse_jaas("M required \\\n a=\"1\" \\ b=\"2\"\\\n;\n"),
            (JaasOptions{{"a", "1"}, {"b", "2"}}));
}

// Goal: a malformed file is refused by line, without its text. Method: each mistake.
TEST(JaasFile, NamesTheLineOfAMistake) {
  for (const char* wrong :
       {"A {\n M secret; };", "A { M required\n a=\"secret\n; };", "A { M required a=secret\n};",
        "A { M required;\n}", "A {};\nA {};", "\nsecret", "A {\n"}) {
    const auto sections = parse_jaas_file(wrong);
    ASSERT_FALSE(sections) << wrong;
    EXPECT_TRUE(sections.error().starts_with("line 2: ")) << wrong << sections.error();
    EXPECT_FALSE(sections.error().contains("secret"));
  }
}

}  // namespace
}  // namespace auth
