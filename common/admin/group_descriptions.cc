// The functions of groups.h that describe a group and its members.
#include <algorithm>

#include "common/admin/group_batches.h"
#include "common/admin/groups.h"
#include "common/wire/msg/consumer_group_describe_request.h"
#include "common/wire/msg/consumer_group_describe_response.h"
#include "common/wire/msg/consumer_protocol_assignment.h"
#include "common/wire/msg/describe_groups_request.h"
#include "common/wire/msg/describe_groups_response.h"

namespace admin {
namespace {

using wire::ErrorCode;

std::unexpected<Error> not_found(const std::string& name) {
  return std::unexpected(Error{.what = "group " + name + " does not exist",
                               .retriable = false,
                               .code = ErrorCode::kGroupIdNotFound,
                               .kind = Error::Kind::kRefused});
}

bool is_not_found(const Try<Group>& group) {
  return !group && group.error().code == ErrorCode::kGroupIdNotFound;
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

io::Task<Try<Group>> try_describe_group(Client& client, std::string name, base::Instant until) {
  std::vector<ListedGroup> one{{.name = std::move(name)}};
  auto described = co_await describe_groups(client, std::move(one), until - client.now());
  co_return std::move(described.front());
}

}  // namespace

io::Task<std::vector<Try<Group>>> describe_groups(Client& client, std::vector<ListedGroup> groups,
                                                  base::Duration timeout) {
  std::vector<Try<Group>> results(groups.size());
  std::vector<Batch> batches = batches_of(groups, all_indexes(groups.size()));
  std::vector<Message> classic;
  classic.reserve(batches.size());
  for (const Batch& batch : batches)
    classic.push_back(message(batch.target, wire::DescribeGroupsRequest{.groups = batch.names}));
  auto arrivals = co_await send_all(client, std::move(classic), client.now() + timeout);
  take_groups<wire::DescribeGroupsResponse>(client, batches, arrivals, classic_group, results);

  // DescribeGroups does not know the groups of the consumer protocol.
  Indexes absent = all_indexes(groups.size());
  std::erase_if(absent, [&](std::size_t index) { return !is_not_found(results[index]); });
  batches = batches_of(groups, absent);
  std::vector<Message> consumer;
  consumer.reserve(batches.size());
  for (const Batch& batch : batches) {
    consumer.push_back(
        message(batch.target, wire::ConsumerGroupDescribeRequest{.group_ids = batch.names}));
  }
  arrivals = co_await send_all(client, std::move(consumer), client.now() + timeout);
  take_groups<wire::ConsumerGroupDescribeResponse>(client, batches, arrivals, consumer_group,
                                                   results);
  for (std::size_t i = 0; i < groups.size(); ++i) {
    const ListedGroup& group = groups[i];
    if (results[i]) {
      results[i]->coordinator =
          group.coordinator < 0 ? client.known_coordinator(group.name) : group.coordinator;
    } else if (results[i].error().kind == Error::Kind::kUnsupported ||
               results[i].error().code == ErrorCode::kUnsupportedVersion) {
      results[i] = not_found(group.name);  // This broker has no groups of the consumer protocol.
    }
  }
  co_return results;
}

io::Task<Try<Group>> describe_group(Client& client, std::string name) {
  co_return co_await client.retry(client.deadline(), [&](base::Instant until) {
    return try_describe_group(client, name, until);
  });
}

}  // namespace admin
