#include "cli/command/security/acl_options.h"

#include <gmock/gmock.h>

#include "cli/command/security/acl_checks.h"
#include "cli/test_failure.h"

namespace cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

using auth::Resource;

std::vector<std::string> in_words(const std::vector<auth::Acl>& acls) {
  std::vector<std::string> lines;
  lines.reserve(acls.size());
  for (const auth::Acl& each : acls) lines.push_back(acl_in_words(each));
  return lines;
}

// Goal: --produce, --consume and --create give each kind of resource only its own operations.
TEST(AclOptions, ExpandShorthands) {
  const AclOptions options{.user = "alice",
                           .names = {{Resource::kTopic, {"a-*"}},
                                     {Resource::kGroup, {"*"}},
                                     {Resource::kTransactionalId, {"t"}}},
                           .produce = true,
                           .consume = true,
                           .create = true};
  EXPECT_THAT(in_words(rules_in(options)),
              ElementsAre("allow User:alice Read on Topic a-* (prefixed)",
                          "allow User:alice Write on Topic a-* (prefixed)",
                          "allow User:alice Create on Topic a-* (prefixed)",
                          "allow User:alice Read on Group * (literal)",
                          "allow User:alice Write on TransactionalId t (literal)"));
}

// Goal: --pattern-type overrides the star, but never makes the cluster a prefix.
TEST(AclOptions, FollowThePatternType) {
  AclOptions options{
      .names = {{Resource::kGroup, {"a*", "b"}}}, .cluster = true, .pattern_type = "literal"};
  EXPECT_EQ(resources_in(options)[0].name, "a*");
  EXPECT_EQ(resources_in(options)[0].pattern, auth::Pattern::kLiteral);
  options.pattern_type = "prefixed";
  EXPECT_EQ(resources_in(options)[0].name, "a");
  EXPECT_EQ(resources_in(options)[1].pattern, auth::Pattern::kPrefixed);
  EXPECT_EQ(resources_in(options)[2].pattern, auth::Pattern::kLiteral);
}

// Goal: operations are accepted in the spellings of Kafka's tools and of rpk.
TEST(AclOptions, AcceptSpellingsOfOperations) {
  const auto rules =
      rules_in({.user = "User:a",
                .cluster = true,
                .operations = {"DESCRIBE_CONFIGS", "describe-configs", "DescribeConfigs"}});
  ASSERT_EQ(rules.size(), 1U);
  EXPECT_EQ(rules[0].operation, auth::Operation::kDescribeConfigs);
  EXPECT_EQ(rules[0].principal, "User:a");
}

// Goal: options that would give an ACL without effect are refused.
TEST(AclOptions, RefuseRulesWithoutEffect) {
  const auto failure = [](const AclOptions& options) {
    return failure_of([&] { rules_in(options); });
  };
  EXPECT_THAT(failure({.user = "a", .produce = true}), HasSubstr("no resource"));
  EXPECT_THAT(failure({.user = "a", .names = {{Resource::kGroup, {"g"}}}, .produce = true}),
              HasSubstr("no operation was given for Group g"));
  EXPECT_THAT(failure({.cluster = true, .operations = {"Any"}}), HasSubstr("is not an operation"));
  EXPECT_THAT(failure({.user = "user:a"}), HasSubstr("write User:a or a"));
  EXPECT_THAT(failure({.host = "10.0.0.0/8"}), HasSubstr("is not an IP address"));
}

// Goal: a list shows all ACLs that apply to a name, but a removal takes only those that were named.
TEST(AclSelection, TellsCoveringFromExact) {
  const auto all = rules_in({.user = "alice",
                             .names = {{Resource::kTopic, {"*", "or*", "orders", "other"}},
                                       {Resource::kGroup, {"orders"}}},
                             .consume = true});
  AclOptions options{.names = {{Resource::kTopic, {"orders"}}}};
  const auto selected = [&](AclSelection::Match match) {
    return AclSelection(options, match).among(all);
  };
  EXPECT_EQ(selected(AclSelection::Match::kCovering), (std::vector{all[0], all[1], all[2]}));
  EXPECT_EQ(selected(AclSelection::Match::kExact), std::vector{all[2]});
  options.pattern_type = "literal";
  EXPECT_EQ(selected(AclSelection::Match::kCovering), (std::vector{all[0], all[2]}));
}

// Goal: each option that is given narrows the selection.
TEST(AclSelection, MatchesEveryOption) {
  const auto all = rules_in(
      {.user = "alice", .names = {{Resource::kTopic, {"a"}}}, .produce = true, .consume = true});
  const auto count = [&](const AclOptions& options) {
    return AclSelection(options, AclSelection::Match::kExact).among(all).size();
  };
  EXPECT_EQ(count({.user = "alice"}), 2U);
  EXPECT_EQ(count({.user = "bob"}), 0U);
  EXPECT_EQ(count({.user = "alice", .produce = true}), 1U);
  EXPECT_EQ(count({.user = "alice", .host = "127.0.0.1"}), 0U);
}

}  // namespace
}  // namespace cli
