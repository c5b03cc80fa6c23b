#include "common/admin/groups.h"

#include <algorithm>
#include <numeric>

#include "common/wire/msg/consumer_group_describe_request.h"
#include "common/wire/msg/consumer_group_describe_response.h"
#include "common/wire/msg/consumer_protocol_assignment.h"
#include "common/wire/msg/delete_groups_request.h"
#include "common/wire/msg/delete_groups_response.h"
#include "common/wire/msg/describe_groups_request.h"
#include "common/wire/msg/describe_groups_response.h"
#include "common/wire/msg/list_groups_request.h"
#include "common/wire/msg/list_groups_response.h"
#include "common/wire/msg/offset_fetch_request.h"
#include "common/wire/msg/offset_fetch_response.h"

namespace admin {
namespace {

using wire::ErrorCode;
using Indexes = std::vector<std::size_t>;

// The groups of one request.
struct Batch {
  Target target;
  std::vector<std::string> names;
  Indexes indexes;  // They say where each group is in the caller's list.
};

Indexes all_indexes(std::size_t count) {
  Indexes indexes(count);
  std::iota(indexes.begin(), indexes.end(), std::size_t{0});
  return indexes;
}

std::vector<Batch> batches_of(const std::vector<ListedGroup>& groups, const Indexes& wanted) {
  std::vector<Batch> batches;
  std::map<std::int32_t, std::size_t> open;  // It has each coordinator's latest batch.
  for (const std::size_t index : wanted) {
    const ListedGroup& group = groups[index];
    const auto [entry, is_new] = open.try_emplace(group.coordinator);
    if (is_new || group.coordinator < 0 ||
        batches[entry->second].names.size() == kGroupsPerRequestMax) {
      entry->second = batches.size();
      batches.push_back({.target = group.coordinator < 0 ? Target::coordinator(group.name)
                                                         : Target::broker_id(group.coordinator)});
    }
    batches[entry->second].names.push_back(group.name);
    batches[entry->second].indexes.push_back(index);
  }
  return batches;
}

// Stores a result for each group of each batch. A response may list its groups in any order.
template <class Response, class Entry, class Result>
void take_groups(Client& client, const std::vector<Batch>& batches,
                 const std::vector<Arrival>& arrivals, Try<Result> (*convert)(const Entry&),
                 std::vector<Try<Result>>& results) {
  for (std::size_t at = 0; at < batches.size(); ++at) {
    const Batch& batch = batches[at];
    const auto response = decode<Response>(arrivals[at]);
    std::map<std::string_view, const Entry*> entries;
    if (response) {
      for (const Entry& entry : response->groups) entries[entry.group_id] = &entry;
    }
    for (std::size_t i = 0; i < batch.names.size(); ++i) {
      Try<Result>& result = results[batch.indexes[i]];
      if (const auto entry = entries.find(batch.names[i]); entry != entries.end()) {
        result = convert(*entry->second);
      } else {
        result = std::unexpected(response ? missing_from_response("group " + batch.names[i])
                                          : response.error());
      }
      if (!result) client.forget_after(batch.target, result.error());
    }
  }
}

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

Try<client::CommittedOffsets> committed_offsets(
    const wire::OffsetFetchResponse::OffsetFetchResponseGroup& entry) {
  if (auto good = accepted("group " + entry.group_id, entry.error_code); !good)
    return std::unexpected(std::move(good.error()));
  client::CommittedOffsets committed;
  for (const auto& topic : entry.topics) {
    for (const auto& partition : topic.partitions) {
      if (partition.error_code != ErrorCode::kNone) {
        return std::unexpected(client::refusal(
            client::partition_name(topic.name, partition.partition_index), partition.error_code));
      }
      if (partition.committed_offset < 0) continue;
      committed[{topic.name, partition.partition_index}] = {
          .offset = partition.committed_offset,
          .leader_epoch = partition.committed_leader_epoch,
          .metadata = partition.metadata.value_or("")};
    }
  }
  return committed;
}

io::Task<Try<Group>> try_describe_group(Client& client, std::string name, base::Instant until) {
  std::vector<ListedGroup> one{{.name = std::move(name)}};
  auto described = co_await describe_groups(client, std::move(one), until - client.now());
  co_return std::move(described.front());
}

}  // namespace

io::Task<Try<GroupListing>> list_groups(Client& client, std::vector<std::string> states,
                                        base::Duration timeout) {
  const auto metadata = co_await fetch_metadata(client, std::vector<std::string>(), timeout);
  if (!metadata) co_return std::unexpected(metadata.error());
  client::Versions versions;
  if (!states.empty()) versions.min = 4;
  const wire::ListGroupsRequest request{.states_filter = std::move(states)};
  std::vector<Message> messages;
  messages.reserve(metadata->brokers.size());
  for (const auto& broker : metadata->brokers)
    messages.push_back(message(Target::broker_id(broker.node_id), request, versions));
  const auto arrivals = co_await send_all(client, std::move(messages), client.now() + timeout);
  GroupListing listing;
  for (std::size_t i = 0; i < arrivals.size(); ++i) {
    const std::int32_t broker = metadata->brokers[i].node_id;
    auto response = decode<wire::ListGroupsResponse>(arrivals[i]);
    const Try<void> good =
        response ? accepted("groups of broker " + std::to_string(broker), response->error_code)
                 : std::unexpected(response.error());
    if (!good) listing.errors.push_back(good.error());
    if (!response) continue;
    for (auto& group : response->groups) {
      listing.groups.push_back({std::move(group.group_id), std::move(group.group_type),
                                std::move(group.protocol_type), std::move(group.group_state),
                                broker});
    }
  }
  // While a coordinator moves, two brokers can list the same group.
  std::ranges::sort(listing.groups, {}, &ListedGroup::name);
  const auto repeated = std::ranges::unique(listing.groups, {}, &ListedGroup::name);
  listing.groups.erase(repeated.begin(), repeated.end());
  co_return listing;
}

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

io::Task<std::vector<Try<client::CommittedOffsets>>> fetch_committed_of(
    Client& client, std::vector<ListedGroup> groups, base::Duration timeout) {
  wire::OffsetFetchRequest::OffsetFetchRequestGroup wanted;
  wanted.topics.reset();
  const std::vector<Batch> batches = batches_of(groups, all_indexes(groups.size()));
  std::vector<Message> messages;
  messages.reserve(batches.size());
  for (const Batch& batch : batches) {
    wire::OffsetFetchRequest request;
    request.groups.assign(batch.names.size(), wanted);
    for (std::size_t i = 0; i < batch.names.size(); ++i)
      request.groups[i].group_id = batch.names[i];
    // From version 10 on, topics are named only by their ID.
    messages.push_back(message(batch.target, std::move(request), {.min = 8, .max = 9}));
  }
  const auto arrivals = co_await send_all(client, std::move(messages), client.now() + timeout);
  std::vector<Try<client::CommittedOffsets>> results(groups.size());
  take_groups<wire::OffsetFetchResponse>(client, batches, arrivals, committed_offsets, results);
  co_return results;
}

std::optional<std::int64_t> PartitionLag::lag() const {
  if (!committed || !end) return std::nullopt;
  return std::max<std::int64_t>(*end - *committed, 0);
}

const Member* Group::member_of(const PartitionLag& partition) const {
  return partition.member ? &members[*partition.member] : nullptr;
}

std::int64_t Group::total_lag() const {
  std::int64_t total = 0;
  for (const auto& [where, partition] : partitions) total += partition.lag().value_or(0);
  return total;
}

std::int64_t Group::unknown_lags() const {
  return std::ranges::count_if(
      partitions, [](const auto& each) { return each.second.committed && !each.second.end; });
}

std::optional<std::int64_t> lag_of(const client::CommittedOffsets& committed,
                                   const PartitionOffsets& ends) {
  std::optional<std::int64_t> sum;
  for (const auto& [where, position] : committed) {
    const auto lag = PartitionLag{.committed = position.offset, .end = ends.find(where)}.lag();
    if (!lag) return std::nullopt;
    sum = sum.value_or(0) + *lag;
  }
  return sum;
}

io::Task<Try<Group>> describe_group(Client& client, std::string name) {
  co_return co_await client.retry(client.deadline(), [&](base::Instant until) {
    return try_describe_group(client, name, until);
  });
}

io::Task<Try<Group>> describe_with_lag(Client& client, std::string name, base::Duration timeout) {
  Try<Group> group = co_await describe_group(client, name);
  if (!group) co_return group;
  const auto committed = co_await client::fetch_committed(client, name, false);
  if (!committed) co_return std::unexpected(committed.error());
  for (const auto& [where, position] : *committed)
    group->partitions[where].committed = position.offset;
  for (std::size_t i = 0; i < group->members.size(); ++i) {
    for (const auto& [topic, partitions] : group->members[i].assignment) {
      for (const std::int32_t partition : partitions)
        group->partitions[{topic, partition}].member = i;
    }
  }
  std::set<TopicPartition> wanted;
  for (const auto& [where, partition] : group->partitions) wanted.insert(where);
  PartitionOffsets ends = co_await fetch_ends(client, std::move(wanted), timeout);
  for (auto& [where, partition] : group->partitions) partition.end = ends.find(where);
  group->errors = std::move(ends.errors);
  co_return group;
}

io::Task<Try<void>> delete_group(Client& client, std::string name) {
  wire::DeleteGroupsRequest request;
  request.groups_names = {name};
  const auto check = [&](const wire::DeleteGroupsResponse& response) -> Try<void> {
    if (response.results.empty()) return std::unexpected(missing_from_response("group " + name));
    const auto& result = response.results.front();
    return accepted("group " + name, result.error_code, result.error_message);
  };
  const auto response = co_await client.call<wire::DeleteGroupsResponse>(Target::coordinator(name),
                                                                         std::move(request), check);
  if (!response) co_return std::unexpected(response.error());
  co_return Try<void>();
}

}  // namespace admin
