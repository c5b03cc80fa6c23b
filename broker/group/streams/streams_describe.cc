// StreamsGroupDescribe 0-1, for one group.
#include <algorithm>
#include <utility>

#include "broker/group/streams/streams_rules.h"

namespace broker::group {
namespace {

using StreamsDescription = wire::StreamsGroupDescribeResponse;

// Once the topology is ready, its internal topics are shown with their derived partition counts.
std::vector<StreamsDescription::TopicInfo> described_internal_topics(
    const std::vector<Topology::TopicInfo>& topics, const GroupTopology& topology) {
  const auto& counts = topology.configured().internal_partitions;
  std::vector<StreamsDescription::TopicInfo> out;
  out.reserve(topics.size());
  for (const Topology::TopicInfo& topic : topics) {
    const auto derived = topology.is_ready() ? counts.find(topic.name) : counts.end();
    out.push_back({.name = topic.name,
                   .partitions = derived == counts.end() ? topic.partitions : derived->second,
                   .replication_factor = topic.replication_factor});
    for (const auto& [key, value] : topic.topic_configs) {
      out.back().topic_configs.push_back({key, value});
    }
  }
  std::ranges::sort(out, {}, &StreamsDescription::TopicInfo::name);
  return out;
}

StreamsDescription::Topology described_topology(const GroupTopology& topology) {
  std::vector<StreamsDescription::Subtopology> subtopologies;
  for (const Topology::Subtopology& each : topology.stored().subtopologies) {
    StreamsDescription::Subtopology& out = subtopologies.emplace_back();
    out.subtopology_id = each.subtopology_id;
    out.source_topics = each.source_topics;
    out.repartition_sink_topics = each.repartition_sink_topics;
    std::ranges::sort(out.source_topics);
    std::ranges::sort(out.repartition_sink_topics);
    out.state_changelog_topics = described_internal_topics(each.state_changelog_topics, topology);
    out.repartition_source_topics =
        described_internal_topics(each.repartition_source_topics, topology);
  }
  std::ranges::sort(subtopologies, {}, &StreamsDescription::Subtopology::subtopology_id);
  return {.epoch = topology.stored().epoch, .subtopologies = std::move(subtopologies)};
}

StreamsDescription::Assignment described_tasks(const TaskAssignment& tasks) {
  return {.active_tasks = task_list<StreamsDescription::TaskIds>(tasks.active),
          .standby_tasks = task_list<StreamsDescription::TaskIds>(tasks.standby),
          .warmup_tasks = task_list<StreamsDescription::TaskIds>(tasks.warmup)};
}

std::vector<StreamsDescription::TaskOffset> described_task_offsets(
    const std::map<TaskId, std::int64_t>& offsets) {
  std::vector<StreamsDescription::TaskOffset> out;
  out.reserve(offsets.size());
  for (const auto& [task, offset] : offsets) {
    out.push_back({task.subtopology, task.partition, offset});
  }
  return out;
}

StreamsDescription::Member described_streams_member(const StreamsGroup& group,
                                                    const StreamsMember& member) {
  const auto& metadata = member.metadata;
  StreamsDescription::Member out{.member_id = member.id,
                                 .member_epoch = member.epoch,
                                 .instance_id = member.instance_id,
                                 .rack_id = metadata.rack_id,
                                 .client_id = metadata.client_id,
                                 .client_host = metadata.client_host,
                                 .topology_epoch = metadata.topology_epoch,
                                 .process_id = metadata.process_id,
                                 .assignment = described_tasks(without_epochs(member.owned)),
                                 .target_assignment = described_tasks(group.target_for(member.id))};
  if (const auto& endpoint = metadata.user_endpoint) {
    out.user_endpoint = {.host = endpoint->host, .port = endpoint->port};
  }
  for (const auto& [key, value] : metadata.client_tags) out.client_tags.push_back({key, value});
  if (const TaskOffsets* reported = group.reported_offsets.of(member.id)) {
    out.task_offsets = described_task_offsets(reported->offsets);
    out.task_end_offsets = described_task_offsets(reported->end_offsets);
  }
  return out;
}

}  // namespace

void StreamsRules::describe(const Call& call, const DescribeStreamsGroup& request, Turn& turn) {
  Group* any = groups_.find(request.group_id);
  auto* group = group_cast<StreamsGroup>(any);
  DescribedStreamsGroup response;
  StreamsDescription::DescribedGroup& out = response.group;
  out.group_id = request.group_id;
  if (group == nullptr) {
    out.error_code = wire::ErrorCode::kGroupIdNotFound;
    out.error_message =
        bounded_streams_message("Group " + request.group_id +
                                (any == nullptr ? " not found." : " is not a streams group."));
    return log_.answer_after(log_.last_append(), call.token, std::move(response), turn);
  }
  out.group_state = group->state_name();
  out.group_epoch = group->epoch;
  out.assignment_epoch = group->target_epoch;
  out.assignor_name = "sticky";
  if (group->topology) {
    refresh_topology(*group, *request.topics);
    out.topology = described_topology(*group->topology);
  } else {
    // Kafka's clients do not accept a group without a topology.
    out.topology.emplace().subtopologies.emplace();
  }
  for (const auto& [member_id_, member] : group->members) {
    out.members.push_back(described_streams_member(*group, member));
  }
  log_.answer_after(group->last_append, call.token, std::move(response), turn);
}

}  // namespace broker::group
