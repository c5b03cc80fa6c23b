#include "common/admin/share_groups.h"

#include <algorithm>
#include <utility>

#include "common/admin/group_batches.h"
#include "common/wire/msg/alter_share_group_offsets_request.h"
#include "common/wire/msg/alter_share_group_offsets_response.h"
#include "common/wire/msg/delete_share_group_offsets_request.h"
#include "common/wire/msg/delete_share_group_offsets_response.h"
#include "common/wire/msg/describe_share_group_offsets_request.h"
#include "common/wire/msg/describe_share_group_offsets_response.h"
#include "common/wire/msg/moldau_share_describe_request.h"
#include "common/wire/msg/moldau_share_describe_response.h"

namespace admin {
namespace {

using wire::ErrorCode;
using StartOffsets = wire::DescribeShareGroupOffsetsResponse;
using DescribedWindows = wire::MoldauShareDescribeResponse;

// These are the protocol's numbers for the states of a record.
constexpr std::int8_t kWireStateAcquired = 1;
constexpr std::int8_t kWireStateArchiving = 3;

Try<GroupOffsets> start_offsets_in(
    const StartOffsets::DescribeShareGroupOffsetsResponseGroup& entry) {
  GroupOffsets offsets;
  if (entry.error_code == ErrorCode::kGroupIdNotFound) return offsets;
  if (auto good = accepted("group " + entry.group_id, entry.error_code, entry.error_message); !good)
    return std::unexpected(std::move(good.error()));
  for (const auto& topic : entry.topics) {
    for (const auto& each : topic.partitions) {
      PartitionLag& partition = offsets[{topic.topic_name, each.partition_index}];
      partition.error = each.error_code;
      if (each.error_code != ErrorCode::kNone || each.start_offset < 0) continue;
      partition.committed = each.start_offset;
      if (each.lag >= 0) partition.reported_lag = each.lag;
    }
  }
  return offsets;
}

io::Task<Try<GroupOffsets>> try_fetch_start_offsets(Client& client, std::string group,
                                                    bool needs_all, base::Instant until) {
  std::vector<ListedGroup> one{{.name = std::move(group)}};
  auto results = co_await fetch_start_offsets_of(client, std::move(one), until - client.now());
  Try<GroupOffsets>& offsets = results.front();
  if (offsets && needs_all) {
    if (auto whole = check_start_offsets(*offsets); !whole)
      co_return std::unexpected(whole.error());
  }
  co_return std::move(offsets);
}

InFlightRange in_flight_range(const DescribedWindows::Range& entry) {
  using enum InFlightRange::State;
  InFlightRange range{.first_offset = entry.first_offset,
                      .last_offset = entry.last_offset,
                      .state = entry.remaining_ms > 0 ? kDelayed : kAvailable,
                      .delivery_count = entry.delivery_count,
                      .member_id = entry.member_id,
                      .client_id = entry.client_id,
                      .host = entry.client_host};
  if (entry.delivery_state == kWireStateAcquired) range.state = kAcquired;
  if (entry.delivery_state == kWireStateArchiving) range.state = kArchiving;
  if (range.state == kAcquired || range.state == kDelayed) range.remaining_ms = entry.remaining_ms;
  return range;
}

void take_windows(const Arrival& arrival, const std::map<base::Uuid, std::string>& names,
                  const std::string& group, ShareWindows& result) {
  const auto response = decode<DescribedWindows>(arrival);
  const Try<void> good =
      response ? accepted("group " + group, response->error_code, response->error_message)
               : std::unexpected(response.error());
  if (!good) {
    if (good.error().kind != Error::Kind::kUnsupported) result.errors.push_back(good.error());
    return;
  }
  for (const auto& topic : response->responses) {
    const auto name = names.find(topic.topic_id);
    if (name == names.end()) continue;
    for (const auto& each : topic.partitions) {
      if (each.error_code != ErrorCode::kNone) {
        result.errors.push_back(
            client::refusal(client::partition_name(name->second, each.partition_index),
                            each.error_code, each.error_message));
        // A partition whose next record cannot be read has a window too.
        if (each.start_offset < 0) continue;
      }
      ShareWindow& window = result.partitions[{name->second, each.partition_index}];
      window.counts = {each.available_count, each.delayed_count, each.acquired_count,
                       each.archiving_count};
      window.dead_letter_error = each.dead_letter_error;
      window.is_full = each.is_full;
      if (each.oldest_age_ms >= 0) window.oldest_age_ms = each.oldest_age_ms;
      window.removed_count = each.removed_count;
      for (const auto& range : each.ranges) window.ranges.push_back(in_flight_range(range));
    }
  }
}

}  // namespace

io::Task<std::vector<Try<GroupOffsets>>> fetch_start_offsets_of(Client& client,
                                                                std::vector<ListedGroup> groups,
                                                                base::Duration timeout) {
  const std::vector<Batch> batches = batches_of(groups, all_indexes(groups.size()));
  std::vector<Message> messages;
  messages.reserve(batches.size());
  for (const Batch& batch : batches) {
    wire::DescribeShareGroupOffsetsRequest request;
    for (const std::string& name : batch.names)
      request.groups.push_back({.group_id = name, .topics = std::nullopt});
    messages.push_back(message(batch.target, std::move(request)));
  }
  const auto arrivals = co_await send_all(client, std::move(messages), client.now() + timeout);
  std::vector<Try<GroupOffsets>> results(groups.size());
  take_groups<StartOffsets>(client, batches, arrivals, start_offsets_in, results);
  co_return results;
}

Try<void> check_start_offsets(const GroupOffsets& offsets) {
  for (const auto& [where, partition] : offsets) {
    if (partition.error == ErrorCode::kNone) continue;
    return accepted("start offset of " + client::partition_name(where.first, where.second),
                    partition.error);
  }
  return {};
}

io::Task<Try<GroupOffsets>> fetch_start_offsets(Client& client, std::string group) {
  co_return co_await client.retry(client.deadline(), [&](base::Instant until) {
    return try_fetch_start_offsets(client, group, false, until);
  });
}

io::Task<Try<GroupOffsets>> fetch_all_start_offsets(Client& client, std::string group) {
  co_return co_await client.retry(client.deadline(), [&](base::Instant until) {
    return try_fetch_start_offsets(client, group, true, until);
  });
}

io::Task<Try<void>> alter_start_offsets(Client& client, std::string group,
                                        client::Positions offsets) {
  wire::AlterShareGroupOffsetsRequest request{.group_id = group};
  for (const auto& [where, offset] : offsets) {
    if (request.topics.empty() || request.topics.back().topic_name != where.first)
      request.topics.push_back({.topic_name = where.first});
    request.topics.back().partitions.push_back({where.second, offset});
  }
  const auto check = [&](const wire::AlterShareGroupOffsetsResponse& response) {
    for (const auto& topic : response.responses) {
      for (const auto& each : topic.partitions) {
        if (each.error_code == ErrorCode::kNone || response.error_code != ErrorCode::kNone)
          continue;
        return accepted(client::partition_name(topic.topic_name, each.partition_index),
                        each.error_code, each.error_message);
      }
    }
    return accepted("group " + group, response.error_code, response.error_message);
  };
  const auto response = co_await client.call<wire::AlterShareGroupOffsetsResponse>(
      Target::coordinator(group), std::move(request), check);
  if (!response) co_return std::unexpected(response.error());
  co_return Try<void>();
}

io::Task<Try<void>> delete_start_offsets(Client& client, std::string group, std::string topic) {
  wire::DeleteShareGroupOffsetsRequest request{.group_id = group, .topics = {{topic}}};
  const auto check = [&](const wire::DeleteShareGroupOffsetsResponse& response) -> Try<void> {
    if (response.error_code != ErrorCode::kNone)
      return accepted("group " + group, response.error_code, response.error_message);
    if (response.responses.empty()) return std::unexpected(missing_from_response("topic " + topic));
    const auto& result = response.responses.front();
    return accepted("topic " + topic, result.error_code, result.error_message);
  };
  const auto response = co_await client.call<wire::DeleteShareGroupOffsetsResponse>(
      Target::coordinator(group), std::move(request), check);
  if (!response) co_return std::unexpected(response.error());
  co_return Try<void>();
}

std::string_view name_of(InFlightRange::State state) {
  switch (state) {
    case InFlightRange::State::kAvailable:
      return "available";
    case InFlightRange::State::kDelayed:
      return "delayed";
    case InFlightRange::State::kAcquired:
      return "acquired";
    case InFlightRange::State::kArchiving:
      return "archiving";
  }
  return "";
}

const ShareWindow* ShareWindows::find(const TopicPartition& partition) const {
  const auto found = partitions.find(partition);
  return found == partitions.end() ? nullptr : &found->second;
}

std::optional<InFlightCounts> ShareWindows::total() const {
  if (partitions.empty()) return std::nullopt;
  InFlightCounts sum;
  for (const auto& [where, window] : partitions) {
    sum.available += window.counts.available;
    sum.delayed += window.counts.delayed;
    sum.acquired += window.counts.acquired;
    sum.archiving += window.counts.archiving;
  }
  return sum;
}

std::optional<std::string> ShareWindows::dead_letter_error() const {
  for (const auto& [where, window] : partitions) {
    if (window.dead_letter_error) return window.dead_letter_error;
  }
  return std::nullopt;
}

std::optional<std::int64_t> ShareWindows::oldest_age_ms() const {
  std::optional<std::int64_t> oldest;
  for (const auto& [where, window] : partitions) oldest = std::max(oldest, window.oldest_age_ms);
  return oldest;
}

std::int64_t ShareWindows::removed_count() const {
  std::int64_t count = 0;
  for (const auto& [where, window] : partitions) count += window.removed_count;
  return count;
}

std::optional<std::string> ShareWindows::stall() const {
  const auto is_full = [](const auto& each) { return each.second.is_full; };
  const auto first = std::ranges::find_if(partitions, is_full);
  if (first == partitions.end()) return std::nullopt;
  const auto& [where, window] = *first;
  std::string text = client::partition_name(where.first, where.second) +
                     " has reached share.partition.max.record.locks with " +
                     std::to_string(window.counts.acquired) + " acquired, " +
                     std::to_string(window.counts.delayed) + " delayed, " +
                     std::to_string(window.counts.available) + " available and " +
                     std::to_string(window.counts.archiving) + " archiving records";
  const auto count = std::ranges::count_if(partitions, is_full);
  if (count > 1) text += " (" + std::to_string(count) + " partitions are at that limit)";
  return text;
}

std::map<std::string, std::int64_t> ShareWindows::held_by_members() const {
  std::map<std::string, std::int64_t> held;
  for (const auto& [where, window] : partitions) {
    for (const InFlightRange& range : window.ranges) {
      if (range.state == InFlightRange::State::kAcquired && range.member_id)
        held[*range.member_id] += range.last_offset - range.first_offset + 1;
    }
  }
  return held;
}

io::Task<ShareWindows> describe_share_windows(Client& client, const Group& group,
                                              base::Duration timeout) {
  ShareWindows result;
  std::vector<std::string> topics;
  for (const auto& [where, partition] : group.partitions) {
    if (topics.empty() || topics.back() != where.first) topics.push_back(where.first);
  }
  if (!group.is_share() || topics.empty()) co_return result;
  const auto metadata = co_await fetch_metadata(client, std::move(topics), timeout);
  if (!metadata) co_return ShareWindows{.errors = {metadata.error()}};
  std::map<base::Uuid, std::string> names;
  std::map<std::int32_t, wire::MoldauShareDescribeRequest> requests;
  for (const TopicMetadata& topic : metadata->topics) {
    const std::string& name = names[topic.topic_id] = topic.name.value_or("");
    for (const PartitionMetadata& partition : topic.partitions) {
      if (!group.partitions.contains({name, partition.partition_index})) continue;
      if (is_offline(partition)) {
        result.errors.push_back(
            client::refusal(client::partition_name(name, partition.partition_index),
                            ErrorCode::kLeaderNotAvailable));
        continue;
      }
      auto& asked = requests[partition.leader_id].topics;
      if (asked.empty() || asked.back().topic_id != topic.topic_id)
        asked.push_back({.topic_id = topic.topic_id});
      asked.back().partitions.push_back(partition.partition_index);
    }
  }
  std::vector<Message> messages;
  for (auto& [leader, request] : requests) {
    request.group_id = group.name;
    messages.push_back(message(Target::broker_id(leader), std::move(request)));
  }
  const auto arrivals = co_await send_all(client, std::move(messages), client.now() + timeout);
  for (const Arrival& arrival : arrivals) take_windows(arrival, names, group.name, result);
  co_return result;
}

}  // namespace admin
