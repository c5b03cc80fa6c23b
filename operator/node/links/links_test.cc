// These tests run the whole operator against a model of the controller's link methods. They cover
// the translation of messages, and what Topics do beside a link.
#include "common/meta/link.h"
#include "operator/node/test_operator.h"
#include "operator/plan/status.h"
#include "proto/link_methods.h"

namespace kube {
namespace {

class LinkScene : public Scene, public testing::Test {
 protected:
  LinkScene() {
    cluster().feature_version = 7;
    cluster().other_methods = [this](const std::string& method, const std::string& request) {
      return answer(method, request);
    };
    apply_cluster();
  }
  ~LinkScene() override {
    for (auto& each : instances) end(*each);
  }

  TestCluster& cluster() { return nodes.cluster("n", "demo"); }
  void apply_link() {
    server.create(kClusterLinks, Json::parse(R"({"metadata": {"name": "old", "namespace": "n"},
        "spec": {"clusterRef": {"name": "demo"}, "source": {"bootstrapServers": "kafka:9092"},
                 "topics": ["*"], "excludeTopics": ["own"], "groups": ["g"]}})"));
  }
  void add_mirror(const std::string& name) {
    cluster().topics[name] = {.id = {9, cluster().topics.size()}, .partitions = {{1, 2, 3}}};
    described.add_topics()->set_name(name);
  }
  bool until_reason(const Kind& kind, const std::string& name, const std::string& reason) {
    return until([&] {
      return text_at(condition_of(*server.find(kind, "n", name), "Ready"), {"reason"}) == reason;
    });
  }
  // The link's last figures may take 30 s to be written.
  void expect_rest() {
    world.run_for(seconds(31));
    expect_quiet(seconds(40));
  }

  proto::DescribeLinksReply::Link described;
  proto::AlterMirrorsRequest::Action expected_action = proto::AlterMirrorsRequest::FAILOVER;

 private:
  std::string answer(const std::string& method, const std::string& bytes) {
    EXPECT_GE(cluster().feature_version, 7) << method;
    if (method == proto::methods::kDescribeLinks) {
      proto::DescribeLinksReply reply;
      if (described.has_link()) *reply.add_links() = described;
      return reply.SerializeAsString();
    }
    if (method == proto::methods::kAlterLink) {
      proto::AlterLinkRequest request;
      EXPECT_TRUE(request.ParseFromString(bytes));
      *described.mutable_link() = request.link();
      if (request.action() == proto::AlterLinkRequest::DELETE) described.clear_link();
      ++cluster().changes;
      return "";
    }
    proto::AlterMirrorsRequest request;
    EXPECT_TRUE(request.ParseFromString(bytes));
    EXPECT_EQ(request.action(), expected_action);
    proto::AlterMirrorsReply reply;
    for (auto& topic : *described.mutable_topics()) {
      auto& outcome = *reply.add_topics();
      outcome.set_name(topic.name());
      outcome.set_outcome(proto::AlterMirrorsReply::DONE);
      if (request.validate_only()) continue;
      topic.clear_partitions();
      if (request.action() == proto::AlterMirrorsRequest::FAILOVER)
        topic.mutable_mirror()->set_state(static_cast<int>(meta::MirrorState::kFailedOver));
    }
    return reply.SerializeAsString();
  }
};

TEST_F(LinkScene, TopicsLeaveMirrorsToTheLinkUntilItsFailover) {
  apply_link();
  const Json spec = {{"partitions", 2}, {"deletionPolicy", "Delete"}};
  for (const char* name : {"orders", "dropped", "fresh", "own"}) apply_topic(name, spec);
  start();
  ASSERT_TRUE(until_reason(kTopics, "own", "Ready")) << why(kTopics, "own");
  ASSERT_TRUE(until_reason(kTopics, "orders", "WaitingForLink")) << why(kTopics, "orders");
  expect_rest();
  EXPECT_EQ(cluster().topics.size(), 1U);
  EXPECT_EQ(described.link().groups(0), "g");

  add_mirror("orders");
  add_mirror("dropped");
  described.mutable_sync()->set_topics_age_ms(100);
  ASSERT_TRUE(until_reason(kTopics, "fresh", "Ready"));
  ASSERT_TRUE(until_reason(kTopics, "dropped", "Mirrored"));
  ASSERT_TRUE(until_reason(kTopics, "orders", "Mirrored"));
  ASSERT_TRUE(until_reason(kClusterLinks, "old", "Ready")) << why(kClusterLinks, "old");
  ASSERT_TRUE(server.serve({Verb::kDelete, &kTopics, "n", "dropped"}));
  ASSERT_TRUE(until([&] { return server.find(kTopics, "n", "dropped") == nullptr; }));
  expect_rest();
  EXPECT_TRUE(cluster().topics.contains("dropped"));
  EXPECT_EQ(cluster().topics["orders"].partitions.size(), 1U);

  auto& partition = *described.mutable_topics(0)->add_partitions();
  partition.set_problem(proto::MirrorPartitionStatus::MISSED_TOMBSTONES);
  ASSERT_TRUE(until_reason(kClusterLinks, "old", "PartitionsStopped"));
  server.change(kClusterLinks, "n", "old", [](Json& link) {
    EXPECT_EQ(link["status"]["problems"][0]["problem"], "MissedTombstones");
    link["spec"]["request"] = {{"action", "Failover"},
                               {"topics", Json::array({"*"})},
                               {"token", link["status"]["requestToken"]}};
    link["metadata"]["generation"] = 2;
  });
  ASSERT_TRUE(until_reason(kClusterLinks, "old", "Promoted")) << why(kClusterLinks, "old");
  ASSERT_TRUE(until_reason(kTopics, "orders", "Ready"));
  EXPECT_EQ(cluster().topics["orders"].partitions.size(), 2U);

  // A reversal turns a topic into a mirror, and its Topic is told so before the next resync.
  expect_rest();
  described.add_topics()->set_name("fresh");
  EXPECT_TRUE(until_reason(kTopics, "fresh", "Mirrored"));
  described.mutable_topics()->RemoveLast();
  ASSERT_TRUE(server.serve({Verb::kDelete, &kClusterLinks, "n", "old"}));
  ASSERT_TRUE(until([&] { return server.find(kClusterLinks, "n", "old") == nullptr; }));
  EXPECT_FALSE(described.has_link());
}

TEST_F(LinkScene, AResyncIncludesMissedTombstones) {
  expected_action = proto::AlterMirrorsRequest::RESYNC;
  apply_link();
  add_mirror("orders");
  described.mutable_sync()->set_topics_age_ms(100);
  described.mutable_topics(0)->add_partitions()->set_problem(
      proto::MirrorPartitionStatus::MISSED_TOMBSTONES);
  start();
  ASSERT_TRUE(until_reason(kClusterLinks, "old", "PartitionsStopped"));
  server.change(kClusterLinks, "n", "old", [](Json& link) {
    link["spec"]["request"] = {{"action", "Resync"},
                               {"topics", Json::array({"*"})},
                               {"discardRecords", true},
                               {"token", link["status"]["requestToken"]}};
    link["metadata"]["generation"] = 2;
  });
  EXPECT_TRUE(until_reason(kClusterLinks, "old", "Ready")) << why(kClusterLinks, "old");
}

TEST_F(LinkScene, AnEarlierClusterIsNeverAskedAboutLinks) {
  cluster().feature_version = 6;
  apply_link();
  apply_topic("own");
  start();
  EXPECT_TRUE(until_reason(kClusterLinks, "old", "LinkNeedsLevel")) << why(kClusterLinks, "old");
  EXPECT_TRUE(until_reason(kTopics, "own", "Ready"));
}

// Goal: with the RBAC rules or CRDs of an earlier release, everything else is still reconciled, and
// links are once those are upgraded.
TEST_F(LinkScene, AreOptionalForTheOperator) {
  server.unlistable = {{"clusterlinks", 403}};
  apply_topic("orders");
  const Instance& it = start();
  ASSERT_TRUE(until([&] { return ready() && is(kTopics, "orders", "Ready"); })) << why();
  EXPECT_EQ(it.loop->trouble(), "");
  server.unlistable.clear();
  apply_link();
  EXPECT_TRUE(until([&] { return described.has_link(); }));
}

}  // namespace
}  // namespace kube
