#include "gateway/proxy/topic_metadata.h"

#include <algorithm>

#include "common/admin/partitions.h"
#include "gateway/proxy/members.h"

namespace gateway::proxy {
namespace {

std::unexpected<Failure> unknown_topic(const std::string& name) {
  return fail(40401, "The topic " + name + " does not exist.");
}

}  // namespace

Failure with_proxy_code(Failure failure) {
  if (failure.status() == 401) failure.code = 40101;
  if (failure.status() == 403) failure.code = 40301;
  return failure;
}

std::unexpected<Failure> fail_as_v2(const client::Error& error) {
  Failure failure = with_proxy_code(failure_of(error));
  if (error.code == wire::ErrorCode::kUnknownTopicOrPartition) failure.code = 40401;
  if (error.kind == client::Error::Kind::kUnknownPartition) failure.code = 40402;
  if (error.code == wire::ErrorCode::kInconsistentGroupProtocol) failure.code = 40903;
  return std::unexpected(std::move(failure));
}

io::Task<Try<std::map<std::string, client::TopicInfo>>> find_topics(
    client::Client& client, std::vector<std::string> names) {
  std::map<std::string, client::TopicInfo> topics;
  if (names.empty()) co_return topics;
  const auto metadata = co_await client.metadata(std::move(names));
  if (!metadata) co_return fail_as_v2(metadata.error());
  for (const TopicMetadata& topic : metadata->topics) {
    const std::string name = topic.name.value_or("");
    if (topic.error_code == wire::ErrorCode::kTopicAuthorizationFailed)
      co_return fail_as_v2(client::refusal("topic " + name, topic.error_code));
    if (topic.error_code != wire::ErrorCode::kNone) continue;
    client::TopicInfo& info = topics[name] = {.name = name, .id = topic.topic_id};
    info.partitions.resize(topic.partitions.size());
    for (const PartitionMetadata& partition : topic.partitions) {
      const auto index = static_cast<std::size_t>(partition.partition_index);
      if (index >= info.partitions.size()) continue;
      info.partitions[index] = {.leader = partition.leader_id,
                                .leader_epoch = partition.leader_epoch};
    }
  }
  co_return topics;
}

Try<void> check_exists(const std::map<std::string, client::TopicInfo>& topics,
                       const client::TopicPartition& partition) {
  const auto found = topics.find(partition.first);
  if (found == topics.end()) return unknown_topic(partition.first);
  if (static_cast<std::size_t>(partition.second) < found->second.partitions.size()) return {};
  return fail(40402, "The topic " + partition.first + " has no partition " +
                         std::to_string(partition.second) + ".");
}

io::Task<Try<wire::MetadataResponse>> describe_topics(client::Client& client,
                                                      client::Client::TopicNames names) {
  for (const std::string& name : names.value_or(std::vector<std::string>())) {
    if (!is_topic_name(name)) co_return unknown_topic(name);
  }
  auto metadata = co_await admin::fetch_metadata(client, names);
  if (!metadata) co_return fail_as_v2(metadata.error());
  if (names && metadata->topics.size() != names->size())
    co_return fail(502, "The broker's response does not have the topics that were requested.");
  if (!names) {
    std::erase_if(metadata->topics, [](const TopicMetadata& topic) {
      return topic.is_internal || topic.error_code != wire::ErrorCode::kNone;
    });
  }
  for (TopicMetadata& topic : metadata->topics) {
    if (!topic.name) topic.name.emplace();
    if (topic.error_code == wire::ErrorCode::kUnknownTopicOrPartition)
      co_return unknown_topic(*topic.name);
    if (topic.error_code != wire::ErrorCode::kNone)
      co_return fail_as_v2(client::refusal("topic " + *topic.name, topic.error_code));
    std::ranges::sort(topic.partitions, {}, &PartitionMetadata::partition_index);
  }
  std::ranges::sort(metadata->topics, {}, &TopicMetadata::name);
  std::ranges::sort(metadata->brokers, {},
                    &wire::MetadataResponse::MetadataResponseBroker::node_id);
  co_return std::move(*metadata);
}

}  // namespace gateway::proxy
