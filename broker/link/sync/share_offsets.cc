#include "broker/link/sync/share_offsets.h"

#include <utility>

#include "broker/link/core/limits.h"
#include "common/admin/requests.h"
#include "common/base/return_if_error.h"
#include "common/config/def.h"
#include "common/wire/msg/alter_share_group_offsets_request.h"
#include "common/wire/msg/alter_share_group_offsets_response.h"
#include "common/wire/msg/describe_configs_request.h"
#include "common/wire/msg/describe_configs_response.h"
#include "common/wire/msg/incremental_alter_configs_request.h"
#include "common/wire/msg/incremental_alter_configs_response.h"
#include "common/wire/msg/list_config_resources_request.h"
#include "common/wire/msg/list_config_resources_response.h"

namespace broker {

io::Task<client::Try<void>> set_share_starts(client::Client& local, std::int32_t coordinator,
                                             std::string group, client::Positions starts,
                                             ShareStartKind kind) {
  wire::AlterShareGroupOffsetsRequest request{
      .group_id = group,
      .moldau_is_followed = kind != ShareStartKind::kUnmarked,
      .moldau_keeps_progress = kind == ShareStartKind::kRaised};
  for (const auto& [partition, start] : starts) {
    if (request.topics.empty() || request.topics.back().topic_name != partition.first)
      request.topics.push_back({.topic_name = partition.first});
    request.topics.back().partitions.push_back({partition.second, start});
  }
  auto message = admin::message(client::Target::broker_id(coordinator), std::move(request));
  const auto response = admin::decode<wire::AlterShareGroupOffsetsResponse>(
      co_await admin::send(local, std::move(message), local.deadline()));
  if (!response) co_return std::unexpected(response.error());
  const std::string subject = "group " + group;
  CO_RETURN_IF_ERROR(admin::accepted(subject, response->error_code, response->error_message));
  for (const auto& topic : response->responses) {
    for (const auto& each : topic.partitions)
      CO_RETURN_IF_ERROR(admin::accepted(subject, each.error_code, each.error_message));
  }
  co_return client::Try<void>();
}

io::Task<client::Try<std::vector<std::string>>> list_configured_groups(client::Client& source) {
  wire::ListConfigResourcesRequest request{
      .resource_types = {std::to_underlying(config::Resource::kGroup)}};
  auto message = admin::message(client::Target::any(), std::move(request), {.min = 1, .max = 1});
  const auto listed = admin::decode<wire::ListConfigResourcesResponse>(
      co_await admin::send(source, std::move(message), source.deadline()));
  std::vector<std::string> names;
  if (!listed && listed.error().kind == client::Error::Kind::kUnsupported) co_return names;
  if (!listed) co_return std::unexpected(listed.error());
  CO_RETURN_IF_ERROR(admin::accepted("groups with configs", listed->error_code));
  for (const auto& each : listed->config_resources) names.push_back(each.resource_name);
  co_return names;
}

io::Task<client::Try<SourceShareConfigs>> read_share_configs(client::Client& source,
                                                             std::string group,
                                                             meta::Configs defaults) {
  constexpr std::int8_t kDynamicGroupConfig = 8;
  constexpr std::int8_t kGroup = std::to_underlying(config::Resource::kGroup);
  const std::string subject = "configs of group " + group;
  wire::DescribeConfigsRequest question;
  question.resources.push_back(
      {.resource_type = kGroup, .resource_name = group, .configuration_keys = std::nullopt});
  const auto theirs = admin::decode<wire::DescribeConfigsResponse>(co_await admin::send(
      source, admin::message(client::Target::any(), std::move(question)), source.deadline()));
  if (!theirs) co_return std::unexpected(theirs.error());
  if (theirs->results.empty()) co_return std::unexpected(admin::missing_from_response(subject));
  CO_RETURN_IF_ERROR(admin::accepted(subject, theirs->results.front().error_code));
  SourceShareConfigs configs;
  for (const auto& each : theirs->results.front().configs) {
    const bool differs = defaults.contains(each.name) && defaults[each.name] != each.value;
    const bool is_set = each.config_source == kDynamicGroupConfig;
    if (each.value && (is_set || differs)) configs.values.emplace(each.name, *each.value);
    if (differs && !is_set) configs.default_keys.insert(each.name);
  }
  co_return configs;
}

io::Task<client::Try<void>> probe_share_configs(client::Client& source,
                                                std::set<std::string> groups) {
  while (!groups.empty()) {
    wire::DescribeConfigsRequest question;
    while (!groups.empty() && question.resources.size() < kVerifyPageSize) {
      question.resources.push_back(
          {.resource_type = std::to_underlying(config::Resource::kGroup),
           .resource_name = std::move(groups.extract(groups.begin()).value()),
           .configuration_keys = std::nullopt});
    }
    const auto answer = admin::decode<wire::DescribeConfigsResponse>(co_await admin::send(
        source, admin::message(client::Target::any(), std::move(question)), source.deadline()));
    CO_RETURN_IF_ERROR(answer);
    for (const auto& each : answer->results)
      CO_RETURN_IF_ERROR(
          admin::accepted("configs of group " + each.resource_name, each.error_code));
  }
  co_return client::Try<void>();
}

io::Task<client::Try<void>> set_share_configs(client::Client& local, std::string group,
                                              meta::Configs configs) {
  constexpr std::int8_t kDelete = 1;
  const std::string subject = "configs of group " + group;
  wire::IncrementalAlterConfigsRequest change;
  change.resources.push_back(
      {.resource_type = std::to_underlying(config::Resource::kGroup), .resource_name = group});
  for (const auto& [key, value] : configs) {
    change.resources.back().configs.push_back({.name = key, .value = value});
    if (value.empty()) change.resources.back().configs.back().config_operation = kDelete;
  }
  const auto done = admin::decode<wire::IncrementalAlterConfigsResponse>(co_await admin::send(
      local, admin::message(client::Target::any(), std::move(change)), local.deadline()));
  if (!done) co_return std::unexpected(done.error());
  if (done->responses.empty()) co_return std::unexpected(admin::missing_from_response(subject));
  co_return admin::accepted(subject, done->responses.front().error_code,
                            done->responses.front().error_message);
}

void add_missing_share_starts(const meta::Link& link, const meta::Image& image,
                              const GroupOffsets& here, GroupOffsets& source) {
  for (const std::string& name : source.shared_topics) {
    const meta::Topic* topic = image.topic(name);
    if (!is_topic_of(link, topic)) continue;
    for (std::int32_t i = 0; std::cmp_less(i, topic->mirror->first_offsets.size()); ++i) {
      const auto ours = here.committed.find({name, i});
      source.committed.try_emplace({name, i}, ours != here.committed.end()
                                                  ? ours->second
                                                  : client::CommittedOffset{.offset = 0});
    }
  }
}

}  // namespace broker
