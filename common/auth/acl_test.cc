#include "common/auth/acl.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace auth {
namespace {

Acl topic_acl(const std::string& name, Pattern pattern = Pattern::kLiteral) {
  return {.principal = "User:alice",
          .resource = Resource::kTopic,
          .name = name,
          .pattern = pattern,
          .operation = Operation::kRead};
}

// Goal: filters select by name and pattern as Kafka's do, since DeleteAcls removes what they
// select. Method: a literal, a prefixed and a wildcard ACL against each type of filter.
TEST(AclFilter, SelectsByNameAndPattern) {
  const auto selected = [](const std::optional<std::string>& name, Pattern pattern) {
    std::string names;
    for (const Acl& acl :
         {topic_acl("orders"), topic_acl("ord", Pattern::kPrefixed), topic_acl("*")}) {
      if (AclFilter{.name = name, .pattern = pattern}.matches(acl)) names += acl.name + " ";
    }
    return names;
  };
  EXPECT_EQ(selected("orders", Pattern::kMatch), "orders ord * ");
  EXPECT_EQ(selected("or", Pattern::kMatch), "* ");
  EXPECT_EQ(selected("orders", Pattern::kAny), "orders ");
  EXPECT_EQ(selected("ord", Pattern::kLiteral), "");
  EXPECT_EQ(selected("*", Pattern::kLiteral), "* ");
  EXPECT_EQ(selected(std::nullopt, Pattern::kPrefixed), "ord ");
}

// Goal: in a filter, wildcards and implied operations are not expanded. Method: a table.
TEST(AclFilter, ComparesOtherFieldsExactly) {
  const Acl acl = topic_acl("orders");
  EXPECT_TRUE((AclFilter{.principal = "User:alice", .host = "*"}.matches(acl)));
  for (const AclFilter& filter : std::vector<AclFilter>{{.principal = "User:*"},
                                                        {.host = "127.0.0.1"},
                                                        {.resource = Resource::kGroup},
                                                        {.operation = Operation::kAll},
                                                        {.operation = Operation::kDescribe},
                                                        {.permission = Permission::kDeny}}) {
    EXPECT_TRUE(filter.is_valid());
    EXPECT_FALSE(filter.matches(acl));
  }
  EXPECT_FALSE(AclFilter{.pattern = Pattern::kUnknown}.is_valid());
}

// Goal: allowing an operation implies describing, and denying implies nothing. Method: a table.
TEST(Acl, OnlyAllowImpliesDescribe) {
  const auto operations = [](Permission permission, Operation operation) {
    return Acl{.operation = operation, .permission = permission}.operations();
  };
  using enum Operation;
  for (const Operation each : {kRead, kWrite, kDelete, kAlter}) {
    EXPECT_EQ(operations(Permission::kAllow, each), bit(each) | bit(kDescribe));
    EXPECT_EQ(operations(Permission::kDeny, each), bit(each));
  }
  EXPECT_EQ(operations(Permission::kAllow, kAlterConfigs),
            bit(kAlterConfigs) | bit(kDescribeConfigs));
  EXPECT_EQ(operations(Permission::kAllow, kCreate), bit(kCreate));
  EXPECT_EQ(operations(Permission::kAllow, kAny), 0);
}

// Goal: what only a filter may say is not stored as an ACL. Method: spoil one field at a time.
TEST(Acl, RejectsInvalidFields) {
  EXPECT_EQ(topic_acl("orders").why_invalid(), std::nullopt);
  std::vector<Acl> acls(8, topic_acl("orders"));
  acls[0].resource = Resource::kAny;
  acls[1].pattern = Pattern::kMatch;
  acls[2].operation = Operation::kAny;
  acls[3].permission = Permission::kAny;
  acls[4].name = "";
  acls[5].resource = Resource::kCluster;
  acls[6].host.assign(4097, 'a');
  acls[7].principal = "alice";
  for (const Acl& each : acls) EXPECT_TRUE(each.why_invalid()) << each.to_string();
}

// Goal: a denial decides wherever it is in the list. Method: both orders, and another user.
TEST(Acl, DenyWinsOverAllow) {
  Acl deny = topic_acl("*");
  deny.permission = Permission::kDeny;
  Action action{.principal = "User:alice",
                .resource = Resource::kTopic,
                .name = "orders",
                .operation = Operation::kRead};
  for (const std::vector<Acl>& acls :
       {std::vector{deny, topic_acl("orders")}, std::vector{topic_acl("orders"), deny}}) {
    const Acl* rule = explain(acls, action).rule;
    ASSERT_NE(rule, nullptr);
    EXPECT_EQ(*rule, deny);
  }
  action.principal = "User:bob";
  const Explanation other = explain({&deny, 1}, action);
  EXPECT_EQ(other.rule, nullptr);
  EXPECT_TRUE(other.has_rules);
}

// Goal: each address has one spelling, and nothing else has any. Method: a table.
TEST(CanonicalAddress, SpellsAddressesAsJavaDoes) {
  EXPECT_EQ(canonical_address("::1"), "0:0:0:0:0:0:0:1");
  EXPECT_EQ(canonical_address("FD00:0A::"), "fd00:a:0:0:0:0:0:0");
  EXPECT_EQ(canonical_address("::ffff:127.0.0.1"), "127.0.0.1");
  for (const char* text : {"", "*", "localhost", "1.2.3", "1.2.3.256", "1..2.3", "1::2::3", "1:2",
                           "10000::", "1:2:3:4::5:6:7:8"}) {
    EXPECT_EQ(canonical_address(text), std::nullopt) << text;
  }
}

}  // namespace
}  // namespace auth
