// What a Client learns about the cluster: its brokers, topics and coordinators.
#include <set>

#include "common/client/client.h"
#include "common/wire/msg/find_coordinator_request.h"
#include "common/wire/msg/find_coordinator_response.h"
#include "common/wire/msg/metadata_request.h"

namespace client {
namespace {

// A broker that creates topics on demand first answers that the topic is unknown.
constexpr std::chrono::milliseconds kTopicCreationTimeout{3000};

Try<TopicInfo> topic_in(const wire::MetadataResponse& response, const std::string& name,
                        const std::string& rack) {
  const std::string subject = "topic " + name;
  if (response.topics.size() != 1)
    return std::unexpected(Error{.what = subject + " is missing from the broker's response"});
  const auto& found = response.topics.front();
  if (found.error_code != wire::ErrorCode::kNone)
    return std::unexpected(refusal(subject, found.error_code));
  TopicInfo topic{.name = name, .id = found.topic_id};
  topic.partitions.resize(found.partitions.size());
  std::set<std::int32_t> nearby;
  for (const auto& broker : response.brokers) {
    if (!rack.empty() && broker.rack == rack) nearby.insert(broker.node_id);
  }
  bool has_leader = false;
  for (const auto& partition : found.partitions) {
    const auto index = static_cast<std::size_t>(partition.partition_index);
    if (index >= topic.partitions.size()) {
      return std::unexpected(
          Error{.what = subject + ": partitions are missing from the broker's response"});
    }
    topic.partitions[index] = {.leader = partition.leader_id,
                               .leader_epoch = partition.leader_epoch,
                               .is_nearby = nearby.contains(partition.leader_id)};
    has_leader = has_leader || partition.leader_id >= 0;
  }
  if (!has_leader) return std::unexpected(refusal(subject, wire::ErrorCode::kLeaderNotAvailable));
  return topic;
}

}  // namespace

io::Task<Try<wire::MetadataResponse>> Client::metadata(TopicNames topics, bool create_missing) {
  co_return co_await retry(
      deadline(), [&](base::Instant until) { return try_metadata(topics, create_missing, until); });
}

io::Task<Try<wire::MetadataResponse>> Client::try_metadata(TopicNames topics, bool create_missing,
                                                           base::Instant until) {
  wire::MetadataRequest request;
  request.allow_auto_topic_creation = create_missing;
  request.topics.reset();
  if (topics) {
    auto& wanted = request.topics.emplace();
    for (const std::string& name : *topics) wanted.emplace_back().name = name;
  }
  // From version 4 on, a request can forbid the broker to create the topics.
  auto reply = co_await try_call<wire::MetadataResponse>(Target::any(), std::move(request), until,
                                                         {.min = 4});
  if (!reply) co_return std::unexpected(reply.error());
  if (reply->body.error_code != wire::ErrorCode::kNone)
    co_return std::unexpected(refusal("cluster", reply->body.error_code));
  brokers_.clear();
  for (const auto& node : reply->body.brokers)
    brokers_[node.node_id] = {.host = node.host, .port = static_cast<std::uint16_t>(node.port)};
  if (const auto& known = options_.known_brokers; known && !brokers_.empty()) {
    known->addresses.clear();
    for (const auto& [id, address] : brokers_) known->addresses.push_back(address);
  }
  controller_.reset();
  if (reply->body.controller_id >= 0) controller_ = reply->body.controller_id;
  co_return std::move(reply->body);
}

io::Task<Try<TopicInfo>> Client::topic(std::string name, bool create_missing) {
  const base::Instant created_by = std::min(deadline(), now() + kTopicCreationTimeout);
  for (Retry pauses(*this, now(), deadline());;) {
    auto found = co_await try_topic(name, create_missing, pauses.deadline());
    if (found) co_return found;
    if (create_missing && now() < created_by &&
        found.error().code == wire::ErrorCode::kUnknownTopicOrPartition) {
      found.error().retriable = true;
    }
    const Try<void> again = co_await pauses.after(std::move(found.error()));
    if (!again) co_return std::unexpected(again.error());
  }
}

io::Task<Try<TopicInfo>> Client::try_topic(std::string name, bool create_missing,
                                           base::Instant until) {
  const auto response =
      co_await try_metadata(std::vector<std::string>(1, name), create_missing, until);
  if (!response) co_return std::unexpected(response.error());
  co_return topic_in(*response, name, rack());
}

io::Task<Try<io::Address>> Client::address_of(std::int32_t id, base::Instant until) {
  if (!brokers_.contains(id)) {
    const auto refreshed = co_await try_metadata(std::vector<std::string>(), false, until);
    if (!refreshed) co_return std::unexpected(refreshed.error());
  }
  if (const auto known = brokers_.find(id); known != brokers_.end()) co_return known->second;
  co_return std::unexpected(
      Error{.what = "broker " + std::to_string(id) + " is down or is not in the cluster",
            .kind = Error::Kind::kUnknownBroker});
}

io::Task<Try<std::int32_t>> Client::find_coordinator(Target target, base::Instant until) {
  const bool is_group = target.kind == Target::Kind::kCoordinator;
  const std::string subject = (is_group ? "group " : "transactional id ") + target.name;
  wire::FindCoordinatorRequest request;
  request.key = target.name;
  request.key_type = is_group ? 0 : 1;
  request.coordinator_keys = {target.name};
  Versions versions;
  if (!is_group) versions.min = 1;
  auto reply = co_await try_call<wire::FindCoordinatorResponse>(Target::any(), std::move(request),
                                                                until, versions);
  if (!reply) co_return std::unexpected(reply.error());
  wire::FindCoordinatorResponse& body = reply->body;
  if (reply->version < 4) {
    body.coordinators = {{.key = target.name,
                          .node_id = body.node_id,
                          .host = body.host,
                          .port = body.port,
                          .error_code = body.error_code,
                          .error_message = body.error_message}};
  }
  if (body.coordinators.empty())
    co_return std::unexpected(Error{.what = subject + ": the broker did not name a coordinator"});
  const auto& found = body.coordinators.front();
  if (found.error_code != wire::ErrorCode::kNone)
    co_return std::unexpected(refusal(subject, found.error_code, found.error_message));
  brokers_[found.node_id] = {.host = found.host, .port = static_cast<std::uint16_t>(found.port)};
  co_return found.node_id;
}

std::optional<std::int32_t> Client::known_coordinator(const std::string& group) const {
  const auto found = coordinators_.find({Target::Kind::kCoordinator, group});
  return found == coordinators_.end() ? std::nullopt : std::optional(found->second);
}

void Client::forget_after(const Target& target, const Error& error) {
  using enum wire::ErrorCode;
  if (error.code == kNotController) controller_.reset();
  if (error.code == kNotCoordinator || error.code == kCoordinatorNotAvailable)
    coordinators_.erase({target.kind, target.name});
}

}  // namespace client
