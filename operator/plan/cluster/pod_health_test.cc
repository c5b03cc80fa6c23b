#include "operator/plan/cluster/pod_health.h"

#include <gmock/gmock.h>

#include "operator/plan/status.h"

namespace kube {
namespace {

// Goal: a Pod that starts slowly is not failing until it crashes or has been unready for two
// minutes.
TEST(PodHealth, AllowsASlowStart) {
  Json pod = Json::parse(R"({"metadata": {"creationTimestamp": "1970-01-01T00:01:00Z"},
      "status": {"phase": "Running"}})");
  const Node node{.pod = &pod};
  EXPECT_TRUE(is_young(pod, 79'999));
  EXPECT_FALSE(is_young(pod, 80'000));
  EXPECT_FALSE(is_failing(node, 179'999));
  EXPECT_TRUE(is_failing(node, 180'000));
  // The time counts from the last change of the Ready condition.
  pod["status"]["conditions"][0] = {
      {"type", "Ready"}, {"status", "False"}, {"lastTransitionTime", timestamp(170'000)}};
  EXPECT_FALSE(is_failing(node, 180'000));
  pod["status"]["containerStatuses"][0]["restartCount"] = 1;
  EXPECT_TRUE(is_failing(node, 180'000));
  pod["status"]["conditions"][0]["status"] = "True";
  EXPECT_FALSE(is_failing(node, 900'000));
  EXPECT_FALSE(is_failing(Node(), 900'000));
}

}  // namespace
}  // namespace kube
