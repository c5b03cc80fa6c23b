// Checks with tables which topics, configs, ACLs and offsets a link follows.
#include <gmock/gmock.h>

#include "broker/link/core/followed_acls.h"
#include "broker/link/core/followed_offsets.h"
#include "broker/link/core/followed_topics.h"
#include "broker/link/core/test_link_image.h"

namespace broker {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

// Goal: each kind of name here, and each history of the source's topic, gets its plan.
TEST(FollowedTopics, PlansByWhatExistsOnBothSides) {
  using enum TopicPlan::Action;
  TestLinkImage here;
  here.link.excluded_topics = {"no*"};
  for (const char* name : {"own", "a.b", "moved", "ring"}) here.add_topic(name);
  for (const char* name : {"mirror", "no-longer"}) here.add_topic(name, here.mirror(name));
  here.add_topic("recreated", here.mirror("earlier"));
  here.add_topic("promoted", here.mirror("promoted", meta::MirrorState::kPromoted));
  here.add_topic("stale", here.mirror("stale", meta::MirrorState::kPromoted));
  const auto copy_of = [&](const char* name, meta::MirrorState state) {
    SourceMirror copy{here.mirror(name, state), here.image->cluster_id().to_string()};
    copy.mirror.source_topic_id = test_topic_id(name);
    return std::pair(std::string(name), copy);
  };
  const SourceMirrors mirrors{copy_of("moved", meta::MirrorState::kFailedOver),
                              copy_of("stale", meta::MirrorState::kPromoted),
                              copy_of("ring", meta::MirrorState::kMirroring),
                              copy_of("deleted", meta::MirrorState::kMirroring)};
  const std::tuple<const char*, TopicPlan::Action, TopicPlan::Action, const char*> cases[] = {
      {"new", kCreate, kCreate, ""},          {"not", kIgnore, kIgnore, ""},
      {"__offsets", kIgnore, kIgnore, ""},    {"mirror", kFollow, kFollow, ""},
      {"no-longer", kFollow, kFollow, ""},    {"promoted", kIgnore, kIgnore, ""},
      {"stale", kIgnore, kIgnore, ""},        {"own", kSkip, kSkip, "already exists"},
      {"a_b", kSkip, kSkip, "collides"},      {"a b", kSkip, kSkip, "not valid"},
      {"recreated", kSkip, kSkip, "again"},   {"ring", kSkip, kSkip, "is a mirror of"},
      {"deleted", kSkip, kSkip, "mirror of"}, {"moved", kSkip, kTakeOver, "link reverse"}};
  for (const auto& [name, forward, reverse, reason] : cases) {
    const ListedTopic source{
        .name = name, .id = test_topic_id(std::string("source ") + name), .partitions = {{}}};
    here.link.reverse = false;
    const TopicPlan plan = plan_topic(here.link, *here.image, source, mirrors);
    EXPECT_EQ(plan.action, forward) << name;
    EXPECT_THAT(plan.reason, HasSubstr(reason)) << name;
    here.link.reverse = true;
    EXPECT_EQ(plan_topic(here.link, *here.image, source, mirrors).action, reverse) << name;
  }
  SourceMirrors drilled{copy_of("promoted", meta::MirrorState::kFailedOver)};
  drilled.at("promoted").mirror.promoted_epoch = base::LeaderEpoch(99'000);
  const ListedTopic live{.name = "promoted", .partitions = {{}}};
  EXPECT_EQ(plan_topic(here.link, *here.image, live, drilled).action, kIgnore);
  here.retire("gone");
  EXPECT_EQ(plan_topic(here.link, *here.image, {.name = "gone"}, {}).action, kIgnore);
  // A source without topic IDs cannot show that it has created a topic again.
  EXPECT_EQ(plan_topic(here.link, *here.image, {.name = "recreated"}, {}).action, kFollow);
}

// Goal: a failover does not hide that the source's new topic of that name is not copied, unless the
// source has created it as a mirror of the topic here.
TEST(FollowedTopics, ReportsARecreatedTopicAfterItsFailover) {
  TestLinkImage here;
  here.add_topic("t", here.mirror("earlier", meta::MirrorState::kFailedOver));
  const ListedTopic source{.name = "t", .id = test_topic_id("source t"), .partitions = {{}}};
  const TopicPlan plan = plan_topic(here.link, *here.image, source, {});
  EXPECT_EQ(plan.action, TopicPlan::Action::kSkip);
  EXPECT_THAT(plan.reason, HasSubstr("another link"));
  EXPECT_THAT(plan_topic(here.link, *here.image, {.name = "t"}, {}).reason, HasSubstr("topic IDs"));
  SourceMirrors mirrors;
  mirrors["t"].mirror.source_topic_id = test_topic_id("t");
  EXPECT_EQ(plan_topic(here.link, *here.image, source, mirrors).action, TopicPlan::Action::kIgnore);
}

// Goal: a link accepts any other cluster at first, and then only that one.
TEST(FollowedTopics, RefusesTheWrongCluster) {
  EXPECT_FALSE(why_wrong_source({}, "a", "b"));
  EXPECT_FALSE(why_wrong_source({.source_cluster_id = "a"}, "a", "b"));
  for (const char* source : {"", "b", "c", "\xff"})
    EXPECT_TRUE(why_wrong_source({.source_cluster_id = "a"}, source, "b")) << source;
}

// Goal: overrides and the defaults that matter are taken, and what is refused is named.
TEST(FollowedTopics, TakesOverridesAndDefaultsThatDiffer) {
  const SourceConfigs source{{"cleanup.policy", {"compact"}},
                             {"retention.ms", {"604800000"}},
                             {"retention.bytes", {"-1", true}},
                             {"segment.ms", {"5"}},
                             {"min.insync.replicas", {"2", true}},
                             {"message.timestamp.difference.max.ms", {"7", true}},
                             {"min.compaction.lag.ms", {"9", true}},
                             {"max.compaction.lag.ms", {"8", true}},
                             {"remote.storage.enable", {"true", true}},
                             {"vendor.key", {"1", true}}};
  const FollowedConfigs followed =
      followed_configs("t", source, topic_defaults({}, *TestLinkImage().image));
  EXPECT_EQ(followed.configs, (meta::Configs{{"cleanup.policy", "compact"},
                                             {"message.timestamp.after.max.ms", "7"},
                                             {"message.timestamp.before.max.ms", "7"},
                                             {"min.compaction.lag.ms", "9"},
                                             {"retention.bytes", "-1"}}));
  const auto named = [](const char* name) { return testing::Field(&SkippedItem::name, name); };
  EXPECT_THAT(followed.skipped,
              ElementsAre(named("t/vendor.key"), named("t/max.compaction.lag.ms")));
}

// A name that ends with a star is a prefix, unless it is only that.
auth::Acl test_acl(auth::Resource resource, std::string name,
                   auth::Operation operation = auth::Operation::kRead,
                   const char* principal = "User:a") {
  const bool is_prefix = name.size() > 1 && name.ends_with('*');
  if (is_prefix) name.pop_back();
  return {.principal = principal,
          .resource = resource,
          .name = std::move(name),
          .pattern = is_prefix ? auth::Pattern::kPrefixed : auth::Pattern::kLiteral,
          .operation = operation};
}

class FollowedAclsTest : public testing::Test {
 protected:
  using enum auth::Resource;
  using Acls = std::set<auth::Acl>;

  FollowedAclsTest() { security.has_authorizer = true; }
  FollowedAcls follow(std::vector<auth::Acl> acls) const {
    return followed_acls(here.link, *here.image, security,
                         {std::move(acls), {"eu-1", "us-1"}, {"eu-1", "us-1", "us-2"}});
  }

  TestLinkImage here;
  config::SecurityConfig security;
};

// Goal: an ACL never reaches beyond the link's patterns, or to a topic of this cluster's own.
TEST_F(FollowedAclsTest, NarrowsRangesToWhatTheLinkFollows) {
  using Names = std::vector<std::string>;
  here.add_topic("us-own");
  const std::tuple<auth::Resource, Names, const char*, Names> cases[] = {
      {kTopic, {"*"}, "eu-*", {"eu-*"}},
      {kTopic, {"*"}, "*", {"eu-1", "us-1"}},
      {kTopic, {"*"}, "us-own", {}},
      {kTopic, {"*"}, "later", {"later"}},
      {kTopic, {"eu-*", "us-*"}, "*", {"eu-*", "us-1"}},
      {kTopic, {"*-1"}, "e*", {"eu-1"}},
      {kTopic, {"*-1"}, "other", {}},
      {kGroup, {"*"}, "*", {"*"}},
      {kGroup, {"eu*", "x"}, "*", {"eu*", "x"}},
      {kGroup, {"*-2"}, "*", {"us-2"}},
      {kGroup, {}, "*", {}}};
  for (const auto& [resource, patterns, name, expected] : cases) {
    (resource == kTopic ? here.link.topics : here.link.groups) = patterns;
    Acls wanted;
    for (const std::string& each : expected) wanted.insert(test_acl(resource, each));
    EXPECT_EQ(follow({test_acl(resource, name)}).acls, wanted) << name;
  }
  // A wildcard that was copied before the topic was created here stays.
  here.link.topics = {"*"};
  here.add_acl(test_acl(kTopic, "*"), true);
  EXPECT_EQ(follow({test_acl(kTopic, "*")}).acls, Acls{test_acl(kTopic, "*")});
}

// Goal: a range that could cover an excluded name becomes the names that the link follows.
TEST_F(FollowedAclsTest, NarrowsRangesAroundExclusions) {
  using Names = std::vector<std::string>;
  const std::tuple<const char*, const char*, Names> cases[] = {
      {"us-*", "*", {"eu-1"}},  {"us-*", "eu*", {"eu*"}},  {"us-*", "us-1*", {}},
      {"*-2", "us*", {"us-1"}}, {"us-2", "us*", {"us-1"}}, {"us", "us-*", {"us-*"}}};
  for (const auto& [exclusion, name, expected] : cases) {
    here.link.excluded_groups = {exclusion};
    Acls wanted;
    for (const std::string& each : expected) wanted.insert(test_acl(kGroup, each));
    EXPECT_EQ(follow({test_acl(kGroup, name)}).acls, wanted) << exclusion << " " << name;
  }
  here.link.excluded_topics = {"local-*"};
  EXPECT_EQ(follow({test_acl(kTopic, "*")}).acls,
            (Acls{test_acl(kTopic, "eu-1"), test_acl(kTopic, "us-1")}));
}

// Goal: what an operator closes at the source after a promotion stays open here.
TEST_F(FollowedAclsTest, AddsNothingForPromotedTopics) {
  const std::vector<auth::Acl> source{test_acl(kTopic, "*"), test_acl(kTopic, "eu-1"),
                                      test_acl(kTopic, "gone"), test_acl(kGroup, "g"),
                                      test_acl(kTransactionalId, "t")};
  here.retire("gone");
  here.add_topic("eu-1", here.mirror("eu-1", meta::MirrorState::kPromoted));
  here.add_topic("us-1", here.mirror("us-1"));
  EXPECT_EQ(follow(source).acls, (Acls{test_acl(kTopic, "us-1"), source[3], source[4]}));
  here.set_mirror("us-1", here.mirror("us-1", meta::MirrorState::kFailedOver));
  EXPECT_THAT(follow(source).acls, IsEmpty());
  for (const auth::Acl& acl : source) here.add_acl(acl, true);
  EXPECT_THAT(acl_changes(here.link, *here.image, follow(source)), IsEmpty());
}

// Goal: producers keep what they need, and nobody gets any other right on the cluster.
TEST_F(FollowedAclsTest, TakesOnlyTheProducersClusterAcls) {
  using enum auth::Operation;
  here.link.topics = {"eu-*"};
  const std::vector<auth::Acl> source{
      test_acl(kTopic, "eu-1", kWrite), test_acl(kTransactionalId, "t*", kWrite),
      test_acl(kTransactionalId, "t*", kWrite, "User:other"),
      test_acl(kCluster, "kafka-cluster", kAll), test_acl(kCluster, "kafka-cluster", kAlter)};
  EXPECT_EQ(follow(source).acls,
            (Acls{source[0], source[1], test_acl(kCluster, "kafka-cluster", kIdempotentWrite)}));
  security.open_without_rules = true;
  EXPECT_EQ(follow(source).acls, (Acls{source[0], source[1]}));
  security.has_authorizer = false;
  EXPECT_THAT(follow(source).acls, IsEmpty());
  EXPECT_THAT(follow(source).skipped.at(0).reason, HasSubstr("no authorizer"));
  EXPECT_THAT(follow({}).skipped, IsEmpty());
}

// Goal: the markers of the source's operator never reach this cluster's operator.
TEST_F(FollowedAclsTest, LeavesOutTheOperatorsMarkers) {
  here.link.topics = {"*"};
  const std::vector<auth::Acl> source{
      test_acl(kTransactionalId, "t", auth::Operation::kWrite),
      test_acl(kTransactionalId, "t", auth::Operation::kDescribe, "User:moldau.dev/managed-users")};
  EXPECT_EQ(follow(source).acls, Acls{source[0]});
}

// Goal: the link removes only its own ACLs, in a safe order, and none that a promoted topic needs.
TEST_F(FollowedAclsTest, RemovesOnlyWhatItCreated) {
  const auto deny = [](auth::Acl acl) {
    acl.permission = auth::Permission::kDeny;
    return acl;
  };
  const auth::Acl topic = test_acl(kTopic, "eu-*");
  const auth::Acl group = test_acl(kGroup, "g");
  const auth::Acl added = test_acl(kTopic, "z");
  for (const auth::Acl& acl : {topic, group, deny(test_acl(kTopic, "a"))}) here.add_acl(acl, true);
  here.add_acl(test_acl(kTopic, "by-hand"), false);
  const auto changes = [&](const FollowedAcls& to) {
    return acl_changes(here.link, *here.image, to);
  };
  const AclChange last{deny(test_acl(kTopic, "a")), true};
  EXPECT_THAT(changes({{added, deny(added)}}),
              ElementsAre(AclChange{deny(added)}, AclChange{topic, true}, AclChange{added},
                          AclChange{group, true}, last));
  EXPECT_THAT(changes({.is_complete = false}), IsEmpty());
  here.add_topic("eu-1", here.mirror("eu-1", meta::MirrorState::kPromoted));
  EXPECT_THAT(changes({}), ElementsAre(last));
}

// Goal: a consumer can tell a truncation from the leader epoch, and waits for no later one.
TEST(FollowedOffsets, ClampsTheLeaderEpochToo) {
  const OffsetLimit limit{.end = 50, .own_epoch = 9, .last_epoch = 6};
  EXPECT_EQ(clamped_offset({50, 8, "m"}, limit), (FollowedOffset{50, 8, "m"}));
  EXPECT_EQ(clamped_offset({51, 8, "m"}, limit), (FollowedOffset{50, 6, "m"}));
  EXPECT_EQ(clamped_offset({51, 2, "m"}, limit), (FollowedOffset{50, 2, "m"}));
  EXPECT_EQ(clamped_offset({40, 9, "m"}, limit), (FollowedOffset{40, -1, "m"}));
}

// Goal: only the link's own offset is lowered. Each story is a series of sightings by one
// coordinator: the offset here (-1 for none), the wanted one, and the expected step.
TEST(FollowedOffsets, LowersOnlyItsOwnOffsets) {
  using enum OffsetHistory::Step;
  using Story = std::vector<std::tuple<std::int64_t, std::int64_t, OffsetHistory::Step>>;
  const std::tuple<const char*, bool, Story> stories[] = {
      {"a reset at the source", true, {{-1, 50, kCommit}, {50, 50, kNothing}, {50, 9, kCommit}}},
      {"a consumer here", false, {{-1, 50, kCommit}, {80, 50, kLeave}, {80, 9, kLeave}}},
      {"the source reaches it", false, {{80, 50, kLeave}, {80, 80, kNothing}, {80, 9, kLeave}}},
      {"the source passes it", true, {{80, 50, kLeave}, {80, 90, kCommit}, {90, 9, kCommit}}},
      {"a new coordinator", false, {{50, 50, kNothing}, {50, 9, kCommit}}},
      {"the same after members", true, {{50, 50, kNothing}, {50, 9, kLeave}}},
      {"a reset here", true, {{50, 50, kNothing}, {9, 50, kLeave}, {9, 51, kCommit}}},
      {"a start in a replay", true, {{-1, 50, kCommit}, {50, 9, kCommit}, {3, 9, kCommit}}},
      {"a lost commit", true, {{9, 50, kCommit}, {9, 50, kCommit}}},
      {"an expired offset", true, {{50, 50, kNothing}, {-1, 50, kCommit}}}};
  for (const auto& [name, has_had_members, story] : stories) {
    OffsetHistory history;
    for (const auto& [offset, source, expected] : story) {
      const FollowedOffset here{offset};
      const FollowedOffset wanted{source};
      const auto step = history.decide({.here = offset < 0 ? nullptr : &here,
                                        .wanted = &wanted,
                                        .has_had_members = has_had_members,
                                        .renew_after = std::chrono::hours(1)});
      EXPECT_EQ(step, expected) << name << ": " << offset << " and " << source;
      if (step == kCommit) history.on_commit(wanted);
    }
  }
}

}  // namespace
}  // namespace broker
