// Runs the passes over topics between two scripted clusters.
#include <gmock/gmock.h>

#include "broker/link/core/limits.h"
#include "broker/link/sync/link_sync.h"
#include "broker/link/sync/test_link_clusters.h"
#include "broker/link/sync/topic_sync.h"
#include "common/base/level.h"
#include "common/wire/msg/moldau_admin_request.h"
#include "common/wire/msg/moldau_admin_response.h"

namespace broker {
namespace {

class LinkTopicPass : public TestLinkClusters {
 protected:
  client::Try<void> pass() {
    submitted.clear();
    return run(topics.pass(here.link));
  }
  TopicSync topics{*this, [](const auto&, const auto&, auto) {}};
};

// Goal: only differences reach the controller, and a denied topic stops no other.
TEST_F(LinkTopicPass, SubmitsOnlyWhatDiffers) {
  add_mirror("old");
  ASSERT_TRUE(pass());
  EXPECT_TRUE(submitted.empty());

  there.topics = {{"denied", 1}, {"new", 3}, {"old", 2}};
  there.without_config_permission = {"denied"};
  there.cleanup_policy = "compact";
  ASSERT_TRUE(pass());
  ASSERT_EQ(submitted.size(), 1U);
  ASSERT_EQ(submitted[0].topics_size(), 2);
  const auto& created = submitted[0].topics(0);
  EXPECT_THAT(created.first_offsets(), testing::ElementsAre(7, 7, 7));
  EXPECT_EQ(created.source_leader_epoch(), 2);
  EXPECT_EQ(created.configs(0).value(), "compact");
  EXPECT_THAT(submitted[0].topics(1).first_offsets(), testing::ElementsAre(0, 7));
  EXPECT_THAT(topics.skipped().at(0).reason, testing::HasSubstr("DescribeConfigs"));
}

// Goal: the status names a source's topic that is not copied because a promoted topic had its name.
// It comes after the skipped topics, and disappears when it is excluded.
TEST_F(LinkTopicPass, ListsTheNameOfADeletedPromotedTopic) {
  here.retire("gone");
  there.topics = {{"gone", 1}, {"not valid", 1}};
  ASSERT_TRUE(pass());
  EXPECT_TRUE(submitted.empty());
  ASSERT_EQ(topics.skipped().size(), 2U);
  EXPECT_EQ(topics.skipped()[1].kind, "promoted-topic");
  EXPECT_EQ(topics.skipped()[1].name, "gone");
  here.link.excluded_topics = {"gone"};
  ASSERT_TRUE(pass());
  EXPECT_EQ(topics.skipped().size(), 1U);
}

// Goal: a pass that has read a stale broker's topics does not count for a promotion.
TEST_F(LinkTopicPass, FailsIfAnotherBrokerKnowsANewTopic) {
  there.other_host = "two";
  ours.id = there.id;
  ASSERT_TRUE(pass());
  ours.topics["new"] = 1;
  EXPECT_FALSE(pass());
  there.topics["new"] = 1;
  EXPECT_TRUE(pass());
}

// Goal: the first pass pins the source, and nothing is taken from another cluster.
TEST_F(LinkTopicPass, PinsTheSource) {
  here.link.source_cluster_id.clear();
  ASSERT_TRUE(pass());
  EXPECT_EQ(submitted.at(0).source_cluster_id(), "source");
  here.link.source_cluster_id = "another";
  there.topics["t"] = 1;
  EXPECT_FALSE(pass());
  EXPECT_TRUE(submitted.empty());
}

// Goal: a large source takes several bounded requests, which name every topic.
TEST_F(LinkTopicPass, BoundsEachRequest) {
  for (std::size_t i = 0; i <= kSyncTopicsPerRequestMax; ++i) there.topics[std::to_string(i)] = 1;
  there.topics["wide"] = kSyncPartitionsPerRequestMax;
  ASSERT_TRUE(pass());
  std::vector<std::size_t> sizes;
  sizes.reserve(submitted.size());
  for (const auto& request : submitted) sizes.push_back(std::size_t(request.topics_size()));
  EXPECT_THAT(sizes, testing::ElementsAre(kSyncTopicsPerRequestMax, 1, 1));
}

// Goal: only a successful read of the source's ACLs removes one here.
TEST_F(LinkTopicPass, RemovesNoAclAfterAFailedRead) {
  here.link.acls = true;
  here.add_acl(
      {"User:a", "*", auth::Resource::kTopic, "t", auth::Pattern::kLiteral, auth::Operation::kRead},
      true);
  const std::tuple<Code, bool, std::size_t, std::size_t> cases[] = {
      {Code::kSecurityDisabled, true, 0, 0},
      {Code::kClusterAuthorizationFailed, true, 1, 0},
      {Code::kUnknownServerError, false, 0, 0},
      {Code::kNone, true, 0, 1}};
  for (const auto& [code, succeeds, skipped, requests] : cases) {
    there.acls.error_code = code;
    EXPECT_EQ(pass().has_value(), succeeds) << wire::name(code);
    EXPECT_EQ(topics.skipped().size(), skipped) << wire::name(code);
    ASSERT_EQ(submitted.size(), requests) << wire::name(code);
  }
  EXPECT_TRUE(submitted[0].acls(0).removed());
}

// Goal: no record becomes readable here before the ACLs that may deny it.
TEST_F(LinkTopicPass, BeginsNoMirrorWithoutItsAcls) {
  here.link.acls = true;
  there.topics["new"] = 1;
  const std::tuple<Code, bool, bool> cases[] = {{Code::kClusterAuthorizationFailed, true, true},
                                                {Code::kUnknownServerError, true, true},
                                                {Code::kSecurityDisabled, true, false},
                                                {Code::kNone, true, false},
                                                {Code::kClusterAuthorizationFailed, false, false}};
  for (const auto& [code, has_authorizer, is_held] : cases) {
    there.acls.error_code = code;
    security->has_authorizer = has_authorizer;
    const auto result = pass();
    ASSERT_EQ(!result, is_held) << wire::name(code);
    EXPECT_EQ(submitted.empty(), is_held) << wire::name(code);
    if (is_held) EXPECT_THAT(result.error().what, testing::HasSubstr("--no-acls"));
  }
}

// Goal: a reversal is incomplete until the image has the takeover, and each coordinator learns once
// where the records were dropped.
TEST_F(LinkTopicPass, AnnouncesTakeOversToEachCoordinator) {
  meta::Mirror promoted = here.mirror("t", meta::MirrorState::kFailedOver);
  promoted.source_topic_id = test_topic_id("t");
  proto::DescribeLinksReply links;
  auto& topic = *links.add_links()->add_topics();
  topic.set_name("t");
  *topic.mutable_mirror() = meta::record_of(test_topic_id("source t"), promoted);
  options.connection.software_name = "test";  // Only then does the client ask for features.
  one.capabilities.finalized_features.push_back({.name = std::string(base::kLevelFeature)});
  one.serve<wire::MoldauAdminRequest>([payload = links.SerializeAsString()](const auto&) {
    const auto bytes = base::as_bytes(payload);
    return wire::MoldauAdminResponse{.payload = {bytes.begin(), bytes.end()}};
  });
  here.link.reverse = true;
  here.add_topic("t");
  there.topics["t"] = 1;
  ASSERT_TRUE(pass());
  EXPECT_TRUE(submitted.at(0).topics(0).has_reversed_topic_id());
  EXPECT_FALSE(topics.has_taken_over_all());

  here.set_mirror("t", here.mirror("t"));
  std::vector<std::int64_t> announced;
  TopicSync successor(
      *this, [&](const auto&, const auto& ends, auto) { announced.push_back(ends.at(0)); });
  ASSERT_TRUE(run(successor.pass(here.link)));
  ASSERT_TRUE(run(successor.pass(here.link)));
  EXPECT_THAT(announced, testing::ElementsAre(there.epoch_end));
  EXPECT_TRUE(successor.has_taken_over_all());
}

// Goal: a link keeps its coordinator while other brokers come and go.
TEST(LinkCoordinator, MovesOnlyWithItsBroker) {
  TestLinkImage here;
  const auto set_broker = [&](std::int32_t id, bool is_fenced) {
    proto::Record record;
    record.mutable_broker()->set_broker_id(id);
    record.mutable_broker()->set_fenced(is_fenced);
    here.apply(record);
    return link_coordinator(*here.image, "old").value();
  };
  EXPECT_EQ(set_broker(0, true), -1);
  set_broker(0, false);
  set_broker(1, false);
  const std::int32_t chosen = set_broker(2, false);
  EXPECT_EQ(set_broker((chosen + 1) % 3, true), chosen);
  EXPECT_EQ(set_broker(chosen, true), (chosen + 2) % 3);
}

}  // namespace
}  // namespace broker
