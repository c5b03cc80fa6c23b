// Reads the committed offsets of many groups, as cluster_reads.h declares. Before Kafka 3.0,
// FindCoordinator and OffsetFetch name one group, so many of those requests are sent in a row.
#include <utility>

#include "broker/link/sync/cluster_reads.h"
#include "common/admin/requests.h"
#include "common/meta/topic_name.h"
#include "common/wire/msg/describe_share_group_offsets_request.h"
#include "common/wire/msg/describe_share_group_offsets_response.h"
#include "common/wire/msg/find_coordinator_request.h"
#include "common/wire/msg/find_coordinator_response.h"
#include "common/wire/msg/offset_fetch_request.h"
#include "common/wire/msg/offset_fetch_response.h"

namespace broker {
namespace {

// RequireStable came with version 7, and from version 10 on topics are named only by their ID.
constexpr client::Versions kOffsetFetchOfOne{.min = 7, .max = 7};
constexpr client::Versions kOffsetFetchOfMany{.min = 8, .max = 9};
constexpr client::Versions kFindOneCoordinator{.min = 0, .max = 3};
constexpr client::Versions kFindManyCoordinators{.min = 4};
// Later versions also need the partitions' leaders, for the lag.
constexpr client::Versions kStartOffsetsOnly{.min = 0, .max = 0};

struct GroupRead {
  admin::ListedGroup group;
  client::Try<GroupOffsets> result;
};
using GroupReads = std::vector<GroupRead*>;

std::vector<GroupReads> split_group_reads(const GroupReads& reads, bool names_many) {
  const std::size_t count_max = names_many ? admin::kGroupsPerRequestMax : 1;
  std::vector<GroupReads> parts;
  for (GroupRead* read : reads) {
    if (parts.empty() || parts.back().size() == count_max) parts.emplace_back();
    parts.back().push_back(read);
  }
  return parts;
}

void fail_group_reads(const GroupReads& reads, const client::Error& error) {
  for (GroupRead* read : reads) read->result = std::unexpected(error);
}

void take_coordinators(const GroupReads& reads, const admin::Arrival& arrival, bool names_many) {
  auto response = admin::decode<wire::FindCoordinatorResponse>(arrival);
  if (!response) return fail_group_reads(reads, response.error());
  if (!names_many) {
    response->coordinators = {{.key = reads.front()->group.name,
                               .node_id = response->node_id,
                               .error_code = response->error_code}};
  }
  std::map<std::string_view, std::pair<wire::ErrorCode, std::int32_t>> found;
  for (const auto& each : response->coordinators) found[each.key] = {each.error_code, each.node_id};
  for (GroupRead* read : reads) {
    const auto missing = std::pair(wire::ErrorCode::kCoordinatorNotAvailable, -1);
    const auto [code, broker] = found.try_emplace(read->group.name, missing).first->second;
    read->group.coordinator = broker;
    if (code != wire::ErrorCode::kNone)
      read->result = std::unexpected(client::refusal("group " + read->group.name, code));
  }
}

io::Task<void> find_group_coordinators(client::Client& client, GroupReads reads,
                                       base::Instant until) {
  const auto connection = co_await client.connect(client::Target::any(), until);
  if (!connection) co_return fail_group_reads(reads, connection.error());
  const bool names_many =
      (*connection)
          ->common_version(wire::FindCoordinatorRequest::kApiKey, kFindManyCoordinators)
          .has_value();
  const std::vector<GroupReads> parts = split_group_reads(reads, names_many);
  std::vector<admin::Message> messages;
  for (const GroupReads& part : parts) {
    wire::FindCoordinatorRequest request{.key = part.front()->group.name};
    for (const GroupRead* read : part) request.coordinator_keys.push_back(read->group.name);
    messages.push_back(admin::message(client::Target::any(), std::move(request),
                                      names_many ? kFindManyCoordinators : kFindOneCoordinator));
  }
  const auto arrivals = co_await admin::send_all(client, std::move(messages), until);
  for (std::size_t i = 0; i < parts.size(); ++i)
    take_coordinators(parts[i], arrivals[i], names_many);
}

// `entry` is a group of a response, or a whole response of version 7.
template <class Entry>
client::Try<GroupOffsets> group_offsets_in(const std::string& group, const Entry& entry) {
  GroupOffsets offsets;
  // Share groups have no committed offsets.
  if (entry.error_code == wire::ErrorCode::kGroupIdNotFound) return offsets;
  if (entry.error_code != wire::ErrorCode::kNone)
    return std::unexpected(client::refusal("group " + group, entry.error_code));
  for (const auto& topic : entry.topics) {
    if (meta::why_bad_topic_name(topic.name)) continue;
    for (const auto& each : topic.partitions) {
      client::TopicPartition partition{topic.name, each.partition_index};
      if (each.error_code == wire::ErrorCode::kUnstableOffsetCommit) {
        offsets.unstable.insert(std::move(partition));
      } else if (each.error_code != wire::ErrorCode::kNone) {
        return std::unexpected(client::refusal("group " + group, each.error_code));
      } else if (each.committed_offset >= 0) {
        auto& offset = offsets.committed[partition];
        offset = {each.committed_offset, each.committed_leader_epoch, each.metadata.value_or("")};
        if constexpr (requires { each.moldau_is_followed; }) {
          if (each.moldau_is_followed) offsets.followed.insert(partition);
          offset.repeat_end = each.moldau_repeat_end;
          offsets.has_commits |= each.moldau_has_commits;
          if (each.moldau_repeat_start > 0)
            offsets.repeat_starts[partition] = each.moldau_repeat_start;
        }
      }
    }
  }
  return offsets;
}

void take_group_offsets(const GroupReads& reads, const admin::Arrival& arrival, bool names_many) {
  const auto response = admin::decode<wire::OffsetFetchResponse>(arrival);
  if (!response) return fail_group_reads(reads, response.error());
  if (!names_many) {
    reads.front()->result = group_offsets_in(reads.front()->group.name, *response);
    return;
  }
  std::map<std::string_view, const wire::OffsetFetchResponse::OffsetFetchResponseGroup*> entries;
  for (const auto& entry : response->groups) entries[entry.group_id] = &entry;
  for (GroupRead* read : reads) {
    const std::string& name = read->group.name;
    if (const auto entry = entries.find(name); entry != entries.end()) {
      read->result = group_offsets_in(name, *entry->second);
    } else {
      read->result = std::unexpected(admin::missing_from_response("group " + name));
    }
  }
}

io::Task<void> fetch_from_coordinator(client::Client& client, std::int32_t coordinator,
                                      GroupReads reads, bool as_stored, base::Instant until) {
  const auto target = client::Target::broker_id(coordinator);
  const auto connection = co_await client.connect(target, until);
  if (!connection) co_return fail_group_reads(reads, connection.error());
  const bool names_many =
      (*connection)
          ->common_version(wire::OffsetFetchRequest::kApiKey, kOffsetFetchOfMany)
          .has_value();
  const std::vector<GroupReads> parts = split_group_reads(reads, names_many);
  std::vector<admin::Message> messages;
  for (const GroupReads& part : parts) {
    wire::OffsetFetchRequest request{.group_id = part.front()->group.name,
                                     .topics = std::nullopt,
                                     .require_stable = true,
                                     .moldau_wants_followed = as_stored && names_many};
    for (const GroupRead* read : part)
      request.groups.push_back({.group_id = read->group.name, .topics = std::nullopt});
    messages.push_back(admin::message(target, std::move(request),
                                      names_many ? kOffsetFetchOfMany : kOffsetFetchOfOne));
  }
  const auto arrivals = co_await admin::send_all(client, std::move(messages), until);
  for (std::size_t i = 0; i < parts.size(); ++i)
    take_group_offsets(parts[i], arrivals[i], names_many);
}

client::Try<GroupOffsets> share_starts_in(const std::string& group, const admin::Arrival& arrival) {
  const auto response = admin::decode<wire::DescribeShareGroupOffsetsResponse>(arrival);
  if (!response) return std::unexpected(response.error());
  if (response->groups.size() != 1)
    return std::unexpected(admin::missing_from_response("group " + group));
  const auto& entry = response->groups.front();
  GroupOffsets offsets;
  if (entry.error_code == wire::ErrorCode::kGroupIdNotFound) return offsets;
  if (entry.error_code != wire::ErrorCode::kNone)
    return std::unexpected(client::refusal("group " + group, entry.error_code));
  for (const auto& topic : entry.topics) {
    if (meta::why_bad_topic_name(topic.topic_name)) continue;
    offsets.shared_topics.insert(topic.topic_name);
    for (const auto& each : topic.partitions) {
      const client::TopicPartition partition{topic.topic_name, each.partition_index};
      if (each.error_code != wire::ErrorCode::kNone) {
        offsets.unstable.insert(partition);
      } else if (each.start_offset >= 0) {
        offsets.committed[partition] = {.offset = each.start_offset};
        if (each.moldau_is_followed) offsets.followed.insert(partition);
      }
    }
  }
  return offsets;
}

io::Task<void> fetch_share_starts(client::Client& client, GroupRead* read, base::Instant until) {
  wire::DescribeShareGroupOffsetsRequest request;
  request.groups.push_back({.group_id = read->group.name, .topics = std::nullopt});
  const auto target = client::Target::broker_id(read->group.coordinator);
  const auto arrival = co_await admin::send(
      client, admin::message(target, std::move(request), kStartOffsetsOnly), until);
  read->result = share_starts_in(read->group.name, arrival);
  // A cluster that has share groups turned off still lists them.
  if (!read->result && (read->result.error().kind == client::Error::Kind::kUnsupported ||
                        read->result.error().code == wire::ErrorCode::kUnsupportedVersion)) {
    read->result = GroupOffsets{.is_unsupported = true};
  }
}

}  // namespace

io::Task<std::vector<client::Try<GroupOffsets>>> read_group_offsets(
    client::Client& client, std::vector<admin::ListedGroup> groups, OffsetView view) {
  const base::Instant until = client.deadline();
  std::vector<GroupRead> reads;
  reads.reserve(groups.size());
  GroupReads unplaced;
  for (admin::ListedGroup& group : groups) {
    reads.push_back({.group = std::move(group)});
    if (reads.back().group.coordinator < 0) unplaced.push_back(&reads.back());
  }
  if (!unplaced.empty()) co_await find_group_coordinators(client, std::move(unplaced), until);

  std::map<std::int32_t, GroupReads> by_coordinator;
  std::vector<io::Task<void>> tasks;
  for (GroupRead& read : reads) {
    if (!read.result) continue;
    if (is_share_group(read.group)) {
      tasks.push_back(fetch_share_starts(client, &read, until));
    } else {
      by_coordinator[read.group.coordinator].push_back(&read);
    }
  }
  for (auto& [coordinator, part] : by_coordinator)
    tasks.push_back(fetch_from_coordinator(client, coordinator, std::move(part),
                                           view == OffsetView::kStored, until));
  co_await admin::run_all(std::move(tasks));

  std::vector<client::Try<GroupOffsets>> results;
  results.reserve(reads.size());
  for (GroupRead& read : reads) {
    if (read.result) read.result->coordinator = read.group.coordinator;
    results.push_back(std::move(read.result));
  }
  co_return results;
}

}  // namespace broker
