// DescribeConfigs, versions 1-4: every config of topics, brokers, groups and subscriptions with the
// value in force, its source, synonyms, type and documentation.
#include <algorithm>

#include "broker/api/admin/config_entries.h"
#include "broker/api/handlers.h"
#include "broker/limits.h"
#include "common/meta/topic_name.h"
#include "common/wire/msg/describe_configs_request.h"
#include "common/wire/msg/describe_configs_response.h"

namespace broker::api {
namespace {

using wire::ErrorCode;
using Request = wire::DescribeConfigsRequest;
using Result = wire::DescribeConfigsResponse::DescribeConfigsResult;

void refuse(Result& out, ErrorCode code, std::string message) {
  out.error_code = code;
  out.error_message = std::move(message);
}

// Tools read it and ask for just so many.
std::vector<config::Entry> with_usable_default(std::vector<config::Entry> entries,
                                               const meta::Image& image) {
  int live = 0;
  for (const auto& [id, broker] : image.brokers()) live += broker->fenced ? 0 : 1;
  for (config::Entry& each : entries) {
    if (each.name != "default.replication.factor" || !each.is_default()) continue;
    each.value = std::to_string(std::clamp(live, 1, 3));
    for (config::EntrySynonym& synonym : each.synonyms) synonym.value = each.value;
  }
  return entries;
}

std::vector<config::Entry> entries_of(const Node& node, const meta::Image& image,
                                      const Request::DescribeConfigsResource& asked, Result& out) {
  const auto layers = broker_layers(node, image);
  const std::string& name = asked.resource_name;
  switch (asked.resource_type) {
    case kTopicResource: {
      const meta::Topic* topic = image.topic(name);
      if (topic != nullptr && !topic->partitions.empty()) {
        const meta::Partition& first = topic->partitions[0];
        return entries_of_topic(topic->configs, layers, first.replicas.size(), first.adding.size());
      }
      if (const auto why = meta::why_bad_topic_name(name)) {
        refuse(out, ErrorCode::kInvalidTopicException, *why);
      } else {
        refuse(out, ErrorCode::kUnknownTopicOrPartition, "The topic " + name + " does not exist.");
      }
      return {};
    }
    case kBrokerResource:
      if (name.empty()) return config::describe_cluster_default(image.cluster_configs());
      if (name == std::to_string(node.broker_id.value()))
        return with_usable_default(config::describe_broker(layers), image);
      refuse(out, ErrorCode::kInvalidRequest,
             "This is broker " + std::to_string(node.broker_id.value()) + ", not broker " + name +
                 ".");
      return {};
    case kGroupResource:
      if (!name.empty()) return config::describe_group(image.group_configs(name), layers);
      refuse(out, ErrorCode::kInvalidRequest, "The group name must not be empty.");
      return {};
    case kClientMetricsResource:
      if (!name.empty()) return config::describe_client_metrics(image.client_metrics_configs(name));
      refuse(out, ErrorCode::kInvalidRequest, "The subscription name must not be empty.");
      return {};
    default:
      refuse(
          out, ErrorCode::kInvalidRequest,
          "The config resource type " + std::to_string(asked.resource_type) + " is not supported.");
      return {};
  }
}

void add_entry(const config::Entry& entry, const Request& request, Result& out) {
  auto& config = out.configs.emplace_back();
  config.name = std::string(entry.name);
  config.value = entry.value;
  config.read_only = entry.is_read_only;
  config.config_source = static_cast<std::int8_t>(entry.source);
  config.is_sensitive = entry.is_sensitive;
  config.config_type = static_cast<std::int8_t>(entry.type);
  if (request.include_documentation) config.documentation = std::string(entry.documentation);
  if (!request.include_synonyms) return;
  for (const auto& synonym : entry.synonyms) {
    config.synonyms.push_back({.name = synonym.name,
                               .value = synonym.value,
                               .source = static_cast<std::int8_t>(synonym.source)});
  }
}

}  // namespace

void describe_configs(Context& context, const wire::DescribeConfigsRequest& request,
                      Reply<wire::DescribeConfigsResponse> reply) {
  const auto image = context.node.image();
  wire::DescribeConfigsResponse response;
  std::size_t default_groups = 0;
  for (const auto& asked : request.resources) {
    Result& out = response.results.emplace_back();
    out.resource_type = asked.resource_type;
    out.resource_name = asked.resource_name;
    if (asked.resource_type == kGroupResource &&
        image->group_configs(asked.resource_name).empty() &&
        ++default_groups > limits::kDescribedDefaultGroupsMax) {
      refuse(out, ErrorCode::kInvalidRequest,
             "One request may describe at most " +
                 std::to_string(limits::kDescribedDefaultGroupsMax) +
                 " groups that have only default configs.");
      continue;
    }
    // Null and, as old clients send it, empty mean all keys.
    const auto* keys = asked.configuration_keys && !asked.configuration_keys->empty()
                           ? &*asked.configuration_keys
                           : nullptr;
    for (const auto& entry : entries_of(context.node, *image, asked, out)) {
      if (keys != nullptr && std::ranges::find(*keys, entry.name) == keys->end()) continue;
      add_entry(entry, request, out);
    }
  }
  reply(response);
}

}  // namespace broker::api
