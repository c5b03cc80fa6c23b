#include "operator/types/user.h"

#include <gmock/gmock.h>

namespace kube {
namespace {

using testing::HasSubstr;
using testing::UnorderedElementsAre;

Json user_in(const char* name_space, const std::string& fields) {
  return {{"metadata", {{"name", "shop"}, {"namespace", name_space}}},
          {"spec", Json::parse(R"({"clusterRef": {"name": "demo", "namespace": "home"}, )" +
                               fields + "}")}};
}

// Goal: each shorthand grants exactly its operations, and a star at the end makes a prefix.
TEST(UserSpec, ExpandsAcls) {
  const auto spec = user_spec(user_in("home", R"("acls": {"produce": ["orders-*"], "groups": ["*"]},
      "rights": {"deny": [{"topic": "orders-pii", "operations": ["Write"]}]})"));
  ASSERT_TRUE(spec) << describe(spec.error());
  std::vector<std::string> acls;
  for (const auth::Acl& each : spec->acls) acls.push_back(each.to_string());
  EXPECT_THAT(acls, UnorderedElementsAre("allow User:shop Write on Topic orders-*",
                                         "allow User:shop Create on Topic orders-*",
                                         "allow User:shop Read on Group *",
                                         "deny User:shop Write on Topic orders-pii"));
}

// Goal: a User of another namespace cannot take the name of someone else's user.
TEST(UserSpec, QualifiesTheNamesOfOtherNamespaces) {
  EXPECT_EQ(user_name(user_in("home", R"("username": "admin")")), "admin");
  EXPECT_EQ(user_name(user_in("team", R"("username": "admin")")), "team_shop");
  EXPECT_EQ(user_name(user_in("team", R"("authentication": {"type": "tls"})")), "CN=team_shop");
  EXPECT_EQ(user_name(user_in("team", R"("authentication": {"type": "serviceAccount"})")),
            "system:serviceaccount:team:shop");
  EXPECT_FALSE(user_spec(user_in("team", R"("username": "admin")")));
  EXPECT_FALSE(user_spec(user_in("team", R"("authentication": {"type": "external"})")));
}

// Goal: a rule that would not do what it says, or a name that would change a certificate's subject,
// is refused.
TEST(UserSpec, NamesWhatIsWrong) {
  const auto problems = [](const std::string& fields) {
    const auto spec = user_spec(user_in("home", fields));
    return spec ? "" : describe(spec.error());
  };
  EXPECT_THAT(
      problems(R"("acls": {"allow": [{"topic": "a", "group": "b", "operations": ["Read"]}]})"),
      HasSubstr("exactly one of"));
  EXPECT_THAT(
      problems(R"("acls": {"allow": [{"topic": "a", "host": "h", "operations": ["Read"]}]})"),
      HasSubstr("h is not an IP address"));
  EXPECT_THAT(problems(R"("username": "a,O=b", "authentication": {"type": "tls"})"),
              HasSubstr("special character"));
}

}  // namespace
}  // namespace kube
