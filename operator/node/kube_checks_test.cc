// These tests run the whole operator against foreign objects and rejected Pods.
#include <gmock/gmock.h>

#include "operator/node/test_operator.h"

namespace kube {
namespace {

using testing::HasSubstr;

class ApiChecksTest : public testing::Test, public Scene {
 protected:
  Json add_foreign(const Kind& kind, const std::string& name) {
    const Json metadata = {
        {"name", name}, {"namespace", "n"}, {"labels", {{"strimzi.io/cluster", "demo"}}}};
    return server.create(kind, {{"metadata", metadata}});
  }
  std::string message() const {
    return text_at(*server.find(kClusters, "n", "demo"), {"status", "message"});
  }
  std::string uid_of(const std::string& pod) const {
    const Json* found = server.find(kPods, "n", pod);
    return found != nullptr && is_pod_ready(*found) ? meta_uid(*found) : "";
  }
  void install() {
    start();
    apply_cluster();
    ASSERT_TRUE(until([&] { return ready(); })) << why();
  }
};

// Goal: a Cluster beside another system's of the same name creates nothing until the names are
// free.
TEST_F(ApiChecksTest, NewClusterLeavesTakenNamesAlone) {
  const std::vector<std::pair<const Kind*, std::string>> names = {
      {&kVolumeClaims, "data-demo-broker-1"},
      {&kServices, "demo-bootstrap"},
      {&kConfigMaps, "demo-state"},
      {&kDisruptionBudgets, "demo-brokers"},
      {&kPolicies, "demo-moldau"}};
  for (const auto& [kind, name] : names) add_foreign(*kind, name);
  start();
  apply_cluster("demo", {{"deletionPolicy", "Delete"}, {"networkPolicy", {{"enabled", true}}}});
  ASSERT_TRUE(until([&] { return is(kClusters, "demo", "Stalled"); })) << why();
  EXPECT_THAT(message(), HasSubstr("PersistentVolumeClaim/data-demo-broker-1"));
  EXPECT_THAT(message(), HasSubstr("and 1 more"));
  world.run_for(seconds(12));
  EXPECT_THAT(server.log, testing::ElementsAre("apply Cluster/status demo", "create Event "));
  for (const auto& [kind, name] : names) server.remove(*kind, "n", name);
  EXPECT_TRUE(until([&] { return ready(); })) << why();
}

// Goal: an object that appears between the operator's check and its write is not taken over.
TEST_F(ApiChecksTest, LosesARaceForAName) {
  Json foreign;
  server.refuse = [&](const ApiCall& call) {
    if (foreign.is_null() && call.name == "demo-bootstrap")
      foreign = add_foreign(kServices, call.name);
    return std::optional<ApiError>();
  };
  start();
  apply_cluster();
  ASSERT_TRUE(until([&] { return is(kClusters, "demo", "Stalled"); })) << why();
  EXPECT_EQ(*server.find(kServices, "n", "demo-bootstrap"), foreign);
}

// Goal: a rejected spec deletes no Pod, and a lost Pod returns. Method: the error of an apply with
// duplicate ports, which comes with status 500.
TEST_F(ApiChecksTest, RejectedSpecStopsNothing) {
  install();
  server.reject_pod = [](const Json& pod) -> std::optional<ApiError> {
    if (!pod.dump().contains("moldau:2")) return std::nullopt;
    return ApiError{500, "", "failed to create typed patch object: duplicate entries"};
  };
  const std::string first = uid_of("demo-broker-1");
  apply_cluster("demo", {{"image", "moldau:2"}});
  ASSERT_TRUE(until([&] { return is(kClusters, "demo", "Stalled"); })) << why();
  EXPECT_THAT(message(), HasSubstr("duplicate entries"));
  server.remove(kPods, "n", "demo-broker-2");
  EXPECT_TRUE(until([&] { return !uid_of("demo-broker-2").empty(); })) << why();
  EXPECT_EQ(uid_of("demo-broker-1"), first);
}

// Goal: while an admission webhook is down, no Pod is deleted that could not be created again.
TEST_F(ApiChecksTest, DeletesNoPodWithoutADryRun) {
  install();
  server.reject_pod = [](const Json&) {
    return ApiError{500, "InternalError", "failed calling webhook"};
  };
  const std::string first = uid_of("demo-broker-1");
  apply_cluster("demo", {{"image", "moldau:2"}});
  ASSERT_TRUE(until([&] { return message().contains("failed calling webhook"); })) << why();
  EXPECT_EQ(uid_of("demo-broker-1"), first);
  server.reject_pod = nullptr;
  EXPECT_TRUE(until([&] { return ready(); })) << why();
  EXPECT_NE(uid_of("demo-broker-1"), first);
}

}  // namespace
}  // namespace kube
