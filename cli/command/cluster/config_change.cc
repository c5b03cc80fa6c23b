#include "cli/command/cluster/config_change.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "cli/command/context.h"
#include "cli/text/config_notes.h"
#include "cli/text/quantity.h"
#include "common/config/load/units.h"
#include "common/wire/msg/describe_configs_request.h"
#include "common/wire/msg/incremental_alter_configs_request.h"
#include "common/wire/msg/incremental_alter_configs_response.h"

namespace cli {
namespace {

constexpr std::int8_t kOperationSet = 0;
constexpr std::int8_t kOperationDelete = 1;

// Only a broker itself answers for its configs.
Target target_of(const ConfigResource& resource) {
  if (resource.kind == ConfigResource::Kind::kBroker && !resource.name.empty()) {
    if (auto id = parse_integer(resource.name); id && *id >= 0 && *id <= INT32_MAX) {
      return Target::broker_id(static_cast<std::int32_t>(*id));
    }
    throw usage_failure(fmt::format("'{}' is not a broker ID", resource.name),
                        "`moldau broker list` shows the IDs");
  }
  if (resource.kind == ConfigResource::Kind::kGroup) return Target::coordinator(resource.name);
  return Target::any();
}

}  // namespace

std::string ConfigResource::to_string() const {
  switch (kind) {
    case Kind::kTopic:
      return "topic " + name;
    case Kind::kBroker:
      return name.empty() ? "default of all brokers" : "broker " + name;
    case Kind::kGroup:
      return "group " + name;
  }
  return name;
}

std::vector<std::pair<std::string, std::string>> parse_config_pairs(
    const std::vector<std::string>& texts) {
  std::vector<std::pair<std::string, std::string>> pairs;
  for (const std::string& text : texts) {
    auto pair = parse_pair(text);
    if (!pair) {
      throw usage_failure(fmt::format("'{}' is not of the form NAME=VALUE", text),
                          "an example is retention.ms=7d");
    }
    pairs.emplace_back(pair->first, config::without_unit(pair->first, pair->second));
  }
  return pairs;
}

std::vector<ConfigChange> parse_config_changes(const std::vector<std::string>& texts) {
  std::vector<ConfigChange> changes;
  for (const auto& [name, value] : parse_config_pairs(texts)) changes.push_back({name, value});
  return changes;
}

void note_topic_configs(Context& context, const std::vector<ConfigChange>& changes,
                        std::size_t replicas) {
  for (const ConfigChange& each : changes) {
    if (!each.value) continue;
    if (const auto note = topic_config_note(each.name, *each.value, replicas))
      context.remark("note: " + *note);
  }
}

std::size_t replication_factor_of(Cluster& cluster, const std::string& topic) {
  const auto topics = cluster.metadata(std::vector{topic}).topics;
  return topics.empty() || topics[0].partitions.empty()
             ? 0
             : topics[0].partitions[0].replica_nodes.size();
}

void change_configs(Cluster& cluster, const ConfigResource& resource,
                    const std::vector<ConfigChange>& changes, bool dry_run) {
  wire::IncrementalAlterConfigsRequest request;
  request.validate_only = dry_run;
  auto& entry = request.resources.emplace_back();
  entry.resource_type = static_cast<std::int8_t>(resource.kind);
  entry.resource_name = resource.name;
  for (const ConfigChange& change : changes) {
    entry.configs.push_back({.name = change.name,
                             .config_operation = change.value ? kOperationSet : kOperationDelete,
                             .value = change.value});
  }
  cluster.call<wire::IncrementalAlterConfigsResponse>(
      target_of(resource), request,
      [&](const wire::IncrementalAlterConfigsResponse& answer) -> std::optional<ClientError> {
        for (const auto& result : answer.responses) {
          if (result.error_code == wire::ErrorCode::kNone) continue;
          return refusal(resource.to_string(), result.error_code, result.error_message);
        }
        return std::nullopt;
      });
}

std::vector<wire::DescribeConfigsResponse::DescribeConfigsResourceResult> read_configs(
    Cluster& cluster, const ConfigResource& resource, const std::vector<std::string>& names,
    bool documentation) {
  wire::DescribeConfigsRequest request;
  request.include_synonyms = true;
  request.include_documentation = documentation;
  auto& entry = request.resources.emplace_back();
  entry.resource_type = static_cast<std::int8_t>(resource.kind);
  entry.resource_name = resource.name;
  entry.configuration_keys.reset();
  if (!names.empty()) entry.configuration_keys = names;
  auto response = cluster.call<wire::DescribeConfigsResponse>(
      target_of(resource), request,
      [&](const wire::DescribeConfigsResponse& answer) -> std::optional<ClientError> {
        if (answer.results.empty()) {
          return ClientError{
              resource.to_string() + " is missing from the broker's response", {}, true};
        }
        const auto& result = answer.results.front();
        if (result.error_code == wire::ErrorCode::kNone) return std::nullopt;
        return refusal(resource.to_string(), result.error_code, result.error_message);
      });
  auto configs = std::move(response.results.front().configs);
  std::ranges::sort(configs, {}, [](const auto& config) { return config.name; });
  return configs;
}

std::string config_source_name(std::int8_t source) {
  static constexpr std::array kNames{"UNKNOWN",
                                     "DYNAMIC_TOPIC_CONFIG",
                                     "DYNAMIC_BROKER_CONFIG",
                                     "DYNAMIC_DEFAULT_BROKER_CONFIG",
                                     "STATIC_BROKER_CONFIG",
                                     "DEFAULT_CONFIG",
                                     "DYNAMIC_BROKER_LOGGER_CONFIG",
                                     "DYNAMIC_CLIENT_METRICS_CONFIG",
                                     "DYNAMIC_GROUP_CONFIG"};
  auto index = static_cast<std::size_t>(source);
  return source >= 0 && index < kNames.size() ? kNames.at(index) : kNames[0];
}

std::string config_source_text(std::int8_t source) {
  static constexpr std::array kTexts{"?",       "topic",  "broker",         "all brokers", "file",
                                     "default", "logger", "client metrics", "group"};
  auto index = static_cast<std::size_t>(source);
  return source >= 0 && index < kTexts.size() ? kTexts.at(index) : kTexts[0];
}

std::string config_type_name(std::int8_t type) {
  static constexpr std::array kNames{"UNKNOWN", "BOOLEAN", "STRING", "INT",   "SHORT",
                                     "LONG",    "DOUBLE",  "LIST",   "CLASS", "PASSWORD"};
  auto index = static_cast<std::size_t>(type);
  return type >= 0 && index < kNames.size() ? kNames.at(index) : kNames[0];
}

bool is_own_config(const ConfigResource& resource, std::int8_t source) {
  switch (resource.kind) {
    case ConfigResource::Kind::kTopic:
      return source == 1;
    case ConfigResource::Kind::kBroker:
      return source == (resource.name.empty() ? 3 : 2);
    case ConfigResource::Kind::kGroup:
      return source == 8;
  }
  return false;
}

}  // namespace cli
