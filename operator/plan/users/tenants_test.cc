#include "operator/plan/users/tenants.h"

#include <gmock/gmock.h>

#include <algorithm>

#include "operator/plan/gateway/subject_plan.h"
#include "operator/types/topic_grant.h"

namespace kube {
namespace {

using testing::HasSubstr;

Tenants tenants_of(const std::string& users, const std::string& topics = "",
                   std::set<PrefixClaim> recorded = {}) {
  return {Json::parse(R"({"security": {"userNamespaces": [)" + users +
                      R"(]}, "topicNamespaces": [)" + topics + "]}"),
          "kafka",
          {.recorded = std::move(recorded)}};
}

std::string entry(const std::string& name, const std::string& prefix, const Json& more = {}) {
  Json out = more;
  out["name"] = name;
  out["prefix"] = prefix;
  return out.dump();
}

const Json kStrict = {{"allowNested", false}};

// Goal: the longest prefix owns a name, in whichever list it stands, unless the sharing is
// explicit.
TEST(Tenants, GiveANameToTheLongestPrefix) {
  const Tenants tenants =
      tenants_of(entry("pay", "{namespace}") + "," + entry("jobs", "pay", kStrict) + "," +
                     entry("platform", "pay") + "," + entry("root", "") + "," +
                     entry("audit", "pay", {{"allowNested", true}}),
                 entry("pay", "pay.") + "," + entry("payroll", "payroll."));
  const auto owns = [&](const char* ns, const char* name) {
    return TopicGrant::read(tenants.user_grant(ns)).owns(name);
  };
  EXPECT_TRUE(owns("pay", "pay.cards") && owns("pay", "payday") && owns("jobs", "payday"));
  EXPECT_FALSE(owns("pay", "payroll.salaries") || owns("jobs", "payroll.salaries"));
  EXPECT_TRUE(owns("root", "payroll.salaries") && owns("audit", "payroll.salaries"));
  EXPECT_TRUE(owns("platform", "payroll.salaries"));
  EXPECT_TRUE(tenants.user_grant("payroll").is_null());
}

// Goal: subjects follow the same rule as their topics.
TEST(Tenants, KeepSubjectsApart) {
  const Json grant = tenants_of(entry("b", "a-b-"), entry("a", "a-", kStrict)).topic_grant("a");
  const Json schema = Json::parse(
      R"({"metadata": {"namespace": "a"}, "spec": {"clusterRef": {"namespace": "kafka"}}})");
  EXPECT_FALSE(check_subject_grant(schema, "a-orders-value", grant));
  EXPECT_THAT(check_subject_grant(schema, "a-b-orders-value", grant).value().message,
              HasSubstr("belong to another namespace"));
}

// Goal: namespaces are compared whenever two of them could overlap. Method: compare with trying all
// short names, for every pair of a list of entries.
TEST(Tenants, NoticeEveryWildcardThatCanOverlap) {
  const std::vector<std::string> prefixes = {"{namespace}",    "{namespace}-",  "{namespace}.",
                                             "{namespace}_",   "a{namespace}.", "a.{namespace}.",
                                             "a-{namespace}.", "{namespace}-b."};
  std::vector<std::string> names = {"a", "b"};
  for (std::size_t i = 0; names[i].size() < 4; ++i) {
    for (const char* end : {"a", "b", "-a", "-b"}) names.push_back(names[i] + end);
  }
  const auto can_overlap = [&](const std::string& outer, const std::string& inner) {
    return std::ranges::any_of(names, [&](const std::string& one) {
      return std::ranges::any_of(names, [&](const std::string& other) {
        return one != other && prefix_in(inner, other).starts_with(prefix_in(outer, one));
      });
    });
  };
  for (const std::string& first : prefixes) {
    for (const std::string& second : prefixes) {
      EXPECT_EQ(tenants_of(entry("*", first), entry("*", second)).has_wildcard_overlap(),
                can_overlap(first, first) || can_overlap(first, second) ||
                    can_overlap(second, first) || can_overlap(second, second))
          << first << " and " << second;
    }
  }
}

// Goal: an entry in one list does not hide what the entry * of the other gives its namespace.
TEST(Tenants, NoticeAWildcardThatAppliesToANamedNamespace) {
  const std::string outer = entry("a", "b.", kStrict) + ",";
  const std::string wildcard = entry("*", "{namespace}.x.");
  EXPECT_TRUE(tenants_of(outer + entry("b", "c."), wildcard).has_wildcard_overlap());
  EXPECT_FALSE(tenants_of(outer + entry("b", "b.x."), wildcard).has_wildcard_overlap());
}

// Goal: the warning names the overlap and a remedy, and safe grants get none.
TEST(Tenants, WarnOfOverlapsAndOfLimitsThatUsersCanEvade) {
  const std::string safe = entry("*", "{namespace}.");
  EXPECT_EQ(tenants_of(safe, safe + "," + entry("pay", "pay.")).warning(), "");
  EXPECT_THAT(tenants_of(entry("*", "{namespace}-")).warning(), HasSubstr("\"{namespace}.\""));
  EXPECT_THAT(tenants_of(safe, entry("payments", "pay.")).warning(), HasSubstr("a namespace pay."));
  EXPECT_THAT(tenants_of(entry("a", "a-") + "," + entry("b", "a-b-")).warning(),
              HasSubstr("although they belong to b"));
  Json limits = {{"maxPartitions", 9}};
  EXPECT_THAT(tenants_of(safe, entry("a", "a.", limits)).warning(), HasSubstr("allowKafkaAdmin"));
  EXPECT_EQ(tenants_of("", entry("a", "a.", limits)).warning(), "");
  limits["allowKafkaAdmin"] = true;
  EXPECT_EQ(tenants_of(safe, entry("a", "a.", limits)).warning(), "");
}

// Goal: a new namespace cannot take names that an older tenant uses, but a broad ACL alone keeps
// nobody out.
TEST(Tenants, AdmitANamespaceUnlessItsNamesAreInUse) {
  const Tenants tenants = tenants_of(entry("*", "{namespace}-"), entry("pay", "pay-"));
  Json other = Json::parse(R"({"kind": "User", "spec": {"clusterRef": {"name": "demo"}},
      "metadata": {"name": "a", "namespace": "pay", "creationTimestamp": "2026"}})");
  const auto admits = [&](const char* acls, const std::set<std::string>& topics) {
    other["spec"]["acls"] = Json::parse(acls);
    return !tenants.why_not_admitted({"pay-eu", "pay-eu-"}, "2027", std::vector<Json>(1, other),
                                     topics);
  };
  EXPECT_TRUE(admits(R"({"produce": ["pay-*"], "groups": ["pay-*"]})", {}));
  EXPECT_TRUE(admits(R"({"consume": ["pay-*"]})", {"pay-eu-orders"}));
  EXPECT_FALSE(admits(R"({"produce": ["pay-*"]})", {"pay-eu-orders"}));
  EXPECT_FALSE(admits(R"({"consume": ["pay-eu-orders"]})", {"pay-eu-orders"}));
  EXPECT_FALSE(admits(R"({"groups": ["pay-eu-billing"]})", {}));
  other["metadata"]["namespace"] = "web";
  EXPECT_TRUE(admits(R"({"groups": ["pay-eu-billing"]})", {}));
  other["metadata"].update({{"namespace", "pay"}, {"creationTimestamp", "2028"}});
  EXPECT_TRUE(admits(R"({"groups": ["pay-eu-billing"]})", {}));
  other.update({{"kind", "Topic"}, {"status", {{"topicId", "id"}}}});
  other["metadata"].update({{"name", "pay-eu-orders"}, {"creationTimestamp", "2026"}});
  EXPECT_FALSE(admits("{}", {}));
}

// Goal: a namespace named connect does not get the groups and the leader IDs of older Connects.
TEST(Tenants, KeepTheNamesOfConnectsFromANewNamespace) {
  const Tenants tenants = tenants_of(entry("*", "{namespace}-"), "", {{"pay", "pay-"}});
  Json other = Json::parse(R"({"kind": "User", "spec": {"clusterRef": {"name": "demo"}}, "metadata":
      {"name": "a", "creationTimestamp": "2026", "labels": {"moldau.dev/connect": "cdc"}}})");
  const auto admits = [&](const char* ns, const char* group) {
    other["metadata"]["namespace"] = ns;
    other["spec"]["acls"]["groups"] = Json::array({group});
    return !tenants.why_not_admitted({"connect", "connect-"}, "2027", std::vector<Json>(1, other),
                                     {});
  };
  EXPECT_FALSE(admits("kafka", "connect-*"));
  EXPECT_FALSE(admits("pay", "connect-cluster-pay-cdc"));
  EXPECT_TRUE(admits("pay", "connect-cluster-web-cdc"));
}

}  // namespace
}  // namespace kube
