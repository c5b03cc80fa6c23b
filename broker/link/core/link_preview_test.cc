#include "broker/link/core/link_preview.h"

#include <gmock/gmock.h>

#include <functional>

#include "common/meta/link_pattern.h"

namespace broker {
namespace {

// Goal: each missing permission and each warning is named, and nothing else is.
// Method: each case changes one fact of a source that allows everything.
TEST(LinkPreview, NamesWhatIsMissing) {
  using auth::Operation;
  const auto deny = [](PreviewFacts& facts, Operation operation) {
    *facts.topics[0].allowed ^= auth::bit(operation);
  };
  const SourceConfigs tiered{{"remote.storage.enable", {"true", true}}};
  const std::pair<std::function<void(meta::Link&, PreviewFacts&)>, std::string> cases[] = {
      {[&](auto&, auto& f) { deny(f, Operation::kWrite); }, ""},
      {[&](auto& l, auto& f) { deny(f, Operation::kWrite), l.forward_writes = true; },
       "Write Topic orders"},
      {[&](auto&, auto& f) { deny(f, Operation::kRead); }, "Read Topic orders"},
      {[&](auto&, auto& f) {
         deny(f, Operation::kRead), f.topics[0].plan.action = TopicPlan::Action::kSkip;
       },
       ""},
      {[](auto&, auto& f) { f.topics[0].are_configs_denied = true; },
       "DescribeConfigs Topic orders"},
      {[](auto& l, auto& f) { l.topics = {"audit"}, f.denied_topics = {"audit"}; },
       "Describe Topic audit"},
      {[](auto& l, auto& f) { l.topics = {"a*"}, f.denied_topics = {probe_name("a*")}; },
       "Describe Topic a*"},
      {[](auto&, auto& f) { f.denied_topics = {probe_name("*")}; }, "may not describe every topic"},
      {[](auto& l, auto&) { l.topics = {"ordres"}; }, "No topic of the source matches 'ordres'"},
      {[](auto& l, auto& f) { l.groups = {"billing"}, f.denied_groups = {"billing"}; },
       "Describe Group billing"},
      {[](auto&, auto& f) { f.groups = {}, f.denied_groups = {probe_name("*")}; },
       "Describe Group *"},
      {[](auto&, auto& f) { f.are_acls_denied = true; }, "Describe Cluster kafka-cluster"},
      {[](auto&, auto& f) { f.are_mirrors_denied = true; }, ""},
      {[](auto& l, auto& f) { l.reverse = f.are_mirrors_denied = true; }, "Describe Cluster"},
      {[&](auto&, auto& f) { f.topics[0].configs = tiered; }, "The source tiers 'orders'"},
      {[&](auto& l, auto& f) { f.topics[0].configs = tiered, l.tier_mirrors = true; }, ""},
      {[](auto&, auto& f) { f.acls = SourceAcls{.groups_here = {"billing"}}; },
       "both clusters have: 'billing'"},
      {[](auto&, auto& f) { f.is_before_kafka_2_8 = true; }, "older than Apache Kafka 2.8"},
      {[](auto&, auto& f) { f.topics[0].listed.id = {}; }, "no topic IDs"},
      {[](auto&, auto& f) { f.topics[0].allowed.reset(); }, "Read and Write were not checked"},
      {[](auto&, auto& f) { f.topics[0].configs = SourceConfigs{{"x.y", {"1", true}}}; },
       "config 'orders/x.y' would not"},
  };
  for (const auto& [change, expected] : cases) {
    meta::Link link{.name = "old", .topics = {"*"}, .groups = {"*"}, .acls = true};
    PreviewFacts facts{.topics = {{.listed = {"orders", {1, 1}},
                                   .plan = {TopicPlan::Action::kCreate},
                                   .allowed = 0xFFFF}},
                       .groups = {"billing"}};
    change(link, facts);
    const LinkPreview preview = preview_of(link, meta::Image(), {}, {}, facts);
    std::vector<std::string> lines = preview.warnings;
    for (const LinkPreview::Permission& each : preview.missing_permissions)
      lines.push_back(std::string(auth::name(each.operation)) + " " +
                      std::string(auth::name(each.resource)) + " " + each.name);
    ASSERT_EQ(lines.size(), expected.empty() ? 0U : 1U) << expected;
    if (!lines.empty()) EXPECT_THAT(lines[0], testing::HasSubstr(expected));
  }
}

TEST(LinkPreview, WarnsOfEarlierReleasesInATieredReversal) {
  meta::Link link{.name = "old", .topics = {"*"}};
  link.tier_mirrors = true;
  const PreviewFacts facts{
      .topics = {{.listed = {"orders", {1, 1}},
                  .plan = {TopicPlan::Action::kTakeOver},
                  .allowed = 0xFFFF,
                  .configs = SourceConfigs{{"remote.storage.enable", {"true", true}}}}}};
  EXPECT_THAT(preview_of(link, meta::Image(), {}, {}, facts).warnings,
              testing::ElementsAre(testing::HasSubstr("no broker of an earlier release")));
}

// Goal: a preview says when the link would wait for ACLs, which only an authorizer here needs.
TEST(LinkPreview, SaysThatMirrorsWaitForAcls) {
  const meta::Link link{.name = "old", .topics = {"*"}, .acls = true};
  config::SecurityConfig security;
  const auto held = [&](const PreviewFacts& facts) {
    return preview_of(link, meta::Image(), security, {}, facts).held_because;
  };
  EXPECT_EQ(held({.are_acls_denied = true}), "");
  security.has_authorizer = true;
  EXPECT_EQ(held({}), "");
  EXPECT_THAT(held({.are_acls_denied = true}), testing::HasSubstr("Describe on the cluster"));
  EXPECT_THAT(held({.are_acls_unreadable = true}), testing::HasSubstr("--no-acls"));
}

// Goal: a pattern matches the name by which its permission is checked.
TEST(LinkPreview, ProbesWithAMatchingName) {
  for (const std::string pattern : {"a", "*", "a*", "*-eu", "a*b*c"})
    EXPECT_TRUE(meta::matches_pattern(pattern, probe_name(pattern))) << pattern;
  EXPECT_TRUE(are_check_patterns({"*"}));
  EXPECT_FALSE(are_check_patterns({""}));
  EXPECT_FALSE(are_check_patterns({std::string(1001, '*')}));
  EXPECT_FALSE(are_check_patterns(std::vector<std::string>(1001, "a")));
}

}  // namespace
}  // namespace broker
