#include "common/admin/partitions.h"

#include <algorithm>

#include "common/wire/msg/describe_log_dirs_request.h"
#include "common/wire/msg/describe_log_dirs_response.h"
#include "common/wire/msg/list_offsets_request.h"
#include "common/wire/msg/list_offsets_response.h"
#include "common/wire/msg/metadata_request.h"

namespace admin {
namespace {

std::vector<Message> offset_requests(const Client& client, const Leaders& leaders,
                                     std::int64_t timestamp) {
  std::map<std::int32_t, wire::ListOffsetsRequest> requests;
  for (const auto& [where, leader] : leaders) {
    auto& topics = requests[leader].topics;
    if (topics.empty() || topics.back().name != where.first)
      topics.emplace_back().name = where.first;
    topics.back().partitions.push_back({.partition_index = where.second, .timestamp = timestamp});
  }
  std::vector<Message> messages;
  for (auto& [leader, request] : requests) {
    request.replica_id = -1;
    request.timeout_ms = client.timeout_ms();
    messages.push_back(message(Target::broker_id(leader), std::move(request)));
  }
  return messages;
}

// Returns the partitions whose leader may know better in a moment. If `is_last` is true, their
// errors are final.
Leaders take_offsets(const wire::ListOffsetsResponse& response, const Leaders& asked, bool is_last,
                     PartitionOffsets& result) {
  Leaders again;
  for (const auto& topic : response.topics) {
    for (const auto& partition : topic.partitions) {
      const auto entry = asked.find({topic.name, partition.partition_index});
      if (entry == asked.end()) continue;
      if (partition.error_code == wire::ErrorCode::kNone) {
        if (partition.offset >= 0) result.offsets[entry->first] = partition.offset;
      } else if (wire::retriable(partition.error_code) && !is_last) {
        again.insert(*entry);
      } else {
        result.errors.push_back(client::refusal(
            client::partition_name(topic.name, partition.partition_index), partition.error_code));
      }
    }
  }
  return again;
}

Try<Disks> disks_in(const Arrival& arrival, std::int32_t broker) {
  const auto response = decode<wire::DescribeLogDirsResponse>(arrival);
  if (!response) return std::unexpected(response.error());
  if (auto good = accepted("broker " + std::to_string(broker), response->error_code); !good)
    return std::unexpected(std::move(good.error()));
  Disks disks;
  for (const auto& directory : response->results) {
    Disk& disk = disks.emplace_back(Disk{.path = directory.log_dir, .error = directory.error_code});
    if (directory.total_bytes >= 0) disk.total_bytes = directory.total_bytes;
    if (directory.usable_bytes >= 0) disk.usable_bytes = directory.usable_bytes;
    for (const auto& topic : directory.topics) {
      for (const auto& partition : topic.partitions) {
        if (partition.is_future_key) continue;
        disk.replicas[{topic.name, partition.partition_index}] = partition.partition_size;
      }
    }
  }
  return disks;
}

}  // namespace

base::Instant end_of(const Client& client, base::Duration timeout) {
  return std::min(client.deadline(), client.now() + timeout);
}

io::Task<Try<wire::MetadataResponse>> fetch_metadata(Client& client, Client::TopicNames topics,
                                                     base::Duration timeout) {
  wire::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.topics.reset();
  if (topics) {
    auto& wanted = request.topics.emplace();
    for (const std::string& name : *topics) wanted.emplace_back().name = name;
  }
  // From version 4 on, a request can forbid the broker to create the topics.
  auto response = decode<wire::MetadataResponse>(co_await send(
      client, message(Target::any(), std::move(request), {.min = 4}), end_of(client, timeout)));
  if (response && response->error_code == wire::ErrorCode::kNone) co_return response;
  if (!response &&
      (!response.error().retriable || response.error().kind == Error::Kind::kCancelled))
    co_return response;
  co_return co_await client.metadata(std::move(topics));
}

std::optional<std::int64_t> PartitionOffsets::find(const TopicPartition& partition) const {
  const auto found = offsets.find(partition);
  return found == offsets.end() ? std::nullopt : std::optional(found->second);
}

io::Task<PartitionOffsets> list_offsets_of(Client& client, Leaders leaders, std::int64_t timestamp,
                                           base::Duration timeout) {
  PartitionOffsets result;
  for (const auto& [where, leader] : leaders) {
    if (leader >= 0) continue;
    result.errors.push_back(
        {.what = client::partition_name(where.first, where.second) + " has no leader",
         .code = wire::ErrorCode::kLeaderNotAvailable});
  }
  std::erase_if(leaders, [](const auto& each) { return each.second < 0; });
  const base::Instant until = end_of(client, timeout);
  for (int attempt = 1; !leaders.empty(); ++attempt) {
    const auto arrivals =
        co_await send_all(client, offset_requests(client, leaders, timestamp), until);
    // A request that cannot be answered in time would break its connection.
    const bool is_last =
        attempt == kLeaderAttemptsMax || client.now() + 4 * client::kRetryPauseMin >= until;
    Leaders again;
    for (const Arrival& arrival : arrivals) {
      if (const auto response = decode<wire::ListOffsetsResponse>(arrival)) {
        again.merge(take_offsets(*response, leaders, is_last, result));
      } else {
        result.errors.push_back(response.error());
      }
    }
    leaders = std::move(again);
    if (!leaders.empty() && !co_await client.pause(client::kRetryPauseMin)) break;
  }
  co_return result;
}

io::Task<PartitionOffsets> fetch_ends(Client& client, std::set<TopicPartition> partitions,
                                      base::Duration timeout) {
  if (partitions.empty()) co_return PartitionOffsets();
  std::vector<std::string> topics;
  for (const auto& [topic, partition] : partitions) {
    if (topics.empty() || topics.back() != topic) topics.push_back(topic);
  }
  const auto metadata = co_await fetch_metadata(client, std::move(topics), timeout);
  if (!metadata) co_return PartitionOffsets{.errors = {metadata.error()}};
  Leaders leaders;
  for (const TopicMetadata& topic : metadata->topics) {
    for (const PartitionMetadata& partition : topic.partitions) {
      TopicPartition where{topic.name.value_or(""), partition.partition_index};
      if (partitions.contains(where)) leaders.emplace(std::move(where), partition.leader_id);
    }
  }
  co_return co_await list_offsets_of(client, std::move(leaders), client::kLatest, timeout);
}

io::Task<std::map<std::int32_t, Try<Disks>>> describe_log_dirs(Client& client,
                                                               std::vector<std::int32_t> brokers,
                                                               PartitionSelection selection,
                                                               base::Duration timeout) {
  wire::DescribeLogDirsRequest request;
  request.topics.reset();
  if (selection) {
    // A broker leaves out the partitions that it does not have, so all get the same request.
    auto& topics = request.topics.emplace();
    for (auto& [name, partitions] : *selection) {
      topics.emplace_back().topic = name;
      topics.back().partitions = std::move(partitions);
    }
  }
  std::vector<Message> messages;
  messages.reserve(brokers.size());
  for (const std::int32_t id : brokers) messages.push_back(message(Target::broker_id(id), request));
  const auto arrivals = co_await send_all(client, std::move(messages), end_of(client, timeout));
  std::map<std::int32_t, Try<Disks>> disks;
  for (std::size_t i = 0; i < brokers.size(); ++i)
    disks.emplace(brokers[i], disks_in(arrivals[i], brokers[i]));
  co_return disks;
}

}  // namespace admin
