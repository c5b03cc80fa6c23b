// Kubernetes deletes the objects of a namespace in any order, while the operator keeps planning.
#include <gtest/gtest.h>

#include "common/base/random.h"
#include "operator/plan/test_run.h"

namespace kube {
namespace {

using test::World;

// Each object stays, is being deleted or is gone. The controllers may still answer.
ClusterHave half_deleted(const ClusterHave& whole, base::Random& random) {
  ClusterHave have = whole;
  std::erase_if(have.objects, [&](const Json&) { return random.below(3) == 0; });
  for (Json& each : have.objects) {
    if (random.below(3) == 0) each["metadata"]["deletionTimestamp"] = "2027-01-15T08:00:00Z";
  }
  if (random.below(2) == 0) have.control.reset();
  return have;
}

// Goal: whatever is left of a cluster, its plan deletes no PVC.
TEST(HalfDeleted, PlansDeleteNoVolume) {
  base::Random random(1);
  for (const char* change : {"{}", R"({"image": "next"})", R"({"brokers": {"replicas": 2}})",
                             R"({"controllers": {"replicas": 1}})"}) {
    World world = test::installed();
    world.cluster["spec"].update(Json::parse(change));
    const ClusterHave whole = world.observe();
    for (int i = 0; i < 25; ++i) {
      const ClusterHave have = half_deleted(whole, random);
      for (const Action& each : plan_cluster(have, world.settings, world.now).actions) {
        const auto* removal = std::get_if<DeleteObject>(&each);
        EXPECT_TRUE(removal == nullptr || removal->object.kind != "PersistentVolumeClaim");
      }
    }
  }
}

}  // namespace
}  // namespace kube
