// Broken states: each is named in a condition, and a change of the resource repairs it.
#include <gmock/gmock.h>

#include "operator/plan/test_run.h"

namespace kube {
namespace {

using test::installed;
using test::run;
using test::World;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

std::string degraded(const World& world) {
  return text_at(condition_of(world.cluster, "Degraded"), {"message"});
}

std::string volume_uid(World& world, const std::string& pod) {
  return text_at(*world.at("PersistentVolumeClaim/data-" + pod), {"metadata", "uid"});
}

// Goal: a Cluster whose PVCs were never bound starts once the class is corrected or removed, also
// if the Pods change too and the operator is killed at any point. Bound PVCs stay.
TEST(Repairs, WrongStorageClassIsCorrected) {
  for (int actions = 0; actions < 8; ++actions) {
    const Json wrong = {{"replicas", actions % 2 == 0 ? 3 : 1},
                        {"storage", {{"class", "missing"}}}};
    World world(Json{{"controllers", wrong}, {"brokers", actions < 4 ? wrong : Json::object()}});
    for (int i = 0; i < 2; ++i, world.now += 60'000) run(world);
    ASSERT_EQ(world.condition("Degraded"), "True PodStuck");
    const std::string before = volume_uid(world, "demo-broker-1");
    world.cluster["spec"]["controllers"]["storage"]["class"] = "ssd";
    world.cluster["spec"]["brokers"].erase("storage");
    world.cluster["spec"]["image"] = "next";
    run(world, {actions}, [&] { EXPECT_THAT(degraded(world), Not(HasSubstr("are missing"))); });
    EXPECT_EQ(volume_uid(world, "demo-broker-1") == before, actions >= 4);
    EXPECT_EQ(world.condition("Stable"), "True AsWanted") << actions;
  }
}

// Goal: a class that an admission policy has replaced causes no endless replacements.
TEST(Repairs, RewrittenStorageClassStays) {
  World world(Json{{"brokers", {{"storage", {{"class", "ssd"}}}}}});
  for (const Action& each : world.plan().actions) world.act(each);
  (*world.at("PersistentVolumeClaim/data-demo-broker-1"))["spec"]["storageClassName"] = "missing";
  const std::string before = volume_uid(world, "demo-broker-1");
  run(world);
  EXPECT_EQ(volume_uid(world, "demo-broker-1"), before);
}

// Goal: a lost local volume is named, and replaced only on request, after a wait, and when the
// other replicas are complete.
TEST(Repairs, LostVolumeIsReplacedOnRequest) {
  World world = installed();
  world.lost_volumes = {{"data-demo-broker-2", "n2"}};
  world.replicas.needed_by = {{2, "orders-0"}};
  (*world.pod("demo-broker-2"))["metadata"]["creationTimestamp"] = timestamp(world.now);
  const std::string before = volume_uid(world, "demo-broker-2");
  run(world);
  EXPECT_EQ(world.condition("Degraded"), "True VolumeLost");
  world.cluster["spec"]["brokers"]["storage"]["replaceLost"] = true;
  world.now += 120'000;
  run(world);
  EXPECT_THAT(degraded(world), HasSubstr("orders-0 lacks complete other replicas"));
  world.lost_volumes.clear();
  run(world);
  world.lost_volumes = {{"data-demo-broker-2", "n2"}};
  world.replicas.needed_by.clear();
  run(world);
  EXPECT_EQ(volume_uid(world, "demo-broker-2"), before);
  world.now += 120'000;
  run(world);
  EXPECT_NE(volume_uid(world, "demo-broker-2"), before);
  EXPECT_EQ(world.condition("Stable"), "True AsWanted");
}

// Goal: all brokers move to another pool once that runs, but a Cluster without any is invalid.
TEST(Repairs, DefaultPoolCanBeEmptied) {
  World world = installed();
  world.replicas.replication_factor_max = 3;
  world.cluster["spec"] = {{"brokers", {{"replicas", 0}}}};
  run(world);
  EXPECT_EQ(world.condition("Degraded"), "True InvalidSpec");
  world.cluster["spec"]["brokerPools"] = {{{"name", "fast"}, {"storage", {{"class", "missing"}}}}};
  run(world);
  EXPECT_FALSE(world.brokers[3].draining);
  world.cluster["spec"]["brokerPools"] = {{{"name", "fast"}}};
  run(world);
  EXPECT_THAT(world.pods(),
              ElementsAre("demo-controller-1", "demo-controller-2", "demo-controller-3",
                          "demo-fast-4", "demo-fast-5", "demo-fast-6"));
  EXPECT_EQ(world.condition("Stable"), "True AsWanted");
}

// Goal: a scale-down that cannot finish drains nobody, is cancelled if it has begun, and goes on
// once it can.
TEST(Repairs, ImpossibleScaleDownIsDeclined) {
  World world = installed();
  world.stuck_drains = true;
  world.cluster["spec"]["brokers"]["replicas"] = 2;
  run(world);
  ASSERT_TRUE(world.brokers[3].draining);
  world.replicas = {.replication_factor_max = 3, .widest_topic = "orders"};
  run(world);
  EXPECT_FALSE(world.brokers[3].draining);
  EXPECT_EQ(world.condition("Stalled"), "True ScaleDownBlocked");
  EXPECT_THAT(degraded(world), HasSubstr("orders has 3 replicas"));
  EXPECT_EQ(plan_cluster(world.observe(), world.settings, world.now).look_again,
            std::chrono::seconds(5));
  world.replicas.replication_factor_max = 2;
  world.stuck_drains = false;
  run(world);
  EXPECT_THAT(world.restarted, ElementsAre("demo-broker-3"));
}

// Goal: brokers whose pool was removed keep their own settings while they cannot be drained.
TEST(Repairs, RemovedPoolKeepsItsSettings) {
  World world =
      installed(Json::parse(R"({"brokers": {"replicas": 2}, "brokerPools": [{"name": "old",
      "replicas": 1, "storage": {"size": "1Gi"}, "template": {"nodeSelector": {"disk": "hdd"}}}]})"));
  world.replicas.replication_factor_max = 3;
  world.cluster["spec"].erase("brokerPools");
  run(world);
  world.objects.erase("Pod/demo-old-3");
  run(world);
  EXPECT_THAT(world.restarted, IsEmpty());
  EXPECT_THAT(world.pod("demo-old-3")->dump(), HasSubstr("hdd"));
  EXPECT_THAT(world.at("PersistentVolumeClaim/data-demo-old-3")->dump(), Not(HasSubstr("10Gi")));
}

// Goal: the throttle needs no restart, and the status has figures that change every 5 s at most.
TEST(Repairs, DrainIsThrottledAndReported) {
  World world = installed({{"brokers", {{"replicas", 4}}}});
  world.stuck_drains = true;
  world.findings = {{FindingSeen::Kind::kReassigning, 1, -1, "It moves.", false}};
  world.copying = {.bytes_left = 600 << 20, .bytes_per_second = 1 << 20};
  world.cluster["spec"] = {{"rebalance", {{"throttleBytesPerSecond", 1 << 20}}}};
  run(world);
  EXPECT_EQ(world.configs["moldau.reassignment.throttled.rate"], "1048576");
  EXPECT_EQ(world.cluster["status"]["rebalance"]["secondsLeft"], 600);
  EXPECT_THAT(text_at(world.cluster, {"status", "message"}),
              HasSubstr("600 MiB left to copy, which takes about 10 min."));
  world.now += 5000;
  for (const Action& each : world.plan().actions) world.act(each);
  world.copying->bytes_left = 1;
  EXPECT_THAT(world.plan().actions, IsEmpty());
  world.findings.clear();
  world.stuck_drains = false;
  run(world);
  EXPECT_FALSE(world.cluster["status"].contains("rebalance"));
  EXPECT_THAT(world.restarted, ElementsAre("demo-broker-4"));
}

// Goal: a listener whose Secret is missing lets no broker be restarted or evicted until it exists.
TEST(Repairs, MissingSecretOfAListenerIsNamed) {
  World world = installed({{"security", Json::object()}});
  world.cluster["spec"]["listeners"] =
      Json::parse(R"([{"name": "client", "port": 9092, "certificate": {"secretName": "own"}}])");
  run(world);
  EXPECT_THAT(degraded(world), HasSubstr("the Secret own"));
  EXPECT_THAT(world.restarted, IsEmpty());
  EXPECT_EQ((*world.at("PodDisruptionBudget/demo-brokers"))["spec"]["minAvailable"], 3);
  world.secrets["own"].refusal = "Moldau does not manage this Secret.";
  run(world);
  EXPECT_EQ(world.restarted.size(), 3U);
  world.cluster["spec"]["disruptionBudgets"] = false;
  run(world);
  world.secrets.erase("own");
  (*world.pod("demo-broker-1"))["metadata"]["annotations"]["moldau.dev/restart"] = "true";
  run(world);
  EXPECT_THAT(degraded(world), HasSubstr("Create it with tls.crt and tls.key."));
  EXPECT_EQ(world.restarted.size(), 3U);
}

// Goal: a listener that refuses all tokens is named until its brokers have the keys.
TEST(Repairs, MissingTokenKeysAreNamed) {
  World world = installed(Json::parse(R"({"security": {}, "listeners": [
      {"name": "client", "port": 9092},
      {"name": "pods", "port": 9093, "authentication": "serviceAccount"}]})"));
  auto& report = world.reports[text_at(*world.pod("demo-broker-2"), {"metadata", "uid"})];
  report.listeners_without_keys = {"pods"};
  run(world);
  EXPECT_THAT(degraded(world), HasSubstr("listener pods refuses all tokens on demo-broker-2"));
  report.listeners_without_keys.clear();
  run(world);
  EXPECT_THAT(degraded(world), testing::Not(HasSubstr("tokens")));
}

// Goal: a Node without the rack's label is named.
TEST(Repairs, MissingRackIsNamed) {
  World world = installed();
  (*world.pod("demo-broker-2"))["spec"]["nodeName"] = "n2";
  world.nodes_without_rack = {{"n2", "the Kubernetes Node n2 has no label zoen."}};
  world.cluster["spec"] = {{"rack", {{"topologyKey", "zoen"}}},
                           {"updatePolicy", {{"paused", true}}}};
  run(world);
  EXPECT_EQ(world.condition("Degraded"), "True RackUnknown");
  EXPECT_THAT(degraded(world), HasSubstr("Node n2 has no label zoen"));
}

// Goal: the status has a node's own reason for its exit, without the log before it.
TEST(Repairs, ReasonOfAnExitIsShown) {
  World world = installed();
  (*world.pod("demo-broker-2"))["status"] = Json::parse(R"({"containerStatuses": [{
      "state": {"waiting": {"reason": "CrashLoopBackOff"}}, "lastState": {"terminated":
      {"exitCode": 3, "message": "{\"a\": 1}\nmoldau-broker: The old cluster still runs.\n"}}}]})");
  for (const Action& each : world.plan().actions) world.act(each);
  EXPECT_THAT(degraded(world),
              HasSubstr("last exit code 3: moldau-broker: The old cluster still runs."));
}

// Goal: listed nodes stay stopped and nothing else restarts meanwhile. A typo is reported.
TEST(Repairs, NodesAreStoppedOnRequest) {
  World world = installed();
  Json& words = world.cluster["metadata"]["annotations"][annotation::kStopNodes];
  words = "demo-broker-2, controllers";
  world.cluster["spec"]["image"] = "next";
  run(world);
  EXPECT_THAT(world.pods(), ElementsAre("demo-broker-1", "demo-broker-3"));
  EXPECT_EQ(world.restarted.size(), 4U);
  EXPECT_EQ(world.condition("Degraded"), "True NodesStopped");
  std::erase_if(world.objects, [](const auto& each) { return each.first.contains("data-demo-c"); });
  run(world);
  EXPECT_TRUE(world.at("PersistentVolumeClaim/data-demo-controller-3"));
  words = "demo-broker-9";
  run(world);
  EXPECT_EQ(world.pods().size(), 6U);
  EXPECT_EQ(world.condition("Degraded"), "True InvalidSpec");
}

// Goal: ephemeral nodes have no PVC, can be rolled and scaled, and are never restarted with the
// only copy of something.
TEST(Repairs, EphemeralNodesKeepWhatOnlyTheyHave) {
  const Json pool = {{"storage", {{"ephemeral", true}}}};
  World world = installed({{"controllers", pool}, {"brokers", pool}});
  world.replicas.needed_by = {{1, "alone-0"}};
  world.cluster["spec"]["image"] = "next";
  run(world);
  EXPECT_EQ(world.condition("UpgradeBlocked"), "True MayNotRestart");
  EXPECT_EQ((*world.at("PodDisruptionBudget/demo-brokers"))["spec"]["minAvailable"], 3);
  world.replicas.needed_by.clear();
  run(world, {}, test::one_at_a_time(world));
  EXPECT_EQ(world.restarted.size(), 6U);
  world.cluster["spec"]["brokers"]["replicas"] = 2;
  world.cluster["spec"]["controllers"]["replicas"] = 1;
  run(world);
  EXPECT_FALSE(world.at("ConfigMap/data-demo-broker-3"));
  for (const auto& [key, object] : world.objects)
    EXPECT_THAT(object.dump(), Not(HasSubstr("ersistentVolumeClaim")));
  world.cluster["spec"]["image"] = "last";
  run(world);
  EXPECT_THAT(text_at(world.cluster, {"status", "message"}),
              HasSubstr("only copy of the metadata"));
}

// Goal: a crash keeps the emptyDir, so neither the operator nor a drain takes the Pod for that.
TEST(Repairs, CrashingEphemeralBrokerKeepsItsOnlyCopy) {
  World world = installed({{"brokers", {{"storage", {{"ephemeral", true}}}}}});
  EXPECT_THAT(world.at("PodDisruptionBudget/demo-brokers")->dump(), HasSubstr("IfHealthyBudget"));
  world.replicas.needed_by = {{1, "alone-0"}};
  world.cluster["spec"]["image"] = "next";
  (*world.pod("demo-broker-1"))["status"] = Json::parse(R"({"containerStatuses": [{"lastState":
      {"terminated": {}}, "state": {"waiting": {"reason": "CrashLoopBackOff"}}}]})");
  for (const Action& each : world.plan().actions) world.act(each);
  EXPECT_THAT(world.restarted, IsEmpty());
  EXPECT_THAT(world.at("PodDisruptionBudget/demo-brokers")->dump(), HasSubstr("IfHealthyBudget"));
  world.replicas.needed_by.clear();
  for (const Action& each : world.plan().actions) world.act(each);
  EXPECT_THAT(world.restarted, ElementsAre("demo-broker-1"));
}

// Goal: the advice of ControllersLost works with ephemeral brokers, which have no PVCs to delete.
TEST(Repairs, EphemeralBrokersStartEmptyAfterTheirPodsAreDeleted) {
  World world = installed({{"brokers", {{"storage", {{"ephemeral", true}}}}}});
  std::erase_if(world.objects, [](const auto& each) { return each.first.contains("controller-"); });
  world.voters.clear();
  for (const char* pod : {"Pod/demo-broker-1", "Pod/demo-broker-2", "Pod/demo-broker-3"}) {
    run(world);
    EXPECT_EQ(world.condition("Degraded"), "True ControllersLost");
    world.objects.erase(pod);
  }
  run(world);
  EXPECT_EQ(world.condition("Stable"), "True AsWanted");
}

// Goal: no broker has a PVC whose metadata is only on ephemeral storage.
TEST(Repairs, BrokersGetPvcsAfterAController) {
  World world = installed(Json::parse(R"({"brokers": {"storage": {"ephemeral": true}},
      "controllers": {"replicas": 1, "storage": {"ephemeral": true}}})"));
  world.cluster["spec"] = {{"controllers", {{"replicas", 1}}}};
  run(world);
  EXPECT_EQ(world.condition("UpgradeBlocked"), "True MayNotRestart");
  world.objects.erase("Pod/demo-broker-1");
  run(world);
  EXPECT_TRUE(has_empty_dir(*world.pod("demo-broker-1")));
  world.cluster["spec"] = Json::object();
  run(world);
  EXPECT_EQ(world.condition("Stable"), "True AsWanted");
  for (const std::string& name : world.pods())
    EXPECT_FALSE(has_empty_dir(*world.pod(name))) << name;
}

// Goal: switching to ephemeral storage discards nothing.
TEST(Repairs, ExistingNodesKeepTheirPvcs) {
  World world = installed();
  world.cluster["spec"] = {{"brokers", {{"storage", {{"ephemeral", true}}}}}, {"image", "next"}};
  run(world);
  EXPECT_THAT(world.pod("demo-broker-1")->dump(), HasSubstr("data-demo-broker-1"));
  EXPECT_THAT(text_at(world.cluster, {"status", "message"}), HasSubstr("only to new nodes"));
}

// Goal: ephemeral storage replaces PVCs that cannot be bound, and gives way to PVCs again.
TEST(Repairs, StorageChangesWhereNothingIsLost) {
  const auto with = [](const Json& storage) {
    return Json{{"controllers", {{"storage", storage}}}, {"brokers", {{"storage", storage}}}};
  };
  const auto count_of = [](const World& world, const char* start) {
    return std::ranges::count_if(world.objects,
                                 [&](const auto& each) { return each.first.starts_with(start); });
  };
  World world = installed(with({{"class", "missing"}}));
  world.cluster["spec"] = with({{"ephemeral", true}});
  run(world);
  EXPECT_EQ(world.condition("Stable"), "True AsWanted");
  EXPECT_EQ(count_of(world, "PersistentVolumeClaim/"), 0);
  world.cluster["spec"] = Json::object();
  run(world, {}, test::one_at_a_time(world));
  EXPECT_EQ(world.condition("Stable"), "True AsWanted");
  EXPECT_EQ(count_of(world, "PersistentVolumeClaim/"), 6);
  EXPECT_EQ(count_of(world, "ConfigMap/data-"), 0);
  for (const std::string& name : world.pods())
    EXPECT_FALSE(has_empty_dir(*world.pod(name))) << name;
}

// Goal: the operator's pull Secrets reach new Pods, and restart none.
TEST(Repairs, NewPodsGetTheOperatorsPullSecrets) {
  World world = installed();
  world.settings.pull_secrets = {"registry"};
  world.objects.erase("Pod/demo-broker-2");
  run(world);
  EXPECT_THAT(world.restarted, IsEmpty());
  EXPECT_EQ((*world.pod("demo-broker-2"))["spec"]["imagePullSecrets"][0]["name"], "registry");
}

}  // namespace
}  // namespace kube
