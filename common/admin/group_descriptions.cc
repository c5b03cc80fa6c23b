// The functions of groups.h that describe a group and its members.
#include <algorithm>
#include <array>

#include "common/admin/group_batches.h"
#include "common/admin/groups.h"
#include "common/wire/msg/consumer_group_describe_request.h"
#include "common/wire/msg/consumer_group_describe_response.h"
#include "common/wire/msg/consumer_protocol_assignment.h"
#include "common/wire/msg/describe_groups_request.h"
#include "common/wire/msg/describe_groups_response.h"
#include "common/wire/msg/share_group_describe_request.h"
#include "common/wire/msg/share_group_describe_response.h"
#include "common/wire/msg/streams_group_describe_request.h"
#include "common/wire/msg/streams_group_describe_response.h"

namespace admin {
namespace {

using wire::ErrorCode;
using DescribedStreams = wire::StreamsGroupDescribeResponse;

std::unexpected<Error> not_found(const std::string& name) {
  return std::unexpected(Error{.what = "group " + name + " does not exist",
                               .retriable = false,
                               .code = ErrorCode::kGroupIdNotFound,
                               .kind = Error::Kind::kRefused});
}

// A broker that does not serve the API of a type has no groups of that type.
bool is_not_found(const Try<Group>& group) {
  return !group && (group.error().code == ErrorCode::kGroupIdNotFound ||
                    group.error().code == ErrorCode::kUnsupportedVersion ||
                    group.error().kind == Error::Kind::kUnsupported);
}

std::map<std::string, std::vector<std::int32_t>> decode_assignment(const base::Bytes& bytes) {
  std::map<std::string, std::vector<std::int32_t>> assignment;
  wire::ConsumerProtocolAssignment data;
  wire::Reader in(bytes);
  const auto version = in.read_number<std::int16_t>("version");
  if (!in.ok() || version < 0) return assignment;
  if (!data.decode(in, std::min(version, wire::ConsumerProtocolAssignment::kVersionMax)))
    return assignment;
  for (const auto& topic : data.assigned_partitions) assignment[topic.topic] = topic.partitions;
  return assignment;
}

Try<Group> classic_group(const wire::DescribeGroupsResponse::DescribedGroup& entry) {
  if (entry.error_code == ErrorCode::kGroupIdNotFound ||
      (entry.error_code == ErrorCode::kNone && entry.group_state == "Dead")) {
    return not_found(entry.group_id);
  }
  if (auto good = accepted("group " + entry.group_id, entry.error_code, entry.error_message); !good)
    return std::unexpected(std::move(good.error()));
  Group group{.name = entry.group_id,
              .type = "classic",
              .protocol = entry.protocol_type,
              .state = entry.group_state,
              .assignor = entry.protocol_data};
  for (const auto& member : entry.members) {
    group.members.push_back({.id = member.member_id,
                             .instance_id = member.group_instance_id,
                             .client_id = member.client_id,
                             .host = member.client_host,
                             .assignment = decode_assignment(member.member_assignment)});
  }
  return group;
}

Try<Group> consumer_group(const wire::ConsumerGroupDescribeResponse::DescribedGroup& entry) {
  if (entry.error_code == ErrorCode::kGroupIdNotFound) return not_found(entry.group_id);
  if (auto good = accepted("group " + entry.group_id, entry.error_code, entry.error_message); !good)
    return std::unexpected(std::move(good.error()));
  Group group{.name = entry.group_id,
              .type = "consumer",
              .protocol = "consumer",
              .state = entry.group_state,
              .assignor = entry.assignor_name};
  for (const auto& member : entry.members) {
    group.members.push_back({.id = member.member_id,
                             .instance_id = member.instance_id,
                             .client_id = member.client_id,
                             .host = member.client_host});
    for (const auto& topic : member.assignment.topic_partitions)
      group.members.back().assignment[topic.topic_name] = topic.partitions;
  }
  return group;
}

Try<Group> share_group(const wire::ShareGroupDescribeResponse::DescribedGroup& entry) {
  if (auto good = accepted("group " + entry.group_id, entry.error_code, entry.error_message); !good)
    return std::unexpected(std::move(good.error()));
  Group group{.name = entry.group_id,
              .type = std::string(kShareGroupType),
              .protocol = std::string(kShareGroupType),
              .state = entry.group_state,
              .assignor = entry.assignor_name};
  for (const auto& member : entry.members) {
    group.members.push_back(
        {.id = member.member_id, .client_id = member.client_id, .host = member.client_host});
    for (const auto& topic : member.assignment.topic_partitions)
      group.members.back().assignment[topic.topic_name] = topic.partitions;
  }
  return group;
}

std::vector<Subtopology> topology_of(const DescribedStreams::DescribedGroup& entry) {
  std::vector<Subtopology> topology;
  if (!entry.topology || !entry.topology->subtopologies) return topology;
  for (const auto& each : *entry.topology->subtopologies) {
    topology.push_back({each.subtopology_id, each.source_topics, each.repartition_sink_topics});
    for (const auto& topic : each.repartition_source_topics)
      topology.back().source_topics.push_back(topic.name);
    for (const auto& topic : each.state_changelog_topics)
      topology.back().changelog_topics.push_back(topic.name);
  }
  return topology;
}

Assignment tasks_in(const std::vector<DescribedStreams::TaskIds>& list) {
  Assignment tasks;
  for (const auto& each : list) std::ranges::sort(tasks[each.subtopology_id] = each.partitions);
  return tasks;
}

Member streams_member(const DescribedStreams::Member& entry,
                      const std::vector<Subtopology>& topology) {
  StreamsMember streams{.process_id = entry.process_id,
                        .active_tasks = tasks_in(entry.assignment.active_tasks),
                        .standby_tasks = tasks_in(entry.assignment.standby_tasks),
                        .warmup_tasks = tasks_in(entry.assignment.warmup_tasks)};
  if (const auto& endpoint = entry.user_endpoint)
    streams.endpoint = endpoint->host + ":" + std::to_string(endpoint->port);
  Member member{.id = entry.member_id,
                .instance_id = entry.instance_id,
                .client_id = entry.client_id,
                .host = entry.client_host};
  for (const Subtopology& subtopology : topology) {
    const auto tasks = streams.active_tasks.find(subtopology.id);
    if (tasks == streams.active_tasks.end()) continue;
    for (const std::string& topic : subtopology.source_topics)
      member.assignment[topic] = tasks->second;
  }
  member.streams = std::move(streams);
  return member;
}

Try<Group> streams_group(const DescribedStreams::DescribedGroup& entry) {
  if (auto good = accepted("group " + entry.group_id, entry.error_code, entry.error_message); !good)
    return std::unexpected(std::move(good.error()));
  Group group{.name = entry.group_id,
              .type = std::string(kStreamsGroupType),
              .protocol = std::string(kStreamsGroupType),
              .state = entry.group_state,
              .assignor = entry.assignor_name.value_or(""),
              .topology = topology_of(entry)};
  for (const auto& member : entry.members)
    group.members.push_back(streams_member(member, group.topology));
  return group;
}

// Each type of group has its own API, which does not know the groups of the other types.
struct DescribeApi {
  std::string_view type;  // It is empty for the two types between which a running group converts.
  Message (*ask)(const Batch&);
  void (*take)(Client&, const std::vector<Batch>&, const std::vector<Arrival>&,
               std::vector<Try<Group>>&);

  bool may_know(const ListedGroup& group) const {
    if (group.type == kShareGroupType || group.type == kStreamsGroupType) return group.type == type;
    return type.empty() || group.type.empty();
  }
};

template <class Request, class Response, auto convert>
constexpr DescribeApi describe_api(std::string_view type) {
  return {type, [](const Batch& batch) { return message(batch.target, Request{batch.names}); },
          [](Client& client, const std::vector<Batch>& batches,
             const std::vector<Arrival>& arrivals, std::vector<Try<Group>>& results) {
            take_groups<Response>(client, batches, arrivals, convert, results);
          }};
}

constexpr std::array kDescribeApis{
    describe_api<wire::DescribeGroupsRequest, wire::DescribeGroupsResponse, classic_group>(""),
    describe_api<wire::ConsumerGroupDescribeRequest, wire::ConsumerGroupDescribeResponse,
                 consumer_group>(""),
    describe_api<wire::ShareGroupDescribeRequest, wire::ShareGroupDescribeResponse, share_group>(
        kShareGroupType),
    describe_api<wire::StreamsGroupDescribeRequest, DescribedStreams, streams_group>(
        kStreamsGroupType)};

io::Task<Try<Group>> try_describe_group(Client& client, ListedGroup group, base::Instant until) {
  std::vector<ListedGroup> one{std::move(group)};
  auto described = co_await describe_groups(client, std::move(one), until - client.now());
  co_return std::move(described.front());
}

io::Task<Try<Group>> describe_one_group(Client& client, ListedGroup group) {
  co_return co_await client.retry(client.deadline(), [&](base::Instant until) {
    return try_describe_group(client, group, until);
  });
}

}  // namespace

io::Task<std::vector<Try<Group>>> describe_groups(Client& client, std::vector<ListedGroup> groups,
                                                  base::Duration timeout) {
  std::vector<Try<Group>> results(groups.size(), not_found(""));
  for (const DescribeApi& api : kDescribeApis) {
    Indexes wanted = all_indexes(groups.size());
    std::erase_if(wanted, [&](std::size_t index) {
      return !is_not_found(results[index]) || !api.may_know(groups[index]);
    });
    const std::vector<Batch> batches = batches_of(groups, wanted);
    std::vector<Message> messages;
    messages.reserve(batches.size());
    for (const Batch& batch : batches) messages.push_back(api.ask(batch));
    const auto arrivals = co_await send_all(client, std::move(messages), client.now() + timeout);
    api.take(client, batches, arrivals, results);
  }
  for (std::size_t i = 0; i < groups.size(); ++i) {
    const ListedGroup& group = groups[i];
    if (results[i]) {
      results[i]->coordinator =
          group.coordinator < 0 ? client.known_coordinator(group.name) : group.coordinator;
    } else if (is_not_found(results[i])) {
      results[i] = not_found(group.name);
    }
  }
  co_return results;
}

io::Task<Try<Group>> describe_group(Client& client, std::string name) {
  return describe_one_group(client, {.name = std::move(name)});
}

io::Task<Try<bool>> is_share_group(Client& client, std::string name) {
  const ListedGroup wanted{.name = std::move(name), .type = std::string(kShareGroupType)};
  const Try<Group> group = co_await describe_one_group(client, wanted);
  if (!group && !is_not_found(group)) co_return std::unexpected(group.error());
  co_return group.has_value();
}

std::vector<std::string> task_names(const Assignment& tasks) {
  std::vector<std::string> names;
  for (const auto& [subtopology, partitions] : tasks) {
    for (const std::int32_t partition : partitions)
      names.push_back(subtopology + "_" + std::to_string(partition));
  }
  return names;
}

}  // namespace admin
