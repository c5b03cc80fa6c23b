// Fields that have a usual and an older name.
#include <gtest/gtest.h>

#include "operator/types/cluster.h"
#include "operator/types/user.h"

namespace kube {
namespace {

Json resource_with(std::string_view spec) {
  return {{"metadata", {{"name", "demo"}, {"namespace", "ns"}}}, {"spec", Json::parse(spec)}};
}

std::string cluster_problems(std::string_view spec) {
  const auto parsed = cluster_spec(resource_with(spec));
  return parsed ? "" : describe(parsed.error());
}

auto user_with(const std::string& fields) {
  return user_spec(resource_with(R"({"clusterRef": {"name": "demo"}, )" + fields + "}"));
}

// Goal: `ca` works beside the defaults that the API server stores for `authority`.
TEST(Spellings, CaOverridesTheDefaultsOfAuthority) {
  const auto spec = cluster_spec(resource_with(R"({"security": {
      "ca": {"secretName": "own", "overlap": "2s"},
      "authority": {"lifetime": "3650d", "overlap": "365d"}}})"));
  ASSERT_TRUE(spec) << describe(spec.error());
  EXPECT_EQ(spec->security.own_ca_secret, "own");
  EXPECT_EQ(spec->security.overlap_ms, 2'000);
  EXPECT_EQ(spec->security.ca_lifetime_ms, 3650 * 86'400'000LL);
}

// Goal: a listener means the same in both spellings, so that Pods render and hash the same.
TEST(Spellings, ListenersMeanTheSame) {
  const auto usual = cluster_spec(resource_with(R"({"security": {}, "listeners": [
      {"name": "a", "port": 9092, "authentication": "mtls", "clientCA": {"secretName": "c"},
       "certificate": {"secretName": "s", "ca": "PEM"}}]})"));
  const auto older = cluster_spec(resource_with(R"({"security": {}, "listeners": [
      {"name": "a", "port": 9092, "authentication": "tls", "clientAuthority": {"secretName": "c"},
       "certificate": {"secretName": "s", "authority": "PEM"}}]})"));
  ASSERT_TRUE(usual && older);
  EXPECT_EQ(usual->listeners[0].fields, older->listeners[0].fields);
  EXPECT_EQ(usual->listeners[0].authentication, "tls");
}

// Goal: nodes get a config under the name that every release knows.
TEST(Spellings, ConfigsGetTheirRegisteredName) {
  const auto spec =
      cluster_spec(resource_with(R"({"config": {"moldau.authentication.timeout.ms": 500}})"));
  ASSERT_TRUE(spec) << describe(spec.error());
  EXPECT_EQ(spec->config.size(), 1U);
  EXPECT_EQ(spec->config.at("moldau.login.timeout.ms"), "500");
}

// Goal: neither of two different values wins in silence.
TEST(Spellings, ConflictsAreRefused) {
  EXPECT_EQ(cluster_problems(
                R"({"security": {"ca": {"secretName": "a"}, "authority": {"secretName": "b"}}})"),
            "spec.security.ca.secretName: conflicts with authority.secretName; set only one of "
            "them");
  EXPECT_EQ(cluster_problems(R"({"security": {}, "listeners": [
                {"name": "a", "port": 9092, "authentication": "mtls",
                 "clientCA": {"secretName": "a"}, "clientAuthority": {"secretName": "b"}}]})"),
            "spec.listeners[0].clientCA: conflicts with clientAuthority; set only one of them");
}

// Goal: an earlier CRD, which drops the fields that it does not know, cannot widen access.
TEST(Spellings, NoRestrictionRestsOnANewFieldAlone) {
  EXPECT_EQ(cluster_problems(R"({"security": {}, "listeners": [
      {"name": "a", "port": 9092, "authentication": "tls", "clientCA": {"secretName": "a"}}]})"),
            "spec.listeners[0].clientCA: requires authentication: mtls");
  const auto user = user_with(R"("acls": {"deny": [{"topic": "a", "operations": ["Read"]}]})");
  ASSERT_FALSE(user);
  EXPECT_EQ(describe(user.error()), "spec.acls.deny: put deny rules in spec.rights.deny");
}

// Goal: `acls` grants what `rights` grants, and the two add up.
TEST(Spellings, AclsAndRightsAddUp) {
  const std::string deny = R"("deny": [{"topic": "ab", "operations": ["Read"]}])";
  const auto both = user_with(R"("acls": {"consume": ["a*"]}, "rights": {)" + deny + "}");
  const auto older = user_with(R"("rights": {"consume": ["a*"], )" + deny + "}");
  ASSERT_TRUE(both && older);
  EXPECT_EQ(both->acls.size(), 2U);
  EXPECT_TRUE(both->acls == older->acls);
  const auto wrong = user_with(R"("acls": {"allow": [{"operations": ["Read"]}]})");
  ASSERT_FALSE(wrong);
  EXPECT_EQ(wrong.error().front().field, "spec.acls.allow");
}

}  // namespace
}  // namespace kube
