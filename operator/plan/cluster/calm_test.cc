// Healing, evictions, and what platforms need.
#include <gmock/gmock.h>

#include "operator/plan/test_run.h"

namespace kube {
namespace {

using test::installed;
using test::run;
using test::World;
using testing::HasSubstr;

std::int64_t brokers_kept(World& world) {
  return number_at(*world.at("PodDisruptionBudget/demo-brokers"), {"spec", "minAvailable"});
}

// Goal: after an eviction nobody else may go until all is in sync. Method: look at every moment.
TEST(Budgets, CloseBeforeThePodIsMadeAnew) {
  World world = installed();
  EXPECT_EQ(brokers_kept(world), 2);
  world.objects.erase("Pod/demo-broker-2");
  run(world, {}, [&] {
    if (world.pod("demo-broker-2") == nullptr) return;
    world.under_replicated = true;
    EXPECT_EQ(brokers_kept(world), 3);
  });
  world.under_replicated = false;
  run(world);
  EXPECT_EQ(brokers_kept(world), 2);
}

// Goal: a typo stops no healing, and is not green for kstatus or `kubectl wait`.
TEST(WrongSpec, HealsByTheLastGoodOne) {
  World world = installed({{"image", "good"}});
  world.cluster["spec"] = {{"image", "other"}, {"config", {{"no.such.key", 1}}}};
  world.cluster["metadata"]["generation"] = 2;
  world.objects.erase("Pod/demo-broker-2");
  run(world);
  ASSERT_TRUE(world.is_ready("demo-broker-2"));
  EXPECT_EQ(image_of(*world.pod("demo-broker-2")), "good");
  EXPECT_EQ(world.condition("Stalled"), "True InvalidSpec");
  EXPECT_EQ(condition_of(world.cluster, "Ready")["observedGeneration"], 1);
}

// Goal: the status does not blame spec.updatePolicy.paused for a roll that a typo has stopped.
TEST(WrongSpec, PausesARoll) {
  World world = installed();
  world.cluster["spec"] = {{"image", "next"}};
  for (const Action& action : world.plan().actions) world.act(action);
  world.cluster["spec"]["config"] = {{"no.such.key", 1}};
  run(world);
  EXPECT_EQ(
      condition_of(world.cluster, "UpgradeBlocked")["message"],
      "spec.config.no.such.key: unknown config. Restarts are paused until the spec is valid.");
}

// Goal: a roll does not finish the deletion of a claim.
TEST(DeletedClaim, StopsRollsAndEvictions) {
  World world = installed({{"image", "one"}});
  world.cluster["spec"]["image"] = "two";
  (*world.at("PersistentVolumeClaim/data-demo-broker-1"))["metadata"]["deletionTimestamp"] = "now";
  for (const Action& each : world.plan().actions) world.act(each);
  EXPECT_TRUE(world.restarted.empty());
  EXPECT_EQ(brokers_kept(world), 3);
  EXPECT_EQ(world.condition("UpgradeBlocked"), "True VolumeDeleted");
}

// Goal: a load balancer that never comes keeps no broker away.
TEST(NewListener, WithoutAnAddressStopsNoHealing) {
  World world = installed();
  world.cluster["spec"] = Json::parse(
      R"({"listeners": [{"name": "client", "port": 9092}, {"name": "out", "port": 9095, "type": "loadBalancer"}]})");
  world.objects.erase("Pod/demo-broker-2");
  run(world);
  EXPECT_TRUE(world.is_ready("demo-broker-2"));
  EXPECT_EQ(world.condition("Reconciling"), "True WaitingForAddress");
}

// Goal: what leaves the spec leaves the Service, and an address of IPv6 gets its brackets.
TEST(NewListener, HasWhatCloudsNeed) {
  World world = installed(Json::parse(R"({"listeners": [{"name": "client", "port": 9092},
      {"name": "out", "port": 9095, "type": "loadBalancer", "nodePort": 31000,
       "loadBalancerSourceRanges": ["192.0.2.0/24"], "brokerAnnotations": {"dns": "b{nodeId}"}}]})"));
  Json& service = *world.at("Service/demo-broker-2-out");
  EXPECT_EQ(service["metadata"]["annotations"]["dns"], "b2");
  EXPECT_EQ(service["spec"]["ports"][0]["nodePort"], 31002);
  EXPECT_EQ(service["spec"]["loadBalancerSourceRanges"][0], "192.0.2.0/24");
  service["status"]["loadBalancer"]["ingress"][0]["ip"] = "2001:db8::2";
  world.cluster["spec"]["listeners"][1].erase("loadBalancerSourceRanges");
  run(world);
  EXPECT_FALSE(service["spec"].contains("loadBalancerSourceRanges"));
  EXPECT_THAT(world.pod("demo-broker-2")->dump(), HasSubstr("OUT://[2001:db8::2]:9095"));
}

// Goal: a pinned Cluster outlasts the operator's update, and a version replaces a digest too.
TEST(Images, ArePinnedAndFreeOfTheOperatorsDigest) {
  World world = installed({{"updatePolicy", {{"followOperator", false}}}});
  world.settings.image = "host:5000/moldau:2@sha256:abc";
  EXPECT_TRUE(world.plan().actions.empty());
  world.cluster["spec"]["version"] = "3";
  run(world);
  EXPECT_EQ(image_of(*world.pod("demo-broker-1")), "host:5000/moldau:3");
}

// Goal: fields of one's own join ours.
TEST(Template, IsLaidOverThePod) {
  World world = installed(Json::parse(R"({"brokers": {"template": {
      "pod": {"securityContext": {"runAsUser": 7}, "volumes": [{"name": "more", "emptyDir": {}}]},
      "container": {"env": [{"name": "TZ", "value": "UTC"}]}}}})"));
  const Json& spec = (*world.pod("demo-broker-1"))["spec"];
  EXPECT_TRUE(is_within({{"runAsUser", 7}, {"runAsNonRoot", true}}, spec["securityContext"]));
  EXPECT_EQ(spec["volumes"].size(), 5U);
  EXPECT_EQ(spec["containers"][0]["env"].size(), 4U);
}

// Goal: an unsecured cluster never looks secured.
TEST(WrongSpec, IsALoginWithoutSecurity) {
  World world = installed(
      Json::parse(R"({"listeners": [{"name": "a", "port": 9092, "authentication": "tls"}]})"));
  EXPECT_EQ(world.cluster["status"]["message"],
            "spec.listeners[0].authentication: requires spec.security");
}

}  // namespace
}  // namespace kube
