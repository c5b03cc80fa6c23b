// Objects of others.
#include "operator/plan/ownership.h"

#include <gmock/gmock.h>

#include "operator/plan/test_run.h"

namespace kube {
namespace {

using test::installed;
using test::run;
using test::World;

// Goal: PVCs of every release and restored ones are ours, and a copied label makes nothing ours.
TEST(Ownership, GoesByOwnerOrLabels) {
  const Names names(World().cluster);
  const auto ours = [&](const char* kind, const char* metadata) {
    return is_ours(names, {{"kind", kind}, {"metadata", Json::parse(metadata)}});
  };
  EXPECT_TRUE(ours("PersistentVolumeClaim", R"({"labels": {"moldau.dev/cluster": "demo",
      "app.kubernetes.io/managed-by": "moldau-operator"}})"));
  EXPECT_TRUE(ours("PersistentVolumeClaim",
                   R"({"labels": {"moldau.dev/cluster": "demo", "moldau.dev/node-id": "1"}})"));
  EXPECT_TRUE(ours("Service", R"({"ownerReferences": [{"uid": "u-demo"}]})"));
  EXPECT_FALSE(ours("Service", R"({"labels": {"moldau.dev/cluster": "demo"}})"));
  EXPECT_FALSE(ours("Service", R"({"labels": {"moldau.dev/cluster": "demo-broker",
      "app.kubernetes.io/managed-by": "moldau-operator"}})"));
}

// Goal: a new broker with a foreign name gets no Pod, lost Pods return, and it can be undone.
TEST(Ownership, TakenNamesStopOnlyTheirNode) {
  const World before = installed();
  for (const char* key : {"PersistentVolumeClaim/data-demo-broker-4", "Pod/demo-broker-4",
                          "ConfigMap/demo-broker-4-config"}) {
    World world = before;
    world.foreign = {key};
    world.cluster["spec"]["brokers"]["replicas"] = 4;
    world.objects.erase("Pod/demo-broker-2");
    run(world);
    EXPECT_FALSE(world.pod("demo-broker-4")) << key;
    EXPECT_TRUE(world.is_ready("demo-broker-2")) << key;
    EXPECT_EQ(world.condition("Stalled"), "True NameTaken") << key;
    world.cluster["spec"]["brokers"]["replicas"] = 3;
    run(world);
    EXPECT_EQ(world.condition("Stable"), "True AsWanted") << key;
  }
}

// Goal: a Secret that the admission policy calls foreign is not mounted.
TEST(Ownership, AForeignSecretIsNotMounted) {
  World world = installed({{"security", Json::object()}});
  world.secrets["demo-broker-2-tls"].refusal = "422: Moldau does not manage this Secret.";
  world.objects.erase("Pod/demo-broker-2");
  run(world);
  EXPECT_FALSE(world.pod("demo-broker-2"));
}

// Goal: a broker whose Service name is taken runs under the name of its Pod.
TEST(Ownership, ATakenServiceNameStopsNoNode) {
  World world = installed();
  world.foreign = {"Service/demo-broker-4"};
  world.cluster["spec"]["brokers"]["replicas"] = 4;
  run(world);
  ASSERT_TRUE(world.is_ready("demo-broker-4"));
  EXPECT_THAT(world.pod("demo-broker-4")->dump(),
              testing::HasSubstr("//demo-broker-4.demo-brokers.ns.svc"));
  EXPECT_EQ(world.condition("Degraded"), "True NameTaken");
}

}  // namespace
}  // namespace kube
