#include "broker/group/streams/streams_beat.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "broker/group/streams/assign/limits.h"
#include "broker/group/streams/streams_limits.h"
#include "broker/group/streams/streams_member.h"
#include "common/base/text.h"

namespace broker::group {
namespace {

using StreamsBeatRequest = wire::StreamsGroupHeartbeatRequest;
using ReportedTaskList = std::optional<std::vector<StreamsBeatRequest::TaskIds>>;

// Each of the following functions returns the message of an INVALID_REQUEST, or null.
const char* streams_names_error(const StreamsBeatRequest& request) {
  const auto is_blank = [](std::string_view text) { return base::trim(text).empty(); };
  if (is_blank(request.member_id)) return "MemberId can't be empty.";
  if (is_blank(request.group_id)) return "GroupId can't be empty.";
  if (request.instance_id && is_blank(*request.instance_id)) return "InstanceId can't be empty.";
  if (request.rack_id && is_blank(*request.rack_id)) return "RackId can't be empty.";
  static_assert(kStreamsIdBytesMax == 255 && kClientTagsMax == 100);
  const bool joins = request.member_epoch == kJoinEpoch;
  if (joins && request.member_id.size() > kStreamsIdBytesMax) {
    return "MemberId is longer than 255 bytes.";
  }
  if (request.process_id && request.process_id->size() > kStreamsIdBytesMax) {
    return "ProcessId is longer than 255 bytes.";
  }
  if (request.client_tags && request.client_tags->size() > kClientTagsMax) {
    return "ClientTags has more than 100 entries.";
  }
  return nullptr;
}

const char* streams_epoch_error(const StreamsBeatRequest& request) {
  if (request.member_epoch < kStaticLeaveEpoch) return "MemberEpoch must be at least -2.";
  if (request.member_epoch == kStaticLeaveEpoch && !request.instance_id) {
    return "InstanceId can't be null.";
  }
  if (request.member_epoch != kJoinEpoch) {
    return request.topology ? "Topology can only be provided when (re-)joining." : nullptr;
  }
  if (request.rebalance_timeout_ms == -1) {
    return "RebalanceTimeoutMs must be provided in first request.";
  }
  const auto is_empty = [](const ReportedTaskList& list) { return list && list->empty(); };
  if (!is_empty(request.active_tasks) || !is_empty(request.standby_tasks) ||
      !is_empty(request.warmup_tasks)) {
    return "ActiveTasks, StandbyTasks and WarmupTasks must be empty when (re-)joining.";
  }
  if (!request.topology) return "Topology must be non-null when (re-)joining.";
  if (request.topology->epoch < 0) return "The epoch of a topology cannot be negative.";
  const bool has_expressions =
      std::ranges::any_of(request.topology->subtopologies,
                          [](const auto& each) { return !each.source_topic_regex.empty(); });
  if (has_expressions) {
    return "Regular expressions for source topics are not supported. Name the topics, or use "
           "group.protocol=classic.";
  }
  return nullptr;
}

// A parsed task has a copy of its subtopology's ID, so the lists are bounded before that.
const char* streams_tasks_error(const StreamsBeatRequest& request) {
  std::int64_t count = 0;
  for (const auto* list : {&request.active_tasks, &request.standby_tasks, &request.warmup_tasks}) {
    if (list->has_value() != request.active_tasks.has_value()) {
      return "If one task-type is non-null, all must be non-null.";
    }
    if (!*list) continue;
    for (const auto& ids : **list) {
      if (ids.subtopology_id.size() > kSubtopologyIdBytesMax) {
        return "A task has a longer subtopology ID than a topology can have.";
      }
      count += std::ssize(ids.partitions);
    }
  }
  return count > kTasksMax ? "The member reports more tasks than a topology can have." : nullptr;
}

std::vector<Topology::TopicInfo> stored_topic_infos(
    const std::vector<StreamsBeatRequest::TopicInfo>& topics) {
  std::vector<Topology::TopicInfo> out;
  out.reserve(topics.size());
  for (const auto& topic : topics) {
    out.push_back({topic.name, topic.partitions, topic.replication_factor, {}});
    for (const auto& [key, value] : topic.topic_configs) {
      out.back().topic_configs.push_back({key, value});
    }
  }
  return out;
}

Topology stored_topology(const StreamsBeatRequest::Topology& sent) {
  Topology topology{.epoch = sent.epoch};
  for (const auto& each : sent.subtopologies) {
    topology.subtopologies.push_back(
        {.subtopology_id = each.subtopology_id,
         .source_topics = each.source_topics,
         .state_changelog_topics = stored_topic_infos(each.state_changelog_topics),
         .repartition_sink_topics = each.repartition_sink_topics,
         .repartition_source_topics = stored_topic_infos(each.repartition_source_topics)});
    for (const auto& group : each.copartition_groups) {
      topology.subtopologies.back().copartition_groups.push_back(
          {group.source_topics, group.source_topic_regex, group.repartition_source_topics});
    }
  }
  return topology;
}

}  // namespace

bool StreamsBeat::joins() const { return request.member_epoch == kJoinEpoch; }

std::expected<void, StreamsRefusal> StreamsBeat::parse() {
  for (const auto check : {streams_names_error, streams_epoch_error, streams_tasks_error}) {
    if (const char* message = check(request)) {
      return std::unexpected(StreamsRefusal{wire::ErrorCode::kInvalidRequest, message});
    }
  }
  if (request.active_tasks) {
    reported = {.active = task_set(*request.active_tasks),
                .standby = task_set(*request.standby_tasks),
                .warmup = task_set(*request.warmup_tasks)};
  }
  if (!request.topology) return {};
  topology = stored_topology(*request.topology);
  auto valid = check_topology(*topology);
  if (valid) return {};
  return std::unexpected(
      StreamsRefusal{wire::ErrorCode::kStreamsInvalidTopology, std::move(valid.error().message)});
}

wire::StreamsGroupMemberMetadataValue StreamsBeat::updated_metadata(
    const wire::StreamsGroupMemberMetadataValue* known) const {
  // A joining member sends everything, so what it leaves out is not taken from its predecessor.
  wire::StreamsGroupMemberMetadataValue next;
  if (known != nullptr && !joins()) next = *known;
  next.client_id = call.client_id;
  next.client_host = call.client_host;
  if (request.instance_id) next.instance_id = request.instance_id;
  if (request.rack_id) next.rack_id = request.rack_id;
  if (request.rebalance_timeout_ms != -1) next.rebalance_timeout_ms = request.rebalance_timeout_ms;
  if (request.topology) next.topology_epoch = request.topology->epoch;
  if (request.process_id) next.process_id = *request.process_id;
  if (const auto& endpoint = request.user_endpoint) {
    next.user_endpoint = {.host = endpoint->host, .port = endpoint->port};
  }
  if (request.client_tags) {
    // Kafka cannot load a record that has a key twice.
    std::map<std::string_view, std::string_view> tags;
    for (const auto& [key, value] : *request.client_tags) tags[key] = value;
    next.client_tags.clear();
    for (const auto& [key, value] : tags) {
      next.client_tags.push_back({std::string(key), std::string(value)});
    }
  }
  return next;
}

std::string bounded_streams_message(std::string message) {
  if (message.size() <= kStreamsMessageBytesMax) return message;
  std::size_t end = kStreamsMessageBytesMax;
  const auto continues = [](char byte) { return (static_cast<unsigned char>(byte) >> 6) == 2; };
  while (end > 0 && continues(message[end])) --end;
  message.resize(end);
  return message + "...";
}

}  // namespace broker::group
