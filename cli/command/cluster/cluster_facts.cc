#include "cli/command/cluster/cluster_facts.h"

#include <fmt/format.h>

#include "cli/client/admin.h"
#include "cli/text/shared.h"
#include "proto/methods.h"

namespace cli {

std::map<std::int32_t, BrokerFacts> registered_brokers(Cluster& cluster) {
  const auto metadata = cluster.metadata(std::vector<std::string>());
  return cluster.run(admin::describe_cluster(cluster.client(), metadata)).brokers;
}

void add_draining(Admin& admin, ClusterFacts& facts) {
  constexpr std::chrono::milliseconds kTimeout{3000};
  auto health = admin.try_call<proto::ClusterHealthReply>(
      proto::methods::kClusterHealth, proto::ClusterHealthRequest(), "cluster", kTimeout);
  if (health) admin::add_draining(admin::health_of(*health), facts);
}

ClusterFacts gather_facts(Cluster& cluster) {
  const auto metadata = cluster.metadata(std::nullopt);
  ClusterFacts facts = cluster.run(admin::describe_cluster(cluster.client(), metadata));
  cluster.run(admin::add_disks(cluster.client(), facts));
  return facts;
}

Table broker_table(const ClusterFacts& facts) {
  Table table({{"BROKER", true},
               {"ADDRESS"},
               {"RACK"},
               {"STATE"},
               {"LEADERS", true},
               {"REPLICAS", true},
               {"SIZE", true}});
  for (const auto& [id, broker] : facts.brokers) {
    table.add({std::to_string(id), fmt::format("{}:{}", broker.host, broker.port),
               broker.rack.value_or("-"), broker.state(), human_count(broker.leaders),
               human_count(broker.replicas), broker.bytes ? human_bytes(*broker.bytes) : "-"});
  }
  return table;
}

}  // namespace cli
