// Specs that lose fields, and Clusters that are deleted and applied again.
#include <gmock/gmock.h>

#include <utility>

#include "operator/plan/test_run.h"

namespace kube {
namespace {

using test::installed;
using test::run;
using test::World;
using testing::HasSubstr;
using testing::IsEmpty;

Json secured() {
  return Json::parse(R"({"brokers": {"replicas": 2}, "controllers": {"replicas": 1},
      "security": {"userNamespaces": [{"name": "pay"}]},
      "updatePolicy": {"followOperator": false},
      "listeners": [{"name": "client", "port": 9092, "authentication": "mtls",
                     "networkPolicyPeers": [{"podSelector": {}}]}]})");
}

// As the first release's CRD leaves it, with the default that today's fills in.
Json pruned() {
  return Json::parse(R"({"brokers": {"replicas": 2}, "controllers": {"replicas": 1},
      "updatePolicy": {"followOperator": true}, "listeners": [{"name": "client", "port": 9092}]})");
}

std::string message_of(const World& world) { return text_at(world.cluster, {"status", "message"}); }

// Goal: a rollback changes nothing, with or without an edit meanwhile, and even if the first
// release's operator deleted the record. Method: a lost Pod must come back exactly as it was.
TEST(LostFields, WeakenNothing) {
  const World before = installed(secured());
  for (const int variant : {0, 1, 2, 3}) {
    SCOPED_TRACE(variant);
    World world = before;
    world.prune_to(pruned());
    if (variant % 2 == 1) world.cluster["spec"]["deletionPolicy"] = "Retain";
    if (variant >= 2) world.objects.erase("ConfigMap/demo-state");
    world.settings.image = "moldau:next";
    world.objects.erase("Pod/demo-broker-2");
    run(world);
    EXPECT_THAT(world.restarted, IsEmpty());
    for (const char* key : {"Pod/demo-broker-2", "NetworkPolicy/demo-moldau"})
      EXPECT_EQ(world.objects[key]["spec"], before.objects.at(key)["spec"]);
    EXPECT_EQ(world.condition("Secured"), "True AsWanted");
    EXPECT_EQ(world.condition("Degraded"), "True FieldsMissing");
    EXPECT_THAT(message_of(world), HasSubstr("spec.listeners[0].authentication"));
    const auto for_users = spec_in_force(world.cluster, world.at("ConfigMap/demo-state")).spec;
    EXPECT_TRUE(for_users.value().security.user_namespaces.contains("pay"));
    world.cluster["spec"] = secured();
    run(world);
    EXPECT_EQ(world.condition("Stable"), "True AsWanted");
    EXPECT_THAT(world.restarted, IsEmpty());
  }
}

// Goal: any field outlasts pruning and later edits, and can be removed once it was set again.
TEST(LostFields, OutlastOtherEdits) {
  const Json whole = Json::parse(R"({"updatePolicy": {"followOperator": false},
      "brokers": {"template": {"container": {"env": [{"name": "TZ", "value": "UTC"}]}}}})");
  World world = installed(whole);
  world.prune_to({{"updatePolicy", {{"followOperator", true}}}});
  world.settings.image = "moldau:next";
  run(world);
  world.cluster["spec"]["brokers"]["replicas"] = 4;
  run(world);
  EXPECT_THAT(world.restarted, IsEmpty());
  EXPECT_THAT(world.pod("demo-broker-4")->dump(), HasSubstr("UTC"));
  world.cluster["spec"] = whole;
  run(world);
  world.cluster["spec"] = Json::object();
  run(world);
  EXPECT_EQ(image_of(*world.pod("demo-broker-1")), "moldau:next");
  EXPECT_EQ(world.condition("Stable"), "True AsWanted");
}

// Goal: security stays without spec.security, also on retained volumes, and ends with false.
TEST(LostFields, OnlyFalseDisablesSecurity) {
  World world = installed(secured());
  test::apply_again(world, pruned());
  run(world);
  EXPECT_EQ(security_phase_of(*world.pod("demo-broker-1")), SecurityPhase::kRequiresTls);
  EXPECT_THAT(message_of(world), HasSubstr("set spec.security.enabled to false"));
  world.cluster["spec"]["security"]["enabled"] = false;
  run(world);
  EXPECT_EQ(security_phase_of(*world.pod("demo-broker-1")), SecurityPhase::kUnsecured);
  world.cluster["spec"].erase("security");
  run(world);
  EXPECT_EQ(world.condition("Stable"), "True AsWanted");
}

// Goal: without a last spec, secured Pods or the CA's Secret keep the operator from doing anything.
TEST(LostFields, WithoutARecordStopTheOperator) {
  World world = installed(secured());
  test::remove_copies(world);
  world.objects.erase("ConfigMap/demo-state");
  world.prune_to(pruned());
  run(world);
  EXPECT_EQ(world.condition("Stalled"), "True InvalidSpec");
  test::apply_again(world, pruned());
  world.secrets["demo-authority"].object["metadata"]["annotations"][annotation::kMadeFor] =
      "Cluster/demo";
  run(world);
  EXPECT_THAT(message_of(world), HasSubstr("spec.security: is missing"));
  EXPECT_THAT(world.done, IsEmpty());
}

// Goal: a pinned image outlives its Cluster.
TEST(LostFields, FollowOperatorOutlivesTheCluster) {
  const Json pinned = {{"updatePolicy", {{"followOperator", false}}}};
  World world = installed(pinned);
  const std::string image = std::exchange(world.settings.image, "moldau:next");
  test::apply_again(world, pinned);
  run(world);
  EXPECT_EQ(image_of(*world.pod("demo-broker-1")), image);
  EXPECT_EQ(world.condition("Stable"), "True AsWanted");
}

// Goal: the last valid spec does not delete volumes that the present one retains.
TEST(LostFields, RetainCountsInAnInvalidSpec) {
  World world = installed({{"deletionPolicy", "Delete"}});
  world.cluster["spec"] = {{"config", {{"no.such.key", 1}}}};
  run(world);
  EXPECT_FALSE(Names(world.cluster).owns(*world.at("PersistentVolumeClaim/data-demo-broker-1")));
}

}  // namespace
}  // namespace kube
