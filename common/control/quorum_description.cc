#include "common/control/quorum_description.h"

#include <algorithm>

namespace control {
namespace {

using wire::ErrorCode;

constexpr std::string_view kMetadataTopic = "__cluster_metadata";

using Members = google::protobuf::RepeatedPtrField<proto::DescribeQuorumReply::Member>;
using States = std::vector<wire::DescribeQuorumResponse::ReplicaState>;

void add_states(const Members& members, base::WallMs now, States& out) {
  const auto time_of = [&](std::int64_t ago_ms) { return ago_ms < 0 ? -1 : now - ago_ms; };
  for (const auto& member : members) {
    auto& state = out.emplace_back();
    state.replica_id = member.id();
    state.log_end_offset = member.log_end_offset();
    state.last_fetch_timestamp = time_of(member.last_contact_ms());
    state.last_caught_up_timestamp = time_of(member.last_caught_up_ms());
  }
}

}  // namespace

bool is_metadata_log(const wire::DescribeQuorumRequest& request) {
  return request.topics.size() == 1 && request.topics.front().topic_name == kMetadataTopic &&
         request.topics.front().partitions.size() == 1 &&
         request.topics.front().partitions.front().partition_index == 0;
}

void refuse_topics(const wire::DescribeQuorumRequest& request,
                   wire::DescribeQuorumResponse& response) {
  for (const auto& topic : request.topics) {
    auto& out = response.topics.emplace_back();
    out.topic_name = topic.topic_name;
    for (const auto& partition : topic.partitions) {
      auto& each = out.partitions.emplace_back();
      each.partition_index = partition.partition_index;
      each.error_code = ErrorCode::kUnknownTopicOrPartition;
      each.error_message = "the quorum replicates only the cluster metadata partition";
    }
  }
}

void describe(const proto::DescribeQuorumReply& quorum, base::WallMs now,
              wire::DescribeQuorumResponse& response) {
  auto& topic = response.topics.emplace_back();
  topic.topic_name = kMetadataTopic;
  auto& log = topic.partitions.emplace_back();
  log.leader_id = quorum.leader_id();
  log.leader_epoch = static_cast<std::int32_t>(quorum.term());
  log.high_watermark = quorum.high_watermark();
  add_states(quorum.voters(), now, log.current_voters);
  add_states(quorum.observers(), now, log.observers);
  // Node IDs are unique in Kafka, but Moldau numbers brokers and controllers separately. Tools
  // would confuse a broker with the controller that has the same ID.
  std::erase_if(log.observers, [&](const auto& observer) {
    return std::ranges::any_of(
        quorum.voters(), [&](const auto& voter) { return voter.id() == observer.replica_id; });
  });
  for (const auto& voter : quorum.voters()) {
    auto& node = response.nodes.emplace_back();
    node.node_id = voter.id();
    if (voter.host().empty()) continue;
    node.listeners.push_back({.name = std::string(kListener),
                              .host = voter.host(),
                              .port = static_cast<std::uint16_t>(voter.port())});
  }
}

}  // namespace control
