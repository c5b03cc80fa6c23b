// Which Clusters serve consumers in their rack, and how gateways and workers then learn theirs.
#include "operator/plan/render/client_rack.h"

#include <gmock/gmock.h>

#include "operator/plan/connect/test_connect_world.h"
#include "operator/plan/gateway/test_gateway.h"

namespace kube {
namespace {

using testing::HasSubstr;
using testing::Not;

class ClientRacks : public GatewayTest {
 protected:
  ClientRacks() { world.node_racks = {{"machine", "a"}}; }

  // Plays a scheduler, and brokers that register with their rack.
  void settle(const char* patch) {
    watch = [this] {
      for (auto& [key, object] : world.objects) {
        if (key.starts_with("Pod/")) object["spec"]["nodeName"] = "machine";
      }
      for (auto& [id, broker] : world.brokers) broker.rack = "a";
    };
    apply(patch);
  }
  std::string file() {
    return text_at(*world.at("ConfigMap/demo-broker-1-config"), {"data", "broker.yaml"});
  }
  // An earlier release has created the Cluster, which has no racks so far.
  void install_earlier() {
    settle(R"({"gateway": {}})");
    (*world.at("ConfigMap/demo-state"))["data"].erase("rackDefault");
  }

  static constexpr const char* kRacks = R"({"rack": {"topologyKey": "zone"}, "gateway": {}})";
};

// Goal: the default applies from the first start on, and spec.config overrides it.
TEST_F(ClientRacks, ANewClusterServesByRack) {
  settle(kRacks);
  EXPECT_THAT(file(), HasSubstr(kRackAwareSelector));
  EXPECT_THAT(world.restarted, testing::IsEmpty());
  EXPECT_TRUE(mounts_rack(pod()));
  EXPECT_EQ(pod()["spec"]["containers"][0]["env"][0]["value"], "/etc/moldau/rack/rack");
  settle(R"({"config": {"replica.selector.class": ""}})");
  EXPECT_THAT(file(), HasSubstr("replica.selector.class: \"\"\n"));
  EXPECT_FALSE(mounts_rack(pod()));
  settle(R"({"gateway": {"config": {"partitioner.rack.aware": "true"}}})");
  EXPECT_TRUE(mounts_rack(pod()));
}

// Goal: the default survives the loss of the saved state and its copies, without a restart.
TEST_F(ClientRacks, TheDefaultOutlastsTheSavedState) {
  settle(kRacks);
  world.objects.erase("ConfigMap/demo-state");
  test::remove_copies(world);
  settle("{}");
  EXPECT_THAT(file(), HasSubstr(kRackAwareSelector));
  EXPECT_THAT(world.restarted, testing::IsEmpty());
}

// Goal: an upgrade changes no Pod, also from the first release, which saved no state.
TEST_F(ClientRacks, AnEarlierClusterKeepsItsConfig) {
  install_earlier();
  settle(kRacks);
  world.restarted.clear();
  world.objects.erase("ConfigMap/demo-state");
  test::remove_copies(world);
  settle("{}");
  EXPECT_THAT(file(), Not(HasSubstr(kSelectorKey)));
  EXPECT_THAT(world.restarted, testing::IsEmpty());
  EXPECT_THAT(pod().dump(), Not(HasSubstr("rack")));
  world.cluster["spec"]["config"][kSelectorKey] = kRackAwareSelector;
  settle("{}");
  EXPECT_THAT(file(), HasSubstr(kRackAwareSelector));
  EXPECT_TRUE(mounts_rack(pod()));
}

// Goal: workers get the rack for the clients that use it, unless their spec has one.
TEST(WorkerRacks, GoToConsumersAndToProducersThatAsk) {
  test::ConnectWorld world;
  world.change_cluster(R"({"rack": {"topologyKey": "zone"}})");
  world.apply();
  EXPECT_THAT(world.pod().dump(), Not(HasSubstr("rack")));
  world.change_cluster(Json{{"config", {{kSelectorKey, kRackAwareSelector}}}}.dump().c_str());
  world.apply();
  const std::string value = "client.rack=${moldau:/etc/moldau/rack:rack}\n";
  EXPECT_THAT(world.properties(), HasSubstr("\nconsumer." + value));
  EXPECT_THAT(world.properties(), HasSubstr("paths=/etc/moldau/connectors,/etc/moldau/rack\n"));
  EXPECT_THAT(world.properties(), Not(HasSubstr("producer.client.rack")));
  EXPECT_TRUE(mounts_rack(world.pod()));
  world.apply(
      R"({"config": {"consumer.client.rack": "x", "producer.partitioner.rack.aware": "true"}})");
  EXPECT_THAT(world.properties(), HasSubstr("\nconsumer.client.rack=x\n"));
  EXPECT_THAT(world.properties(), HasSubstr("\nproducer." + value));
}

}  // namespace
}  // namespace kube
