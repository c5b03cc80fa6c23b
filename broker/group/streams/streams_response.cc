#include "broker/group/streams/streams_response.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <limits>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace broker::group {
namespace {

using StreamsResponse = wire::StreamsGroupHeartbeatResponse;

std::vector<StreamsResponse::Status> streams_statuses(const StreamsGroup& group,
                                                      const StreamsMember& member) {
  std::vector<StreamsResponse::Status> statuses;
  const auto add = [&](StreamsStatusCode code, std::string detail) {
    statuses.push_back({std::to_underlying(code), bounded_streams_message(std::move(detail))});
  };
  const std::int32_t topology_epoch = group.topology->stored().epoch;
  if (member.metadata.topology_epoch < topology_epoch) {
    add(StreamsStatusCode::kStaleTopology,
        "The member has topology epoch " + std::to_string(member.metadata.topology_epoch) +
            ", but the group already has " + std::to_string(topology_epoch) + ".");
  }
  if (group.initial_delay_until) {
    add(StreamsStatusCode::kAssignmentDelayed,
        "The first assignment waits for more members (streams.initial.rebalance.delay.ms).");
  } else if (group.target_epoch < group.epoch) {
    add(StreamsStatusCode::kAssignmentDelayed,
        "The next assignment waits for more changes (streams.assignment.interval.ms).");
  }
  if (auto status = group.topology->status()) add(status->code, std::move(status->detail));
  if (group.shutdown_requested_by) {
    add(StreamsStatusCode::kShutdownApplication,
        "Member " + *group.shutdown_requested_by +
            " had a fatal error and asked the whole application to shut down.");
  }
  return statuses;
}

MemberProgress streams_progress(const StreamsGroup& group, const StreamsMember& member) {
  if (member.state != StreamsMemberState::kStable) return MemberProgress::kLagging;
  return member.epoch == group.epoch ? MemberProgress::kDone : MemberProgress::kAwaitsTarget;
}

base::Duration next_streams_heartbeat_in(const StreamsGroup& group, const StreamsMember& member,
                                         const StreamsBeat& beat, const Config& config) {
  const base::Duration normal = beat.settings.heartbeat_interval;
  const GroupTopology& topology = *group.topology;
  const bool awaits_topics = !topology.configured().missing_topics.empty();
  // Kafka Streams fails if a source topic is missing for two intervals, so those must not be short.
  if (!topology.is_ready() && !awaits_topics) return normal;
  if (group.initial_delay_until && !awaits_topics) {
    return std::min(normal, *group.initial_delay_until - beat.turn.now);
  }
  const HeartbeatTiming timing{.normal_interval = normal,
                               .fast_interval = config.consumer_hurried_interval,
                               .fast_members_max = config.consumer_hurried_members,
                               .fast_for_all = config.consumer_hurry_of_all,
                               .fast_for_lagging = config.consumer_hurry_of_late,
                               .default_assignment_interval = beat.settings.assignment_interval};
  const MemberProgress progress =
      awaits_topics ? MemberProgress::kLagging : streams_progress(group, member);
  return group.pacer.heartbeat_interval(timing, group.members.size(), progress, beat.turn.now);
}

std::int32_t streams_wire_ms(base::Duration span) {
  return static_cast<std::int32_t>(std::chrono::ceil<std::chrono::milliseconds>(span).count());
}

// The input topics of each subtopology with their partition counts, the largest first.
using InputTopics = std::set<std::pair<std::int32_t, std::string_view>, std::greater<>>;
using InputsBySubtopology = std::map<std::string_view, InputTopics>;

InputsBySubtopology inputs_by_subtopology(const Topology& topology, const Topics& topics) {
  InputsBySubtopology inputs;
  for (const Topology::Subtopology& each : topology.subtopologies) {
    const auto add = [&](const std::string& name) {
      if (const auto shape = topics.find(name)) {
        inputs[each.subtopology_id].emplace(shape->partitions, name);
      }
    };
    for (const std::string& name : each.source_topics) add(name);
    for (const Topology::TopicInfo& topic : each.repartition_source_topics) add(topic.name);
  }
  return inputs;
}

std::vector<StreamsResponse::TopicPartition> input_partitions_of(
    const Tasks& tasks, const InputsBySubtopology& inputs) {
  std::map<std::string_view, std::vector<std::int32_t>> by_topic;
  for (const TaskId& task : tasks) {
    const auto found = inputs.find(task.subtopology);
    if (found == inputs.end()) continue;
    for (const auto& [partition_count, name] : found->second) {
      if (task.partition >= partition_count) break;
      by_topic[name].push_back(task.partition);
    }
  }
  std::vector<StreamsResponse::TopicPartition> list;
  list.reserve(by_topic.size());
  for (auto& [name, partitions] : by_topic) {
    list.push_back({std::string(name), std::move(partitions)});
  }
  return list;
}

// Returns the table for interactive queries. The threads of one process share an entry.
std::vector<StreamsResponse::EndpointToPartitions> endpoint_table(const StreamsGroup& group,
                                                                  const Topics& topics) {
  std::map<std::pair<std::string_view, std::uint16_t>, TaskAssignment> by_endpoint;
  for (const auto& [member_id_, member] : group.members) {
    const auto& endpoint = member.metadata.user_endpoint;
    if (!endpoint) continue;
    TaskAssignment& tasks = by_endpoint[{endpoint->host, endpoint->port}];
    for (const auto& [task, epoch_] : member.owned) tasks_in(tasks, task.role).insert(task.id);
  }
  std::vector<StreamsResponse::EndpointToPartitions> table;
  if (by_endpoint.empty()) return table;
  const InputsBySubtopology inputs = inputs_by_subtopology(group.topology->stored(), topics);
  table.reserve(by_endpoint.size());
  for (const auto& [endpoint, tasks] : by_endpoint) {
    table.push_back({.user_endpoint = {std::string(endpoint.first), endpoint.second},
                     .active_partitions = input_partitions_of(tasks.active, inputs),
                     .standby_partitions = input_partitions_of(tasks.standby, inputs)});
  }
  return table;
}

// During a rebalance the table changes with almost every heartbeat, and heartbeats are hurried. A
// member that has an earlier table then gets the next one only after a normal interval.
bool is_endpoint_table_due(const StreamsGroup& group, const StreamsBeat& beat) {
  const std::int32_t known_epoch = beat.request.endpoint_information_epoch;
  // A joining member may have its number from a group that was deleted.
  if (beat.joins() || known_epoch < 0) return true;
  if (known_epoch == group.endpoints_epoch) return false;
  const auto sent_at = group.endpoints_sent_at.find(beat.request.member_id);
  return sent_at == group.endpoints_sent_at.end() ||
         beat.turn.now - sent_at->second >= beat.settings.heartbeat_interval ||
         group.state_name() == "Stable";
}

}  // namespace

StreamsResponse streams_response(StreamsGroup& group, const StreamsBeat& beat,
                                 const Config& config) {
  const StreamsMember& member = *group.find(beat.request.member_id);
  const std::int64_t lag = beat.settings.assignor.acceptable_recovery_lag;
  StreamsResponse response{
      .member_id = member.id,
      .member_epoch = member.epoch,
      .heartbeat_interval_ms =
          streams_wire_ms(next_streams_heartbeat_in(group, member, beat, config)),
      .acceptable_recovery_lag_legacy = static_cast<std::int32_t>(
          std::min<std::int64_t>(lag, std::numeric_limits<std::int32_t>::max())),
      .task_offset_interval_ms = streams_wire_ms(beat.settings.task_offset_interval),
      .acceptable_recovery_lag = lag,
      .status = streams_statuses(group, member),
      // Clients adopt this epoch even from a response without the table.
      .endpoint_information_epoch = beat.request.endpoint_information_epoch};
  if (beat.sends_tasks) {
    const TaskAssignment tasks = without_epochs(member.owned);
    response.active_tasks = task_list<StreamsResponse::TaskIds>(tasks.active);
    response.standby_tasks = task_list<StreamsResponse::TaskIds>(tasks.standby);
    response.warmup_tasks = task_list<StreamsResponse::TaskIds>(tasks.warmup);
  }
  if (is_endpoint_table_due(group, beat)) {
    if (!group.endpoint_table) group.endpoint_table = endpoint_table(group, beat.topics);
    group.endpoints_sent_at[member.id] = beat.turn.now;
    response.endpoint_information_epoch = group.endpoints_epoch;
    response.partitions_by_user_endpoint = group.endpoint_table;
  }
  return response;
}

}  // namespace broker::group
