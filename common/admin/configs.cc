#include "common/admin/configs.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "common/wire/msg/describe_configs_request.h"
#include "common/wire/msg/incremental_alter_configs_request.h"
#include "common/wire/msg/incremental_alter_configs_response.h"

namespace admin {
namespace {

constexpr std::int8_t kOperationSet = 0;
constexpr std::int8_t kOperationDelete = 1;

// Only a broker itself answers for its configs. Any broker refuses a name that is no ID.
Target target_of(const ConfigResource& resource) {
  const std::string& name = resource.name;
  if (resource.kind == ConfigResource::Kind::kGroup) return Target::coordinator(name);
  if (resource.kind != ConfigResource::Kind::kBroker) return Target::any();
  std::int32_t id = -1;
  std::from_chars(name.data(), name.data() + name.size(), id);
  return id < 0 ? Target::any() : Target::broker_id(id);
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

io::Task<Try<std::vector<Config>>> describe_configs(Client& client, ConfigResource resource,
                                                    std::vector<std::string> names,
                                                    bool documentation) {
  wire::DescribeConfigsRequest request;
  request.include_synonyms = true;
  request.include_documentation = documentation;
  auto& entry = request.resources.emplace_back();
  entry.resource_type = static_cast<std::int8_t>(resource.kind);
  entry.resource_name = resource.name;
  entry.configuration_keys.reset();
  if (!names.empty()) entry.configuration_keys = std::move(names);
  const auto check = [&](const wire::DescribeConfigsResponse& response) -> Try<void> {
    if (response.results.empty())
      return std::unexpected(missing_from_response(resource.to_string()));
    const auto& result = response.results.front();
    return accepted(resource.to_string(), result.error_code, result.error_message);
  };
  auto response = co_await client.call<wire::DescribeConfigsResponse>(target_of(resource),
                                                                      std::move(request), check);
  if (!response) co_return std::unexpected(response.error());
  std::vector<Config> configs = std::move(response->results.front().configs);
  std::ranges::sort(configs, {}, &Config::name);
  co_return configs;
}

io::Task<Try<void>> alter_configs(Client& client, ConfigResource resource,
                                  std::vector<ConfigChange> changes, bool validate_only) {
  wire::IncrementalAlterConfigsRequest request;
  request.validate_only = validate_only;
  auto& entry = request.resources.emplace_back();
  entry.resource_type = static_cast<std::int8_t>(resource.kind);
  entry.resource_name = resource.name;
  for (const ConfigChange& change : changes) {
    entry.configs.push_back({.name = change.name,
                             .config_operation = change.value ? kOperationSet : kOperationDelete,
                             .value = change.value});
  }
  const auto check = [&](const wire::IncrementalAlterConfigsResponse& response) -> Try<void> {
    for (const auto& result : response.responses) {
      if (result.error_code == wire::ErrorCode::kNone) continue;
      return accepted(resource.to_string(), result.error_code, result.error_message);
    }
    return {};
  };
  const auto response = co_await client.call<wire::IncrementalAlterConfigsResponse>(
      target_of(resource), std::move(request), check);
  if (!response) co_return std::unexpected(response.error());
  co_return Try<void>();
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

}  // namespace admin
