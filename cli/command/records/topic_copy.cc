// moldau topic copy.
#include <fmt/format.h>

#include <nlohmann/json.hpp>

#include "cli/client/fetcher.h"
#include "cli/client/offsets.h"
#include "cli/client/producer.h"
#include "cli/command/cluster/config_change.h"
#include "cli/command/leaf.h"
#include "cli/command/progress.h"
#include "cli/command/topics/topic_lookup.h"
#include "common/admin/topics.h"

namespace cli {
namespace {

struct CopyOptions {
  std::string from;
  std::string to;
};

constexpr const char* kTimestampType = "message.timestamp.type";

// Also returns false if the user may not read the topic's configs.
bool stamps_append_time(Cluster& cluster, const std::string& topic) {
  try {
    const auto found =
        read_configs(cluster, {ConfigResource::Kind::kTopic, topic}, {kTimestampType}, false);
    return !found.empty() && found.front().value == "LogAppendTime";
  } catch (const Failure&) {
    return false;
  }
}

// Creates a topic with the partition count, replication factor and config overrides of `from`,
// except that it keeps the timestamps of the records that it receives.
void create_like(Context& context, const TopicInfo& from, const std::string& name) {
  Cluster& cluster = context.cluster();
  admin::NewTopic topic{.name = name};
  topic.num_partitions = static_cast<std::int32_t>(from.partitions.size());
  topic.replication_factor = static_cast<std::int16_t>(
      cluster.metadata(std::vector{from.name}).topics.at(0).partitions.at(0).replica_nodes.size());
  const ConfigResource source{ConfigResource::Kind::kTopic, from.name};
  for (const auto& each : read_configs(cluster, source, {}, false)) {
    if (is_own_config(source, each.config_source) && each.name != kTimestampType &&
        each.name != "message.timestamp.before.max.ms")
      topic.configs.push_back({.name = each.name, .value = each.value});
    if (each.name == "message.timestamp.before.max.ms" && is_own_config(source, each.config_source))
      context.remark(
          fmt::format("note: {} is not copied, because it would reject old records", each.name));
    if (each.name != kTimestampType) continue;
    if (each.value == "LogAppendTime")
      context.remark(fmt::format(
          "note: topic {} gets {}=CreateTime, so that the records keep their timestamps", name,
          kTimestampType));
    if (each.value == "LogAppendTime" || is_own_config(source, each.config_source))
      topic.configs.push_back({.name = each.name, .value = "CreateTime"});
  }
  const auto created =
      cluster.run(admin::create_topics(cluster.client(), {topic}, admin::OnRefusal::kFail));
  if (!created && created.error().code != wire::ErrorCode::kTopicAlreadyExists)
    Cluster::value_of(created);
}

// Returns the sum of the offsets at which the copy stops.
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
  const TopicInfo from = find_topic(context, options.from);
  if (!cluster.try_topic(options.to, false, cluster.deadline())) {
    create_like(context, from, options.to);
  } else if (stamps_append_time(cluster, options.to)) {
    context.remark(
        fmt::format("warning: topic {} has {}=LogAppendTime, so the copies get the current time",
                    options.to, kTimestampType));
  }
  const auto partitions =
      static_cast<std::int32_t>(cluster.topic(options.to, true).partitions.size());
  Producer producer(cluster, options.to, {.codec = record::Codec::kLz4}, [](const Delivery&) {});
  Fetcher fetcher(cluster, {},
                  [&](const std::string& text) { context.remark("warning: " + text); });
  const std::int64_t end = assign_all(cluster, from, fetcher);
  const auto send = [&](const Message& message) {
    Outgoing record{.timestamp = message.timestamp};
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
  copy->add_option("TOPIC", options->from, "The topic to copy, up to its current end")->required();
  copy->add_option("TO", options->to,
                   "The destination; if it does not exist, it is created like the source")
      ->required();
  copy->footer(
      "Records keep their keys, headers and timestamps, unless the destination uses "
      "LogAppendTime.\nThey keep their partition if both topics have the same partition count.");
}

}  // namespace cli
