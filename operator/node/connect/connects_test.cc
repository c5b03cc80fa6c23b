// These tests run the whole operator with Connects. They play the Deployment controller themselves.
#include <gmock/gmock.h>

#include <functional>
#include <string>
#include <utility>

#include "operator/node/test_operator.h"
#include "operator/plan/status.h"

namespace kube {
namespace {

class Connects : public testing::Test, protected Scene {
 protected:
  Connects() {
    apply_cluster("demo", Json::parse(R"({"brokers": {"replicas": 2},
                                                     "controllers": {"replicas": 1}})"));
  }
  void TearDown() override { end(*instances.back()); }

  Instance& install() {
    Instance& it = start();
    it.send_http = [&it](const HttpTarget&, const io::HttpRequest&,
                         std::function<void(io::HttpResult)> then) {
      it.executor.post([then = std::move(then)] { then(io::HttpResponse{200, {}, R"(["a"])"}); });
    };
    return it;
  }

  void apply_connect(const std::string& name, const char* fields = "{}") {
    Json object = Json::parse(R"({"spec": {"clusterRef": {"name": "demo"}}})");
    object["metadata"] = {{"name", name}, {"namespace", "n"}};
    object["spec"].update(Json::parse(fields));
    server.create(kConnects, std::move(object));
  }

  bool has_deployment(const std::string& name) const {
    return server.find(kDeployments, "n", name + "-connect") != nullptr;
  }

  void start_worker(const std::string& name) {
    ASSERT_TRUE(until([&] { return has_deployment(name); })) << why(kConnects, name);
    Json pod = object_at(*server.find(kDeployments, "n", name + "-connect"), {"spec", "template"});
    pod["metadata"].update({{"name", name + "-connect-1"}, {"namespace", "n"}});
    server.create(kPods, std::move(pod));
    server.change(kDeployments, "n", name + "-connect", [](Json& object) {
      object["status"] = Json::parse(
          R"({"observedGeneration": 1, "replicas": 1, "updatedReplicas": 1, "readyReplicas": 1})");
    });
    ASSERT_TRUE(until([&] { return status_of_connect(name).contains("connectors"); }, seconds(2)));
    EXPECT_TRUE(is(kConnects, name, "Ready")) << why(kConnects, name);
  }

  Json status_of_connect(const std::string& name) const {
    return object_at(*server.find(kConnects, "n", name), {"status"});
  }
  bool until_reason(const std::string& name, const std::string& reason) {
    return until([&] {
      return text_at(condition_of(*server.find(kConnects, "n", name), "Ready"), {"reason"}) ==
             reason;
    });
  }
};

// Goal: a Connect that has its Cluster's name and comes with it gets fully replicated topics and
// workers. Neither it nor a restarted operator writes anything afterwards, and drift is repaired.
TEST_F(Connects, StartWithTheirClusterAndComeToRest) {
  apply_connect("demo");
  Instance& first = install();
  start_worker("demo");
  EXPECT_THAT(status_of_connect("demo")["unmanagedConnectors"], testing::ElementsAre("a"));
  const auto& offsets = nodes.cluster("n", "demo").topics.at("connect.demo.offsets");
  EXPECT_EQ(offsets.partitions.size(), 25U);
  EXPECT_EQ(offsets.partitions[0].size(), 2U);
  ASSERT_TRUE(until([&] { return ready(); })) << why();
  expect_quiet(seconds(40));
  end(first);
  const std::uint64_t writes = server.writes;
  install();
  expect_quiet(seconds(5));
  EXPECT_EQ(server.writes, writes) << server.log.back();
  server.remove(kPolicies, "n", "demo-connect");
  EXPECT_TRUE(
      until([&] { return server.find(kPolicies, "n", "demo-connect") != nullptr; }, seconds(1)));
}

// Goal: a Connect takes over a group only when the older one is gone.
TEST_F(Connects, DoNotShareAGroup) {
  apply_connect("one", R"({"groupId": "g"})");
  apply_connect("two", R"({"groupId": "g"})");
  install();
  start_worker("one");
  ASSERT_TRUE(until_reason("two", "Conflict")) << why(kConnects, "two");
  EXPECT_FALSE(has_deployment("two"));
  server.remove(kConnects, "n", "one");
  EXPECT_TRUE(until([&] { return has_deployment("two"); }, seconds(1)));
}

// Goal: an object of another system, such as Strimzi, is left alone, and no worker starts.
TEST_F(Connects, LeaveForeignObjectsAlone) {
  const Json foreign = server.create(
      kPolicies, Json::parse(R"({"metadata": {"name": "cdc-connect", "namespace": "n"}})"));
  apply_connect("cdc");
  install();
  ASSERT_TRUE(until([&] { return ready(); }));
  ASSERT_TRUE(until_reason("cdc", "ActionFailed")) << why(kConnects, "cdc");
  world.run_for(seconds(20));
  EXPECT_EQ(*server.find(kPolicies, "n", "cdc-connect"), foreign);
  EXPECT_FALSE(has_deployment("cdc"));
}

// Goal: the CRDs and RBAC rules of an earlier release delay only Connects, until they are updated.
TEST_F(Connects, WaitForTheirPermissions) {
  server.unlistable = {{"connects", 404}, {"connectors", 404}, {"deployments", 403}};
  apply_connect("cdc");
  install();
  ASSERT_TRUE(until([&] { return ready(); })) << why();
  server.unlistable.erase("connects");
  ASSERT_TRUE(until_reason("cdc", "PermissionMissing")) << why(kConnects, "cdc");
  server.unlistable.clear();
  start_worker("cdc");
}

// Goal: the Pods of the gateway and of workers get the rack of their Node, if it has one.
TEST_F(Connects, PodsGetTheRackOfTheirNode) {
  apply_cluster("zones", Json::parse(R"({"rack": {"topologyKey": "zone"}, "gateway": {},
                                         "brokers": {"replicas": 1}, "controllers": {"replicas": 1}})"));
  server.create(kNodes, {{"metadata", {{"name", "node-1"}, {"labels", {{"zone", "a"}}}}}});
  server.create(kNodes, {{"metadata", {{"name", "bare"}}}});
  apply_connect("cdc", R"({"clusterRef": {"name": "zones"}})");
  install();
  for (const std::string name : {"zones-gateway", "cdc-connect"}) {
    ASSERT_TRUE(until([&] { return server.find(kDeployments, "n", name) != nullptr; })) << name;
    for (const char* node : {"bare", "node-1"}) {
      Json pod = object_at(*server.find(kDeployments, "n", name), {"spec", "template"});
      pod["metadata"].update({{"name", name + "-" + node}, {"namespace", "n"}});
      pod["spec"]["nodeName"] = node;
      server.create(kPods, std::move(pod));
    }
    server.change(kDeployments, "n", name, [](Json& object) { object["status"]["replicas"] = 2; });
    const auto rack_on = [&](const char* node) {
      return text_at(*server.find(kPods, "n", name + "-" + node),
                     {"metadata", "annotations", "moldau.dev/rack"});
    };
    EXPECT_TRUE(until([&] { return rack_on("node-1") == "a"; })) << name;
    EXPECT_EQ(rack_on("bare"), "");
  }
}

}  // namespace
}  // namespace kube
