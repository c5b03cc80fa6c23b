// This test runs the whole operator with a Cluster that is restored from its bucket.
#include "common/base/level.h"
#include "common/meta/tier/bucket.h"
#include "operator/node/test_operator.h"
#include "operator/plan/status.h"
#include "proto/records.pb.h"

namespace kube {
namespace {

class RestoredCluster : public testing::Test, protected Scene {};

// Goal: a Topic that is applied together with the Cluster cannot spoil the restore. Method: the
// controllers report a restore as under way, and later as done.
TEST_F(RestoredCluster, GetsItsTopicsOnlyAfterTheRestore) {
  apply_cluster("demo", Json::parse(R"({"brokers": {"replicas": 1}, "controllers": {"replicas": 1},
      "tieredStorage": {"bucket": "b", "serviceAccount": {}}, "restore": {}})"));
  apply_topic("orders");
  TestCluster& cluster = nodes.cluster("n", "demo");
  cluster.feature_version = base::kTierLevel;
  cluster.other_methods = [](const auto&, const auto&) {
    return std::string();
  };  // It has no links.
  meta::Bucket bucket{.name = "b", .generation = 2, .restore_stage = meta::RestoreStage::kOffsets};
  cluster.bucket_record = meta::record_of(bucket).SerializeAsString();
  start();
  ASSERT_TRUE(until([&] { return is(kClusters, "demo", "Ready"); })) << why();
  EXPECT_NE(server.find(kServiceAccounts, "n", "demo-brokers"), nullptr);
  world.run_for(seconds(20));
  EXPECT_TRUE(is(kClusters, "demo", "Restored", "False")) << why();
  EXPECT_TRUE(cluster.topics.empty());
  const Json& waiting = condition_of(*server.find(kTopics, "n", "orders"), "Ready");
  EXPECT_TRUE(text_at(waiting, {"message"}).contains("is being restored")) << waiting;
  bucket.restore_stage = meta::RestoreStage::kDone;
  cluster.bucket_record = meta::record_of(bucket).SerializeAsString();
  ASSERT_TRUE(until([&] { return is(kTopics, "orders", "Ready") && ready(); }, seconds(3)))
      << why(kTopics, "orders");
  EXPECT_TRUE(is(kClusters, "demo", "Restored") && is(kClusters, "demo", "BucketReady")) << why();
  expect_quiet(seconds(40));
}

}  // namespace
}  // namespace kube
