#include "operator/plan/cluster/resource_quota.h"

#include <gmock/gmock.h>

namespace kube {
namespace {

// Goal: a full quota admits a replacement that is no larger than the space its Pod leaves.
TEST(Quota, CountsThePodThatLeaves) {
  const Json pod = Json::parse(R"({"spec": {"containers": [
      {"resources": {"requests": {"cpu": "300m"}, "limits": {"memory": "1Gi"}}}]}})");
  const auto refusal = [](const std::string& memory) {
    return "pods \"a\" is forbidden: exceeded quota: q, requested: cpu=300m,limits.memory=" +
           memory +
           ",pods=1, used: cpu=900m,limits.memory=3Gi,pods=3, limited: "
           "cpu=900m,limits.memory=3584Mi,pods=3";
  };
  EXPECT_TRUE(fits_quota_without(pod, refusal("1536Mi")));
  EXPECT_FALSE(fits_quota_without(pod, refusal("1537Mi")));
  EXPECT_FALSE(fits_quota_without(nullptr, refusal("1Mi")));
  EXPECT_FALSE(fits_quota_without(pod, "failed quota: q: must specify limits.cpu"));
}

// Goal: a Pod's share is counted as Kubernetes counts it: sidecars add up, and other init
// containers do not.
TEST(Quota, CountsSidecarsButNotInitContainers) {
  Json pod = Json::parse(R"({"spec": {
      "containers": [{"resources": {"requests": {"cpu": "1"}}}],
      "initContainers": [{"resources": {"requests": {"cpu": "1"}}}]}})");
  const char* refusal =
      "exceeded quota: q, requested: requests.cpu=2, used: requests.cpu=4, limited: requests.cpu=4";
  EXPECT_FALSE(fits_quota_without(pod, refusal));
  pod["spec"]["initContainers"][0]["restartPolicy"] = "Always";
  EXPECT_TRUE(fits_quota_without(pod, refusal));
}

}  // namespace
}  // namespace kube
