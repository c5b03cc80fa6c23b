#include "cli/command/topics/topic_describe.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "cli/client/offsets.h"
#include "cli/command/cluster/config_change.h"
#include "cli/command/links/link_calls.h"
#include "cli/command/topics/topic_lookup.h"
#include "cli/text/shared.h"
#include "common/admin/partitions.h"
#include "common/admin/tiers.h"
#include "common/cli/table.h"

namespace cli {
namespace {

using MetadataTopic = wire::MetadataResponse::MetadataResponseTopic;
using MetadataPartition = wire::MetadataResponse::MetadataResponsePartition;

// When the bucket is down, every partition has nearly the same error.
constexpr std::size_t kTierErrorsShownMax = 3;

struct PartitionFacts {
  MetadataPartition metadata;
  std::optional<std::int64_t> start;
  std::optional<std::int64_t> end;
  std::optional<std::int64_t> size;  // of the leader's replica
  std::optional<admin::PartitionTiers> tiers;
};

struct TopicFacts {
  MetadataTopic metadata;
  std::vector<wire::DescribeConfigsResponse::DescribeConfigsResourceResult> configs;
  std::vector<PartitionFacts> partitions;
  std::optional<MirrorFacts> mirror;
};

std::vector<PartitionFacts> gather_partitions(Cluster& cluster, const MetadataTopic& topic) {
  TopicInfo info{.name = topic.name.value_or(""), .id = topic.topic_id, .partitions = {}};
  auto partitions = topic.partitions;
  std::ranges::sort(partitions, {}, &MetadataPartition::partition_index);
  std::set<std::int32_t> leaders;
  for (const MetadataPartition& partition : partitions) {
    info.partitions.push_back({partition.leader_id, partition.leader_epoch});
    if (partition.leader_id >= 0) leaders.insert(partition.leader_id);
  }
  std::map<std::int32_t, ReplicaSizes> sizes;
  for (std::int32_t leader : leaders) sizes[leader] = replica_sizes(cluster, leader, &info);
  auto starts = list_offsets_leniently(cluster, info, kEarliest);
  auto ends = list_offsets_leniently(cluster, info, kLatest);
  std::vector<PartitionFacts> facts;
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    PartitionFacts& entry = facts.emplace_back();
    entry.metadata = partitions[i];
    entry.start = starts[i];
    entry.end = ends[i];
    auto of_leader = sizes.find(partitions[i].leader_id);
    if (of_leader == sizes.end()) continue;
    auto size = of_leader->second.find({info.name, partitions[i].partition_index});
    if (size != of_leader->second.end()) entry.size = size->second;
  }
  return facts;
}

void gather_tiers(Cluster& cluster, const std::string& topic,
                  std::vector<PartitionFacts>& partitions) {
  admin::Leaders leaders;
  for (const PartitionFacts& each : partitions)
    leaders[{topic, each.metadata.partition_index}] = each.metadata.leader_id;
  const admin::Tiers tiers = cluster.run(admin::describe_tiers(cluster.client(), leaders));
  for (PartitionFacts& each : partitions) {
    if (const auto* found = tiers.find({topic, each.metadata.partition_index})) each.tiers = *found;
  }
}

TopicFacts gather(const DescribeTopicOptions& options, Cluster& cluster,
                  const MetadataTopic& topic) {
  std::string name = topic.name.value_or("");
  if (topic.error_code != wire::ErrorCode::kNone &&
      topic.error_code != wire::ErrorCode::kLeaderNotAvailable) {
    ClientError trouble = refusal("topic " + name, topic.error_code);
    throw Failure(trouble.what, trouble.hint);
  }
  TopicFacts facts;
  facts.metadata = topic;
  ConfigResource resource{ConfigResource::Kind::kTopic, name};
  facts.configs = read_configs(cluster, resource, {}, false);
  const bool is_tiered = std::ranges::any_of(facts.configs, [](const auto& config) {
    return config.name == "remote.storage.enable" && config.value == "true";
  });
  if (!options.all_configs) {
    std::erase_if(facts.configs, [&](const auto& config) {
      return !is_own_config(resource, config.config_source);
    });
  }
  facts.partitions = gather_partitions(cluster, topic);
  std::erase_if(facts.partitions, [&](const PartitionFacts& partition) {
    if (options.under_replicated && !admin::is_under_replicated(partition.metadata)) return true;
    return options.unavailable && partition.metadata.leader_id >= 0;
  });
  if (is_tiered) gather_tiers(cluster, name, facts.partitions);
  return facts;
}

Json json_of(const std::optional<std::int64_t>& number) {
  return number ? Json(*number) : Json(nullptr);
}

Json tiers_json(const admin::PartitionTiers& tiers) {
  return {{"status", tiers.status()},
          {"local_start_offset", json_of(tiers.local_start_offset)},
          {"copied_offset", json_of(tiers.copied_offset)},
          {"remote_bytes", json_of(tiers.remote_bytes)},
          {"remote_segments", json_of(tiers.remote_segments)},
          {"uncopied_bytes", json_of(tiers.uncopied_bytes)},
          {"lag_ms", json_of(tiers.lag_ms)},
          {"error", tiers.error ? Json(*tiers.error) : Json(nullptr)}};
}

Json topic_json(const TopicFacts& facts) {
  const MetadataTopic& topic = facts.metadata;
  Json configs = Json::object();
  for (const auto& config : facts.configs) {
    configs[config.name] = config.value ? Json(*config.value) : Json(nullptr);
  }
  Json partitions = Json::array();
  for (const PartitionFacts& partition : facts.partitions) {
    const MetadataPartition& metadata = partition.metadata;
    partitions.push_back(
        {{"partition", metadata.partition_index},
         {"leader", metadata.leader_id < 0 ? Json(nullptr) : Json(metadata.leader_id)},
         {"leader_epoch", metadata.leader_epoch},
         {"replicas", metadata.replica_nodes},
         {"isr", metadata.isr_nodes},
         {"offline_replicas", metadata.offline_replicas},
         {"start_offset", json_of(partition.start)},
         {"end_offset", json_of(partition.end)},
         {"size_bytes", json_of(partition.size)}});
    if (partition.tiers) partitions.back()["tiers"] = tiers_json(*partition.tiers);
  }
  Json json = {{"name", topic.name.value_or("")},
               {"topic_id", topic.topic_id.to_string()},
               {"internal", topic.is_internal},
               {"partition_count", topic.partitions.size()},
               {"replication_factor",
                topic.partitions.empty() ? 0 : topic.partitions[0].replica_nodes.size()},
               {"configs", std::move(configs)},
               {"partitions", std::move(partitions)}};
  if (facts.mirror)
    json["mirror"] = {{"link", facts.mirror->link}, {"state", admin::name_of(facts.mirror->state)}};
  return json;
}

std::string text_of(const std::optional<std::int64_t>& number) {
  return number ? std::to_string(*number) : "-";
}

std::string size_text(const std::optional<std::int64_t>& size) {
  return size ? human_bytes(*size) : "-";
}

// It is empty unless the leader of some partition has described its tiers.
std::string tiers_text(const std::vector<PartitionFacts>& partitions, bool color) {
  if (std::ranges::none_of(partitions, [](const auto& each) { return each.tiers.has_value(); }))
    return "";
  Table table({{"PARTITION", true},
               {"TIERING"},
               {"LOCAL-START-OFFSET", true},
               {"COPIED-OFFSET", true},
               {"REMOTE-SEGMENTS", true},
               {"REMOTE-SIZE", true},
               {"NOT-COPIED", true}});
  std::string errors;
  std::size_t error_count = 0;
  for (const PartitionFacts& partition : partitions) {
    const std::int32_t index = partition.metadata.partition_index;
    const auto tiers = partition.tiers.value_or(admin::PartitionTiers());
    table.add({std::to_string(index), std::string(partition.tiers ? tiers.status() : "unknown"),
               text_of(tiers.local_start_offset), text_of(tiers.copied_offset),
               text_of(tiers.remote_segments), size_text(tiers.remote_bytes),
               size_text(tiers.uncopied_bytes)});
    if (tiers.error && ++error_count <= kTierErrorsShownMax)
      errors += fmt::format("Partition {}: {}\n", index, escape_control(*tiers.error));
  }
  if (error_count > kTierErrorsShownMax)
    errors += fmt::format("The JSON output has all {} errors.\n", error_count);
  return "\n" + table.draw(color) + (errors.empty() ? "" : "\n" + errors);
}

std::string topic_text(const TopicFacts& facts, bool color) {
  const MetadataTopic& topic = facts.metadata;
  Facts head;
  head.add("Topic", topic.name.value_or("") + (topic.is_internal ? " (internal)" : ""));
  if (!topic.topic_id.is_zero()) head.add("TopicId", topic.topic_id.to_string());
  head.add("PartitionCount", std::to_string(topic.partitions.size()));
  head.add("ReplicationFactor",
           std::to_string(topic.partitions.empty() ? 0 : topic.partitions[0].replica_nodes.size()));
  if (facts.mirror) {
    head.add("Mirror",
             fmt::format("link {} ({})", facts.mirror->link, admin::name_of(facts.mirror->state)));
  }
  std::string name = "Configs";
  for (const auto& config : facts.configs) {
    head.add(name, fmt::format("{}={}", config.name, config.value.value_or("(hidden)")));
    name.clear();
  }
  Table table({{"PARTITION", true},
               {"LEADER", true},
               {"EPOCH", true},
               {"REPLICAS"},
               {"ISR"},
               {"LOG-START-OFFSET", true},
               {"HIGH-WATERMARK", true},
               {"SIZE", true}});
  for (const PartitionFacts& partition : facts.partitions) {
    const MetadataPartition& metadata = partition.metadata;
    table.add({std::to_string(metadata.partition_index),
               metadata.leader_id < 0 ? "none" : std::to_string(metadata.leader_id),
               std::to_string(metadata.leader_epoch), joined(metadata.replica_nodes),
               joined(metadata.isr_nodes), text_of(partition.start), text_of(partition.end),
               size_text(partition.size)});
  }
  return head.draw(color) + (table.empty() ? "" : "\n" + table.draw(color)) +
         tiers_text(facts.partitions, color);
}

}  // namespace

ReplicaSizes replica_sizes(Cluster& cluster, std::int32_t broker, const TopicInfo* topic) {
  admin::PartitionSelection selection;
  if (topic) selection.emplace()[topic->name] = partitions_in(*topic, {});
  auto answers = cluster.run(admin::describe_log_dirs(cluster.client(), {broker}, selection));
  ReplicaSizes sizes;
  if (Try<admin::Disks>& disks = answers.at(broker)) {
    for (admin::Disk& disk : *disks) sizes.merge(disk.replicas);
  }
  return sizes;
}

void describe_topics(const DescribeTopicOptions& options, Context& context) {
  auto metadata = context.cluster().metadata(options.names);
  const auto mirrors = find_mirrors(context);
  Json json = Json::array();
  std::string text;
  for (const std::string& name : options.names) {
    auto topic = std::ranges::find(
        metadata.topics, name, [](const MetadataTopic& entry) { return entry.name.value_or(""); });
    if (topic == metadata.topics.end()) continue;
    if (topic->error_code != wire::ErrorCode::kNone) require_topic(context, name);
    TopicFacts facts = gather(options, context.cluster(), *topic);
    if (mirrors.contains(name)) facts.mirror = mirrors.at(name);
    if (context.json()) {
      json.push_back(topic_json(facts));
    } else {
      if (!text.empty()) text += '\n';
      text += topic_text(facts, context.color());
    }
  }
  if (context.json()) return context.print_json(json);
  context.print(text);
}

}  // namespace cli
