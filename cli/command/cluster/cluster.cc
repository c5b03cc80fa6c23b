// moldau cluster info|health|verify|upgrade.
#include <fmt/format.h>

#include "cli/command/cluster/cluster_facts.h"
#include "cli/command/cluster/cluster_health.h"
#include "cli/command/cluster/cluster_upgrade.h"
#include "cli/command/cluster/cluster_verify.h"
#include "cli/command/context.h"
#include "cli/command/leaf.h"
#include "cli/text/shared.h"
#include "common/cli/table.h"

namespace cli {
namespace {

struct InfoOptions {};

Json cluster_json(const ClusterFacts& facts) {
  Json brokers = Json::array();
  for (const auto& [id, broker] : facts.brokers) {
    brokers.push_back({{"id", id},
                       {"host", broker.host},
                       {"port", broker.port},
                       {"rack", broker.rack ? Json(*broker.rack) : Json(nullptr)},
                       {"fenced", broker.fenced},
                       {"leaders", broker.leaders},
                       {"replicas", broker.replicas},
                       {"size_bytes", broker.bytes ? Json(*broker.bytes) : Json(nullptr)}});
  }
  return {{"cluster_id", facts.id},
          {"controller", facts.controller < 0 ? Json(nullptr) : Json(facts.controller)},
          {"topics", facts.topics},
          {"partitions", facts.partitions},
          {"under_replicated_partitions", facts.under_replicated},
          {"offline_partitions", facts.offline},
          {"features", facts.features},
          {"brokers", std::move(brokers)}};
}

std::string cluster_text(const ClusterFacts& facts, bool color) {
  Facts head;
  head.add("Cluster", facts.id);
  head.add("Controller", facts.controller < 0 ? "none" : std::to_string(facts.controller));
  head.add("Topics", fmt::format("{} with {}", human_count(facts.topics),
                                 counted(facts.partitions, "partition")));
  head.add("Under-replicated", human_count(facts.under_replicated));
  head.add("Offline", human_count(facts.offline));
  return head.draw(color) + "\n" + broker_table(facts).draw(color);
}

void show_info(const InfoOptions&, Context& context) {
  ClusterFacts facts = gather_facts(context.cluster());
  if (context.json()) return context.print_json(cluster_json(facts));
  context.print(cluster_text(facts, context.color()));
}

}  // namespace

void add_cluster_commands(CLI::App& root, Context& context) {
  CLI::App* cluster = root.add_subcommand(
      "cluster", "Show the cluster and its health, compare replicas, and finalize upgrades");
  cluster->require_subcommand(1);
  add_leaf(*cluster, context, "info", "Show the cluster ID, the brokers and partition counts",
           std::make_shared<InfoOptions>(), show_info);

  auto health = std::make_shared<HealthOptions>();
  CLI::App* command =
      add_leaf(*cluster, context, "health",
               "Show what is wrong and what to do; exit with status 1 if the cluster is unhealthy",
               health, show_health);
  add_admin_options(*command, context);
  add_watch_option(*command, health->watch);
  add_verify_command(*cluster, context);
  add_upgrade_commands(*cluster, context);
}

}  // namespace cli
