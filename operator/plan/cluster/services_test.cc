// Each node's own Service: who is addressed by it, and how long it lives. Plans run against the
// world of test_world.h.
#include "operator/plan/cluster/services.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "operator/plan/test_run.h"

namespace kube {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

std::string advertised_by(test::World& world, const std::string& pod) {
  return (*world.pod(pod))["spec"]["containers"][0]["env"][1]["value"].get<std::string>();
}

std::string service_uid(test::World& world, const std::string& pod) {
  const Json* service = world.at("Service/" + pod);
  return service == nullptr ? "" : text_at(*service, {"metadata", "uid"});
}

void reconcile_once(test::World& world) {
  for (const Action& each : world.plan().actions) world.act(each);
}

// The addresses in a plan that is made after Kubernetes refused one Service.
Names names_after_refusal(test::World& world, const std::string& pod) {
  ClusterHave have = world.observe();
  have.failures.push_back({"apply Service " + pod, "exceeded quota"});
  return {have, ClusterSpec{}};
}

TEST(NodeServices, AreTheAddressesOfAllNodes) {
  test::World world = test::installed();
  EXPECT_EQ(advertised_by(world, "demo-broker-2"),
            "INTERNAL://demo-broker-2.ns.svc:9091,CLIENT://demo-broker-2.ns.svc:9092");
  EXPECT_THAT(text_at(*world.at("ConfigMap/demo-broker-2-config"), {"data", "broker.yaml"}),
              HasSubstr("1@demo-controller-1.ns.svc:9094,2@demo-controller-2.ns.svc:9094"));
  for (const std::string& pod : world.pods()) {
    const Json& spec = (*world.at("Service/" + pod))["spec"];
    EXPECT_FALSE(spec.contains("clusterIP")) << pod;
    for (const std::string& other : world.pods()) {
      EXPECT_EQ(is_within(spec["selector"], (*world.pod(other))["metadata"]["labels"]),
                other == pod);
    }
  }
  EXPECT_EQ(text_at(*world.pod("demo-broker-2"), {"spec", "subdomain"}), "demo-brokers");
}

// Released operators delete the objects that the Cluster owns and that they do not know.
TEST(NodeServices, BelongToTheHeadlessService) {
  test::World world = test::installed();
  const Json& owners = (*world.at("Service/demo-controller-1"))["metadata"]["ownerReferences"];
  ASSERT_EQ(owners.size(), 1U);
  EXPECT_EQ(owners[0]["uid"], service_uid(world, "demo-controllers"));
}

TEST(NodeServices, AreReachedByARollOfExistingBrokers) {
  test::World world = test::installed({{"nodeServices", false}});
  EXPECT_EQ(service_uid(world, "demo-broker-1"), "");
  EXPECT_THAT(advertised_by(world, "demo-broker-1"), HasSubstr("demo-broker-1.demo-brokers.ns"));
  world.cluster["spec"] = Json::object();
  test::run(world, {}, test::one_at_a_time(world));
  EXPECT_EQ(world.restarted.size(), 6U);
  EXPECT_THAT(advertised_by(world, "demo-broker-1"), HasSubstr("://demo-broker-1.ns.svc:9092"));
}

TEST(NodeServices, RefuseNewConnectionsWhileTheBrokerTerminates) {
  test::World world = test::installed();
  const std::string uid = service_uid(world, "demo-broker-1");
  const auto selects = [&] {
    return is_within((*world.at("Service/demo-broker-1"))["spec"]["selector"],
                     (*world.pod("demo-broker-1"))["metadata"]["labels"]);
  };
  (*world.pod("demo-broker-1"))["metadata"]["deletionTimestamp"] = timestamp(world.now);
  reconcile_once(world);
  EXPECT_FALSE(selects());
  test::run(world);
  EXPECT_TRUE(selects());
  EXPECT_EQ(service_uid(world, "demo-broker-1"), uid);
}

TEST(NodeServices, KeepAPortUntilItsBrokerHasRestarted) {
  test::World world = test::installed();
  const auto ports = [&] {
    std::vector<int> out;
    for (const Json& each : (*world.at("Service/demo-broker-3"))["spec"]["ports"])
      out.push_back(each["port"].get<int>());
    return out;
  };
  world.cluster["spec"]["listeners"] = Json::array({{{"name", "client"}, {"port", 9093}}});
  reconcile_once(world);
  EXPECT_THAT(ports(), ElementsAre(9091, 9092, 9093));
  test::run(world);
  EXPECT_THAT(ports(), ElementsAre(9091, 9093));
}

TEST(NodeServices, ComeBackWithoutARestart) {
  test::World world = test::installed();
  world.objects.erase("Service/demo-broker-1");
  test::run(world);
  EXPECT_NE(service_uid(world, "demo-broker-1"), "");
  EXPECT_THAT(world.restarted, IsEmpty());
}

TEST(NodeServices, GoOnlyWithTheirNode) {
  test::World world = test::installed();
  world.objects.erase("Pod/demo-broker-1");
  world.objects.erase("PersistentVolumeClaim/data-demo-broker-1");
  const std::string uid = service_uid(world, "demo-broker-1");
  const auto voters = std::exchange(world.voters, {});  // so that it is not replaced at once
  ClusterHave have = world.observe();
  for (const Action& each : plan_cluster(have, world.settings, world.now).actions)
    EXPECT_NE(describe(each), "delete Service demo-broker-1");
  world.voters = voters;
  test::run(world);
  EXPECT_EQ(service_uid(world, "demo-broker-1"), uid);
  world.cluster["spec"] = {{"brokers", {{"replicas", 2}}}, {"controllers", {{"replicas", 1}}}};
  test::run(world);
  EXPECT_THAT(world.done, Contains("delete Service demo-broker-3"));
  EXPECT_EQ(service_uid(world, "demo-controller-2"), "");
  EXPECT_NE(service_uid(world, "demo-broker-2"), "");
}

TEST(NodeServices, AreDoneWithoutWhenKubernetesRefusesThem) {
  test::World world = test::installed();
  EXPECT_TRUE(names_after_refusal(world, "demo-broker-1").has_service("demo-broker-1"));
  world.objects.erase("Service/demo-broker-1");
  const Names names = names_after_refusal(world, "demo-broker-1");
  EXPECT_EQ(names.address(Role::kBroker, "demo-broker-1"), "demo-broker-1.demo-brokers.ns.svc");
  EXPECT_EQ(names.address(Role::kBroker, "demo-broker-2"), "demo-broker-2.ns.svc");
}

// As when the CA cannot be read during an upgrade, so that no certificate is issued.
TEST(NodeServices, AreNotAdvertisedBeforeTheCertificateHasThem) {
  test::World world = test::installed();
  ClusterHave have = world.observe();
  const auto moves = [&] { return Names(have, ClusterSpec{}).has_service("demo-broker-1"); };
  Json& secret = have.secrets["demo-broker-1-tls"].object;
  secret["data"]["tls.crt"] = "b2xk";  // "old"
  EXPECT_FALSE(moves());
  secret["metadata"]["annotations"][kServiceNames] =
      Names(have.resource).service_names_mark("demo-broker-1", "old");
  EXPECT_TRUE(moves());
  secret["data"]["tls.crt"] = "bmV3";  // renewed by an earlier release
  EXPECT_FALSE(moves());
}

TEST(NodeServices, AreNotAdvertisedWithACertificateThatMayLackThem) {
  const auto host = [](Json listener) {
    listener.update({{"name", "client"}, {"port", 9092}});
    const Json cluster = {
        {"metadata", {{"name", "demo"}, {"namespace", "ns"}}},
        {"spec", {{"security", Json::object()}, {"listeners", Json::array({listener})}}}};
    Node broker;
    broker.pod_name = "demo-broker-1";
    return broker_address(Names(cluster), cluster_spec(cluster)->listeners[0], broker, {}).first;
  };
  const Json own = {{"secretName", "own"}};
  EXPECT_EQ(host(Json::object()), "demo-broker-1.ns.svc");
  EXPECT_EQ(host({{"certificate", own}}), "demo-broker-1.demo-brokers.ns.svc");
  EXPECT_EQ(host({{"certificate", own}, {"advertisedName", "Service"}}), "demo-broker-1.ns.svc");
}

}  // namespace
}  // namespace kube
