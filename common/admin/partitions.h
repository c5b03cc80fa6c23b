// Asks about the partitions of many topics, with one request for each broker. A broker that does
// not answer leaves a gap and a reason, and fails nothing else.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/admin/limits.h"
#include "common/admin/requests.h"
#include "common/client/offsets.h"
#include "common/client/record.h"

namespace admin {

using client::TopicPartition;
using TopicMetadata = wire::MetadataResponse::MetadataResponseTopic;
using PartitionMetadata = wire::MetadataResponse::MetadataResponsePartition;

inline bool is_offline(const PartitionMetadata& partition) { return partition.leader_id < 0; }
inline bool is_under_replicated(const PartitionMetadata& partition) {
  return partition.isr_nodes.size() < partition.replica_nodes.size();
}

// Returns when `timeout` ends, or the client's deadline if that comes first.
base::Instant end_of(const Client& client, base::Duration timeout);

// Does what Client::metadata() does, but turns to another broker if the first is silent for
// `timeout`.
io::Task<Try<wire::MetadataResponse>> fetch_metadata(Client& client, Client::TopicNames topics,
                                                     base::Duration timeout = kBrokerTimeout);

// The leader of each partition, or -1.
using Leaders = std::map<TopicPartition, std::int32_t>;

struct PartitionOffsets {
  std::map<TopicPartition, std::int64_t> offsets;
  std::vector<Error> errors;  // They say why offsets are missing.

  std::optional<std::int64_t> find(const TopicPartition& partition) const;
};

// `timestamp` is client::kEarliest or client::kLatest.
io::Task<PartitionOffsets> list_offsets_of(Client& client, Leaders leaders, std::int64_t timestamp,
                                           base::Duration timeout = kBrokerTimeout);

// Finds the leaders, and asks them for the high watermarks. A partition that no longer exists has
// neither an offset nor an error.
io::Task<PartitionOffsets> fetch_ends(Client& client, std::set<TopicPartition> partitions,
                                      base::Duration timeout = kBrokerTimeout);

using ReplicaSizes = std::map<TopicPartition, std::int64_t>;

// One of a broker's log directories.
struct Disk {
  std::string path;
  wire::ErrorCode error = wire::ErrorCode::kNone;
  std::optional<std::int64_t> total_bytes;
  std::optional<std::int64_t> usable_bytes;
  ReplicaSizes replicas;  // A copy that is moving here from another directory is not included.
};
using Disks = std::vector<Disk>;

// The partitions of each topic. Without a value, it selects all partitions.
using PartitionSelection = std::optional<std::map<std::string, std::vector<std::int32_t>>>;

// Returns the disks of each broker, with those of the selected replicas that they hold.
io::Task<std::map<std::int32_t, Try<Disks>>> describe_log_dirs(
    Client& client, std::vector<std::int32_t> brokers, PartitionSelection selection,
    base::Duration timeout = kBrokerTimeout);

}  // namespace admin
