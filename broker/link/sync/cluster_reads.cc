#include "broker/link/sync/cluster_reads.h"

#include <algorithm>
#include <span>
#include <utility>

#include "broker/link/core/limits.h"
#include "common/admin/requests.h"
#include "common/base/level.h"
#include "common/meta/link_pattern.h"
#include "common/meta/topic_name.h"
#include "common/wire/msg/describe_acls_request.h"
#include "common/wire/msg/describe_acls_response.h"
#include "common/wire/msg/describe_configs_request.h"
#include "common/wire/msg/describe_configs_response.h"
#include "common/wire/msg/list_offsets_request.h"
#include "common/wire/msg/list_offsets_response.h"
#include "common/wire/msg/moldau_admin_request.h"
#include "common/wire/msg/moldau_admin_response.h"
#include "common/wire/msg/offset_for_leader_epoch_request.h"
#include "common/wire/msg/offset_for_leader_epoch_response.h"
#include "proto/link_methods.h"

namespace broker {
namespace {

ListedTopic listed_topic(admin::TopicMetadata& entry) {
  ListedTopic topic{
      .name = std::move(*entry.name), .id = entry.topic_id, .error = entry.error_code};
  topic.partitions.resize(entry.partitions.size());
  for (const admin::PartitionMetadata& partition : entry.partitions) {
    const auto index = static_cast<std::size_t>(partition.partition_index);
    if (index >= topic.partitions.size()) {
      topic.error = wire::ErrorCode::kLeaderNotAvailable;
      continue;
    }
    topic.partitions[index] = {partition.leader_id, partition.leader_epoch};
    // A partition that is being reassigned has more replicas for a while.
    const auto replicas = static_cast<std::int32_t>(partition.replica_nodes.size());
    if (topic.replication_factor == 0 || replicas < topic.replication_factor)
      topic.replication_factor = replicas;
  }
  if (topic.partitions.empty() && topic.error == wire::ErrorCode::kNone)
    topic.error = wire::ErrorCode::kLeaderNotAvailable;
  return topic;
}

using LeaderQuestions = std::vector<OffsetQuestion>;

// One of the two APIs that return an offset for each partition.
struct OffsetApi {
  admin::Message (*message)(std::int32_t leader, const LeaderQuestions& questions,
                            std::int32_t timeout_ms);
  client::Try<OffsetAnswers> (*answers)(const admin::Arrival& arrival);
};

void add_offset_answer(client::TopicPartition partition, wire::ErrorCode code, std::int64_t offset,
                       OffsetAnswers& answers) {
  if (code == wire::ErrorCode::kNone && offset < 0) code = wire::ErrorCode::kOffsetNotAvailable;
  client::Try<std::int64_t> answer = offset;
  if (code != wire::ErrorCode::kNone) {
    answer = std::unexpected(
        client::refusal(client::partition_name(partition.first, partition.second), code));
  }
  answers.emplace(std::move(partition), std::move(answer));
}

template <std::int8_t kIsolationLevel>
admin::Message list_offsets_message(std::int32_t leader, const LeaderQuestions& questions,
                                    std::int32_t timeout_ms) {
  wire::ListOffsetsRequest request{
      .replica_id = -1, .isolation_level = kIsolationLevel, .timeout_ms = timeout_ms};
  for (const OffsetQuestion& each : questions) {
    if (request.topics.empty() || request.topics.back().name != each.partition.first)
      request.topics.push_back({.name = each.partition.first});
    request.topics.back().partitions.push_back({.partition_index = each.partition.second,
                                                .current_leader_epoch = each.leader.leader_epoch,
                                                .timestamp = each.what});
  }
  return admin::message(client::Target::broker_id(leader), std::move(request));
}

client::Try<OffsetAnswers> list_offsets_answers(const admin::Arrival& arrival) {
  const auto response = admin::decode<wire::ListOffsetsResponse>(arrival);
  if (!response) return std::unexpected(response.error());
  OffsetAnswers answers;
  for (const auto& topic : response->topics) {
    if (meta::why_bad_topic_name(topic.name)) continue;
    for (const auto& each : topic.partitions)
      add_offset_answer({topic.name, each.partition_index}, each.error_code, each.offset, answers);
  }
  return answers;
}

admin::Message epoch_ends_message(std::int32_t leader, const LeaderQuestions& questions,
                                  std::int32_t /*timeout_ms*/) {
  wire::OffsetForLeaderEpochRequest request{.replica_id = -1};
  for (const OffsetQuestion& each : questions) {
    if (request.topics.empty() || request.topics.back().topic != each.partition.first)
      request.topics.push_back({.topic = each.partition.first});
    request.topics.back().partitions.push_back(
        {.partition = each.partition.second,
         .current_leader_epoch = each.leader.leader_epoch,
         .leader_epoch = static_cast<std::int32_t>(each.what)});
  }
  return admin::message(client::Target::broker_id(leader), std::move(request));
}

template <bool kWantsEpoch>
client::Try<OffsetAnswers> epoch_ends_answers(const admin::Arrival& arrival) {
  const auto response = admin::decode<wire::OffsetForLeaderEpochResponse>(arrival);
  if (!response) return std::unexpected(response.error());
  OffsetAnswers answers;
  for (const auto& topic : response->topics) {
    if (meta::why_bad_topic_name(topic.topic)) continue;
    for (const auto& each : topic.partitions) {
      add_offset_answer({topic.topic, each.partition}, each.error_code,
                        kWantsEpoch ? each.leader_epoch : each.end_offset, answers);
    }
  }
  return answers;
}

io::Task<OffsetAnswers> ask_leaders_for_offsets(client::Client& client,
                                                std::vector<OffsetQuestion> questions,
                                                OffsetApi api) {
  OffsetAnswers answers;
  std::map<std::int32_t, LeaderQuestions> by_leader;
  std::ranges::sort(questions, {}, &OffsetQuestion::partition);
  for (OffsetQuestion& each : questions) {
    if (each.leader.leader < 0) {
      add_offset_answer(each.partition, wire::ErrorCode::kLeaderNotAvailable, -1, answers);
    } else {
      by_leader[each.leader.leader].push_back(std::move(each));
    }
  }
  std::vector<admin::Message> messages;
  messages.reserve(by_leader.size());
  for (const auto& [leader, asked] : by_leader)
    messages.push_back(api.message(leader, asked, client.timeout_ms()));
  const base::Instant until = std::min(client.deadline(), client.now() + admin::kBrokerTimeout);
  const auto arrivals = co_await admin::send_all(client, std::move(messages), until);
  auto arrival = arrivals.begin();
  for (const auto& [leader, asked] : by_leader) {
    auto given = api.answers(*arrival++);
    for (const OffsetQuestion& each : asked) {
      if (!given) {
        answers.emplace(each.partition, std::unexpected(given.error()));
      } else if (auto answer = given->extract(each.partition)) {
        answers.insert(std::move(answer));
      } else {
        add_offset_answer(each.partition, wire::ErrorCode::kOffsetNotAvailable, -1, answers);
      }
    }
  }
  co_return answers;
}

client::Try<SourceConfigs> source_configs_of(
    const wire::DescribeConfigsResponse::DescribeConfigsResult& result) {
  constexpr std::int8_t kSetOnTopic = 1;
  const auto good = admin::accepted("configs of topic " + result.resource_name, result.error_code);
  if (!good) return std::unexpected(good.error());
  SourceConfigs configs;
  for (const auto& entry : result.configs) {
    if (entry.value) configs[entry.name] = {*entry.value, entry.config_source == kSetOnTopic};
  }
  return configs;
}

void append_source_configs(std::span<const std::string> topics, const admin::Arrival& arrival,
                           std::vector<client::Try<SourceConfigs>>& results) {
  const auto response = admin::decode<wire::DescribeConfigsResponse>(arrival);
  std::map<std::string_view, const wire::DescribeConfigsResponse::DescribeConfigsResult*> by_name;
  if (response) {
    for (const auto& result : response->results) by_name[result.resource_name] = &result;
  }
  for (const std::string& topic : topics) {
    if (const auto found = by_name.find(topic); found != by_name.end()) {
      results.push_back(source_configs_of(*found->second));
    } else {
      results.emplace_back(std::unexpect, response ? admin::missing_from_response("topic " + topic)
                                                   : response.error());
    }
  }
}

bool may_have_mirrors(const client::Connection& connection) {
  return std::ranges::any_of(connection.capabilities().finalized_features, [](const auto& feature) {
    return feature.name == base::kLevelFeature;
  });
}

client::Try<SourceMirrors> source_mirrors_in(const wire::MoldauAdminResponse& response) {
  const std::string subject = "links of the source";
  wire::ErrorCode code = response.error_code;
  std::optional<std::string> message = response.error_message;
  proto::DescribeLinksReply reply;
  if (code == wire::ErrorCode::kNone) {
    if (!reply.ParseFromArray(response.payload.data(), static_cast<int>(response.payload.size())))
      return std::unexpected(admin::missing_from_response("the list of links"));
    code = static_cast<wire::ErrorCode>(reply.error().code());
    message = reply.error().message();
  }
  SourceMirrors mirrors;
  if (code == wire::ErrorCode::kUnsupportedVersion) return mirrors;  // It has no links yet.
  if (code != wire::ErrorCode::kNone)
    return std::unexpected(client::refusal(subject, code, message));
  for (const auto& link : reply.links()) {
    if (link.link().source_cluster_id().size() > kReportedTextBytesMax) continue;
    for (const auto& topic : link.topics())
      mirrors[topic.name()] = {meta::mirror_of(topic.mirror()), link.link().source_cluster_id()};
  }
  return mirrors;
}

}  // namespace

bool is_denied(wire::ErrorCode code) {
  return code == wire::ErrorCode::kTopicAuthorizationFailed ||
         code == wire::ErrorCode::kGroupAuthorizationFailed ||
         code == wire::ErrorCode::kClusterAuthorizationFailed;
}

const ListedTopic* TopicListing::find(std::string_view name) const {
  const auto found = std::ranges::lower_bound(
      topics, name, {}, [](const ListedTopic& topic) { return std::string_view(topic.name); });
  return found != topics.end() && found->name == name ? &*found : nullptr;
}

bool TopicListing::has_offline_coordinators() const {
  const ListedTopic* topic = find(meta::kCoordinatorTopics[0]);
  return topic != nullptr &&
         std::ranges::any_of(topic->partitions, [](const auto& each) { return each.leader < 0; });
}

io::Task<client::Try<TopicListing>> read_topics(client::Client& client,
                                                client::Client::TopicNames names) {
  auto response = co_await admin::fetch_metadata(client, std::move(names));
  if (!response) co_return std::unexpected(std::move(response.error()));
  co_return listing_of(std::move(*response));
}

TopicListing listing_of(wire::MetadataResponse response) {
  TopicListing listing{.cluster_id = response.cluster_id.value_or("")};
  for (const auto& broker : response.brokers) listing.brokers.push_back(broker.node_id);
  listing.topics.reserve(response.topics.size());
  for (admin::TopicMetadata& entry : response.topics) {
    if (entry.name) listing.topics.push_back(listed_topic(entry));
  }
  std::ranges::sort(listing.topics, {}, &ListedTopic::name);
  const auto repeated = std::ranges::unique(listing.topics, {}, &ListedTopic::name);
  listing.topics.erase(repeated.begin(), repeated.end());
  return listing;
}

void ask_each_partition(const ListedTopic& topic, std::int64_t what,
                        std::vector<OffsetQuestion>& questions) {
  for (std::size_t i = 0; i < topic.partitions.size(); ++i)
    questions.push_back({{topic.name, static_cast<std::int32_t>(i)}, topic.partitions[i], what});
}

io::Task<OffsetAnswers> read_offsets(client::Client& client,
                                     std::vector<OffsetQuestion> questions) {
  return ask_leaders_for_offsets(client, std::move(questions),
                                 {list_offsets_message<0>, list_offsets_answers});
}

io::Task<OffsetAnswers> read_stable_offsets(client::Client& client,
                                            std::vector<OffsetQuestion> questions) {
  return ask_leaders_for_offsets(client, std::move(questions),
                                 {list_offsets_message<1>, list_offsets_answers});
}

io::Task<OffsetAnswers> read_epoch_ends(client::Client& client,
                                        std::vector<OffsetQuestion> questions) {
  return ask_leaders_for_offsets(client, std::move(questions),
                                 {epoch_ends_message, epoch_ends_answers<false>});
}

io::Task<EpochEnds> read_many_epoch_ends(client::Client& client,
                                         std::vector<OffsetQuestion> questions) {
  EpochEnds ends;
  std::vector<std::vector<OffsetQuestion>> rounds;
  std::map<client::TopicPartition, std::size_t> counts;
  for (OffsetQuestion& each : questions) {
    if (!ends.try_emplace({each.partition, each.what}).second) continue;
    const std::size_t round = counts[each.partition]++;
    if (round == rounds.size()) rounds.emplace_back();
    rounds[round].push_back(std::move(each));
  }
  for (const std::vector<OffsetQuestion>& round : rounds) {
    const OffsetAnswers answers = co_await read_epoch_ends(client, round);
    for (const OffsetQuestion& each : round)
      ends[{each.partition, each.what}] = answers.at(each.partition);
  }
  co_return ends;
}

io::Task<OffsetAnswers> read_last_epochs(client::Client& client,
                                         std::vector<OffsetQuestion> questions) {
  return ask_leaders_for_offsets(client, std::move(questions),
                                 {epoch_ends_message, epoch_ends_answers<true>});
}

io::Task<std::vector<client::Try<SourceConfigs>>> read_topic_configs(
    client::Client& client, std::vector<std::string> topics) {
  std::vector<client::Try<SourceConfigs>> results;
  results.reserve(topics.size());
  const base::Instant until = client.deadline();
  while (results.size() < topics.size()) {
    const auto part = std::span(topics).subspan(
        results.size(), std::min(kSyncTopicsPerRequestMax, topics.size() - results.size()));
    wire::DescribeConfigsRequest request;
    for (const std::string& topic : part) {
      request.resources.push_back({.resource_type = std::to_underlying(config::Resource::kTopic),
                                   .resource_name = topic,
                                   .configuration_keys = std::nullopt});
    }
    const auto arrival = co_await admin::send(
        client, admin::message(client::Target::any(), std::move(request)), until);
    append_source_configs(part, arrival, results);
  }
  co_return results;
}

io::Task<client::Try<std::optional<std::vector<auth::Acl>>>> read_acls(client::Client& client) {
  const wire::DescribeAclsRequest request{
      .resource_type_filter = std::to_underlying(auth::Resource::kAny),
      .pattern_type_filter = std::to_underlying(auth::Pattern::kAny),
      .operation = std::to_underlying(auth::Operation::kAny),
      .permission_type = std::to_underlying(auth::Permission::kAny)};
  const auto response = admin::decode<wire::DescribeAclsResponse>(co_await admin::send(
      client, admin::message(client::Target::any(), request), client.deadline()));
  if (!response) co_return std::unexpected(response.error());
  std::optional<std::vector<auth::Acl>> acls;
  if (response->error_code == wire::ErrorCode::kSecurityDisabled) co_return acls;
  if (const auto good = admin::accepted("ACLs", response->error_code); !good)
    co_return std::unexpected(good.error());
  acls.emplace();
  // A response names a resource once for all its ACLs, so they can be far larger than it is.
  std::size_t size = 0;
  for (const auto& resource : response->resources) {
    size += resource.acls.size() * (resource.resource_name.size() + sizeof(auth::Acl));
    if (std::cmp_greater(size, kSourceResponseBytesMax))
      co_return std::unexpected(client::Error{.what = "the cluster has too many ACLs"});
    for (const auto& each : resource.acls) {
      acls->push_back({.principal = each.principal,
                       .host = each.host,
                       .resource = static_cast<auth::Resource>(resource.resource_type),
                       .name = resource.resource_name,
                       .pattern = static_cast<auth::Pattern>(resource.pattern_type),
                       .operation = static_cast<auth::Operation>(each.operation),
                       .permission = static_cast<auth::Permission>(each.permission_type)});
    }
  }
  co_return acls;
}

io::Task<client::Try<SourceMirrors>> read_source_mirrors(client::Client& client) {
  const base::Instant until = client.deadline();
  const auto connection = co_await client.connect(client::Target::any(), until);
  if (!connection) co_return std::unexpected(connection.error());
  // Apache Kafka would close the connection at a request that it does not know.
  if (!may_have_mirrors(**connection)) co_return SourceMirrors();
  proto::DescribeLinksRequest question;
  question.set_deleted(true);
  const std::string payload = question.SerializeAsString();
  const auto bytes = base::as_bytes(payload);
  const wire::MoldauAdminRequest request{.method = proto::methods::kDescribeLinks.name,
                                         .timeout_ms = client.timeout_ms(),
                                         .payload = {bytes.begin(), bytes.end()}};
  const auto response = admin::decode<wire::MoldauAdminResponse>(
      co_await admin::send(client, admin::message(client::Target::any(), request), until));
  if (!response) co_return std::unexpected(response.error());
  co_return source_mirrors_in(*response);
}

}  // namespace broker
