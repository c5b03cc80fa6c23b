// moldau topic copy.
#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "cli/client/fetcher.h"
#include "cli/client/offsets.h"
#include "cli/client/producer.h"
#include "cli/command/config_change.h"
#include "cli/command/leaf.h"
#include "cli/command/progress.h"
#include "common/wire/msg/create_topics_request.h"
#include "common/wire/msg/create_topics_response.h"

namespace cli {
namespace {

struct CopyOptions {
  std::string from;
  std::string to;
};

// With the partitions, replicas and own configs of the other, unless it is there.
void create_like(Cluster& cluster, const TopicInfo& from, const std::string& name) {
  if (cluster.try_topic(name, false, cluster.deadline())) return;
  wire::CreateTopicsRequest request;
  request.timeout_ms = cluster.timeout_ms();
  auto& topic = request.topics.emplace_back();
  topic.name = name;
  topic.num_partitions = static_cast<std::int32_t>(from.partitions.size());
  topic.replication_factor = static_cast<std::int16_t>(
      cluster.metadata(std::vector{from.name}).topics.at(0).partitions.at(0).replica_nodes.size());
  const ConfigResource source{ConfigResource::Kind::kTopic, from.name};
  for (const auto& each : read_configs(cluster, source, {}, false)) {
    if (is_own_config(source, each.config_source))
      topic.configs.push_back({.name = each.name, .value = each.value});
  }
  cluster.call<wire::CreateTopicsResponse>(
      Target::controller(), request,
      [&](const wire::CreateTopicsResponse& answer) -> std::optional<Trouble> {
        for (const auto& each : answer.topics) {
          if (each.error_code != wire::ErrorCode::kNone &&
              each.error_code != wire::ErrorCode::kTopicAlreadyExists)
            return refusal("topic " + name, each.error_code, each.error_message);
        }
        return std::nullopt;
      });
}

// Returns the sum of the ends.
std::int64_t assign_all(Cluster& cluster, const TopicInfo& topic, Fetcher& fetcher) {
  const auto offsets = [&](std::int64_t when) {
    std::vector<OffsetQuery> queries(topic.partitions.size());
    for (std::int32_t i = 0; OffsetQuery & each : queries) each = {i++, when};
    return list_offsets(cluster, topic, queries, true);
  };
  const auto starts = offsets(kEarliest);
  const auto ends = offsets(kLatest);
  std::int64_t sum = 0;
  for (std::size_t i = 0; i < ends.size(); ++i) {
    fetcher.assign(topic, static_cast<std::int32_t>(i),
                   {starts[i].value_or(0), ends[i].value_or(0)});
    sum += ends[i].value_or(0);
  }
  return sum;
}

void copy_topic(const CopyOptions& options, Context& context) {
  if (options.from == options.to)
    throw usage_failure("topic " + options.to + " cannot be copied into itself");
  Cluster& cluster = context.cluster();
  const TopicInfo from = cluster.topic(options.from);
  create_like(cluster, from, options.to);
  const auto partitions =
      static_cast<std::int32_t>(cluster.topic(options.to, true).partitions.size());
  Producer producer(cluster, options.to, {.codec = record::Codec::kLz4}, [](const Delivery&) {});
  Fetcher fetcher(cluster, {},
                  [&](const std::string& text) { context.remark("warning: " + text); });
  const std::int64_t end = assign_all(cluster, from, fetcher);
  const auto send = [&](const Message& message) {
    Outgoing record{std::nullopt, message.timestamp};
    if (partitions == std::ssize(from.partitions) || !message.key)
      record.partition = message.partition % partitions;
    record.key = message.key;
    record.value = message.value;
    for (const auto& [name, value] : message.headers) record.headers.emplace_back(name, value);
    producer.add(std::move(record), 0, 0);
    return true;
  };
  for (Progress progress(context, "copying " + options.from); !fetcher.finished();) {
    std::int64_t left = end;
    for (const auto& [partition, next] : fetcher.positions()) left -= next;
    progress.update(std::max<std::int64_t>(left, 0), "");
    fetcher.poll(std::chrono::milliseconds(1000), send);
  }
  producer.flush();
  if (context.json())
    return context.print_json(
        {{"from", options.from}, {"to", options.to}, {"records", producer.delivered()}});
  context.print(fmt::format("copied {} to {}\n",
                            counted(static_cast<std::int64_t>(producer.delivered()), "record"),
                            options.to));
}

}  // namespace

void add_topic_copy_command(CLI::App& topic, Context& context) {
  auto options = std::make_shared<CopyOptions>();
  CLI::App* copy = add_leaf(topic, context, "copy", "Append the records of a topic to another",
                            options, copy_topic);
  copy->add_option("TOPIC", options->from, "What to copy, up to its present end")->required();
  copy->add_option("TO", options->to, "Made like the first if it is missing")->required();
  copy->footer(
      "Keys, headers and times stay. So does the partition, if both have as many; else the key "
      "decides.");
}

}  // namespace cli
