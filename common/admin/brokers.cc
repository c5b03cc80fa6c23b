#include "common/admin/brokers.h"

#include "common/base/level.h"
#include "common/wire/msg/describe_cluster_request.h"
#include "common/wire/msg/describe_cluster_response.h"

namespace admin {
namespace {

void count_partitions(const wire::MetadataResponse& metadata, ClusterFacts& facts) {
  for (const TopicMetadata& topic : metadata.topics) {
    ++facts.topics;
    for (const PartitionMetadata& partition : topic.partitions) {
      ++facts.partitions;
      if (is_under_replicated(partition)) ++facts.under_replicated;
      if (is_offline(partition)) ++facts.offline;
      const auto leader = facts.brokers.find(partition.leader_id);
      if (leader != facts.brokers.end()) ++leader->second.leaders;
      for (const std::int32_t replica : partition.replica_nodes) {
        const auto holder = facts.brokers.find(replica);
        if (holder != facts.brokers.end()) ++holder->second.replicas;
      }
    }
  }
}

// The metadata omits fenced brokers, but DescribeCluster lists them.
io::Task<void> add_fenced(Client& client, ClusterFacts& facts, base::Instant until) {
  const auto connection = co_await client.connect(Target::any(), until);
  if (!connection) co_return;
  for (const auto& feature : (*connection)->capabilities().finalized_features)
    facts.features[feature.name] = feature.max_version_level;
  const wire::DescribeClusterRequest request{.include_fenced_brokers = true};
  const auto response = decode<wire::DescribeClusterResponse>(
      co_await send(client, message(Target::any(), request), until));
  if (!response || response->error_code != wire::ErrorCode::kNone) co_return;
  for (const auto& broker : response->brokers) {
    facts.brokers[broker.broker_id] = {.id = broker.broker_id,
                                       .host = broker.host,
                                       .port = broker.port,
                                       .rack = broker.rack,
                                       .fenced = broker.is_fenced};
  }
}

}  // namespace

std::string BrokerFacts::state() const {
  if (fenced) return draining ? "fenced, draining" : "fenced";
  return draining ? "draining" : "up";
}

bool ClusterFacts::is_moldau() const { return features.contains(std::string(base::kLevelFeature)); }

io::Task<ClusterFacts> describe_cluster(Client& client, const wire::MetadataResponse& metadata,
                                        base::Duration timeout) {
  ClusterFacts facts{.id = metadata.cluster_id.value_or(""), .controller = metadata.controller_id};
  for (const auto& broker : metadata.brokers) {
    facts.brokers[broker.node_id] = {
        .id = broker.node_id, .host = broker.host, .port = broker.port, .rack = broker.rack};
  }
  co_await add_fenced(client, facts, client.now() + timeout);
  count_partitions(metadata, facts);
  co_return facts;
}

io::Task<void> add_disks(Client& client, ClusterFacts& facts, base::Duration timeout) {
  std::vector<std::int32_t> live;
  for (const auto& [id, broker] : facts.brokers) {
    if (!broker.fenced) live.push_back(id);
  }
  auto answers = co_await describe_log_dirs(client, std::move(live), std::nullopt, timeout);
  for (auto& [id, disks] : answers) {
    BrokerFacts& broker = facts.brokers.at(id);
    if (disks) {
      broker.disks = std::move(*disks);
    } else {
      facts.errors.push_back(std::move(disks.error()));
    }
    if (broker.replicas == 0) broker.bytes = 0;
    for (const Disk& disk : broker.disks) {
      for (const auto& [where, size] : disk.replicas)
        broker.bytes = broker.bytes.value_or(0) + size;
    }
  }
}

void add_draining(const Health& health, ClusterFacts& facts) {
  for (const Finding& finding : health.findings) {
    const auto broker = facts.brokers.find(finding.broker.value_or(-1));
    if (broker == facts.brokers.end()) continue;
    if (finding.kind == "broker-draining") broker->second.draining = true;
    if (finding.kind == "broker-away") broker->second.fenced = true;
  }
}

}  // namespace admin
