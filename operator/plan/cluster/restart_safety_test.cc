// When restarts and evictions may take a node away, and what the status says while they may not.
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
using Kind = FindingSeen::Kind;

Json& budget(World& world) { return *world.at("PodDisruptionBudget/demo-brokers"); }
bool is_open(World& world) { return budget(world)["spec"]["minAvailable"] == 2; }

void reconcile(World& world) {
  for (const Action& each : world.plan().actions) world.act(each);
}

std::string message(const World& world, const char* type) {
  return text_at(condition_of(world.cluster, type), {"message"});
}

void fill_disk_of_broker_2(World& world) {
  world.findings = {{Kind::kUnderReplicated, 6, -1, "6 partitions lag."},
                    {Kind::kOther, 1, 2, "Broker 2 has a full disk."}};
  world.replicas.lagging = {2};
}

// Goal: the plan that closes the budget deletes nothing, and neither does one that sees an
// eviction which was admitted before that.
TEST(RestartSafety, RestartFollowsAClosedBudgetWithoutEvictions) {
  World world = installed();
  world.cluster["spec"]["image"] = "next";
  reconcile(world);
  EXPECT_FALSE(is_open(world));
  budget(world)["status"]["disruptedPods"]["demo-broker-3"] = timestamp(world.now);
  reconcile(world);
  EXPECT_THAT(world.restarted, IsEmpty());
  (*world.pod("demo-broker-3"))["metadata"]["creationTimestamp"] = timestamp(world.now + 1000);
  reconcile(world);
  EXPECT_THAT(world.restarted, ElementsAre("demo-broker-1"));
}

// Goal: the budget is closed in every state in which a replica is missing, and whenever the
// controllers refuse a restart.
TEST(RestartSafety, BudgetIsClosedUnlessEveryBrokerMayGo) {
  World world = installed();
  for (const Kind kind : {Kind::kOffline, Kind::kUnderMinIsr, Kind::kUnderReplicated}) {
    world.findings = {{kind, 1, -1, "It is wrong."}};
    reconcile(world);
    EXPECT_FALSE(is_open(world));
  }
  world.findings = {{Kind::kReassigning, 1, -1, "It moves.", false}};
  reconcile(world);
  EXPECT_TRUE(is_open(world));
  world.refuses_restarts = true;
  reconcile(world);
  EXPECT_FALSE(is_open(world));
}

// Goal: a broker that serves behind an unready Pod is not evicted as an unhealthy one.
TEST(RestartSafety, NeededBrokerIsProtectedWhileItsPodIsNotReady) {
  World world = installed();
  (*world.pod("demo-broker-1"))["status"]["conditions"][0]["status"] = "False";
  reconcile(world);
  EXPECT_EQ(budget(world)["spec"]["unhealthyPodEvictionPolicy"], "AlwaysAllow");
  world.refuses_restarts = true;
  reconcile(world);
  EXPECT_EQ(budget(world)["spec"]["unhealthyPodEvictionPolicy"], "IfHealthyBudget");
}

// Goal: a pause leaves no budget open, unless a person has edited it.
TEST(RestartSafety, BudgetFollowsHealthDuringAPause) {
  World world = installed();
  world.cluster["metadata"]["annotations"][annotation::kPause] = "true";
  world.under_replicated = true;
  reconcile(world);
  EXPECT_FALSE(is_open(world));
  budget(world)["spec"]["minAvailable"] = 2;
  reconcile(world);
  EXPECT_TRUE(is_open(world));
}

// Goal: without budgets, the existing ones are deleted and a change is still rolled out.
TEST(RestartSafety, BudgetsCanBeSwitchedOff) {
  World world = installed();
  world.cluster["spec"] = {{"disruptionBudgets", false}, {"image", "next"}};
  run(world, {}, test::one_at_a_time(world));
  EXPECT_EQ(world.restarted.size(), 6U);
  EXPECT_FALSE(world.at("PodDisruptionBudget/demo-brokers"));
  EXPECT_FALSE(world.at("PodDisruptionBudget/demo-controllers"));
}

// Goal: a policy that refuses a closed budget is reported and stops no restart, but an error that
// may pass does.
TEST(RestartSafety, RefusedBudgetIsReported) {
  World world = installed();
  world.cluster["spec"]["image"] = "next";
  ClusterHave have = world.observe();
  const auto restarts_after = [&](const char* error) {
    have.failures = {{"apply PodDisruptionBudget demo-brokers", error}};
    const Plan plan = plan_cluster(have, world.settings, world.now);
    world.act(plan.actions.front());
    return std::ranges::any_of(plan.actions, [](const Action& each) {
      return std::holds_alternative<DeleteObject>(each);
    });
  };
  EXPECT_FALSE(restarts_after("500 InternalError"));
  EXPECT_TRUE(restarts_after("422 Invalid: denied by a policy"));
  EXPECT_THAT(message(world, "Degraded"), HasSubstr("spec.disruptionBudgets"));
}

// Goal: a change reaches the broker with the full disk first and no other, and the alarm stays.
TEST(RestartSafety, LaggingBrokerRestartsFirst) {
  World world = installed();
  fill_disk_of_broker_2(world);
  world.cluster["spec"]["brokers"]["storage"]["additionalVolumes"] = {{{"name", "two"}}};
  run(world);
  EXPECT_THAT(world.restarted, ElementsAre("demo-broker-2"));
  world.now += 120'000;
  run(world);
  EXPECT_EQ(message(world, "Degraded"), "Broker 2 has a full disk. 6 partitions lag.");
  EXPECT_EQ(world.condition("UpgradeBlocked"), "True WaitingForInSync");
  EXPECT_THAT(world.restarted, ElementsAre("demo-broker-2"));
  world.findings.clear();
  run(world);
  EXPECT_THAT(world.restarted, ElementsAre("demo-broker-2", "demo-broker-1", "demo-broker-3"));
}

// Goal: a broker that only cannot keep up goes first too, once the wait has lasted, and only with
// the controllers' consent.
TEST(RestartSafety, SlowBrokerRestartsAfterAWait) {
  World world = installed();
  world.under_replicated = true;
  world.replicas.lagging = {3};
  world.refuses_restarts = true;
  (*world.pod("demo-broker-3"))["metadata"]["annotations"][annotation::kRestart] = "true";
  run(world);
  EXPECT_EQ(world.condition("UpgradeBlocked"), "False AsWanted");
  world.now += 120'000;
  run(world);
  EXPECT_EQ(world.condition("UpgradeBlocked"), "True MayNotRestart");
  world.refuses_restarts = false;
  run(world);
  EXPECT_THAT(world.restarted, ElementsAre("demo-broker-3"));
}

// Goal: a finding of an unknown kind degrades the Cluster, and a notice is only shown.
TEST(RestartSafety, EveryFindingIsShown) {
  World world = installed();
  world.findings = {{Kind::kOther, 1, -1, "Records were lost.", true, true}};
  reconcile(world);
  EXPECT_EQ(world.condition("Healthy"), "False Unhealthy");
  EXPECT_EQ(world.condition("Stable"), "True AsWanted");
  world.findings.push_back({Kind::kOther, 1, -1, "A coordinator has failed."});
  reconcile(world);
  EXPECT_EQ(message(world, "Healthy"), "Records were lost. A coordinator has failed.");
  EXPECT_EQ(message(world, "Degraded"), "A coordinator has failed.");
}

// Goal: an external listener gives each broker 90 s before anything else is taken away, and the
// controllers learn of that before the first broker restarts, but not without such a restart.
TEST(RestartSafety, ExternalListenerSlowsRestartsAndEvictions) {
  World world = installed();
  world.cluster["spec"]["updatePolicy"]["minReadySeconds"] = 30;
  run(world);
  EXPECT_THAT(world.restarted, IsEmpty());
  world.cluster["spec"] = Json::parse(R"({"listeners": [{"name": "client", "port": 9092},
      {"name": "out", "port": 9095, "type": "nodePort", "nodePort": 31000}]})");
  std::vector<base::WallMs> times;
  run(world, {}, [&] {
    times.resize(world.restarted.size(), world.now);
    if (times.size() > 3 && world.now < times.back() + 90'000) EXPECT_FALSE(is_open(world));
  });
  ASSERT_THAT(world.restarted,
              ElementsAre("demo-controller-2", "demo-controller-3", "demo-controller-1",
                          "demo-broker-1", "demo-broker-2", "demo-broker-3"));
  EXPECT_GE(times[5] - times[4], 90'000);
  EXPECT_THAT(world.pod("demo-controller-1")->dump(),
              HasSubstr(R"(CHECK__INTERVAL__SECONDS","value":"90")"));
  EXPECT_TRUE(is_open(world));
}

// Goal: no replica moves, and so no leadership, until clients can reach a new broker.
TEST(RestartSafety, MovesWaitForANewBroker) {
  for (const char* pools : {R"({"brokers": {"replicas": 4}})",
                            R"({"brokers": {"replicas": 2},
                                "brokerPools": [{"name": "new", "replicas": 1}]})"}) {
    World world = installed({{"updatePolicy", {{"minReadySeconds", 60}}}});
    world.now += 60'000;
    world.first_load = 0;
    const base::WallMs start = world.now;
    world.cluster["spec"].merge_patch(Json::parse(pools));
    run(world, {}, [&] {
      if (world.now >= start + 60'000 || !world.brokers.contains(4)) return;
      EXPECT_EQ(world.brokers.at(4).replicas, 0) << pools;
      EXPECT_FALSE(world.brokers.at(3).draining) << pools;
    });
    EXPECT_GT(world.brokers.at(4).replicas, 0) << pools;
  }
}

}  // namespace
}  // namespace kube
