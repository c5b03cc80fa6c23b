#include "broker/replication/replica_read.h"

#include <algorithm>
#include <utility>

#include "broker/replication/broker_peers.h"
#include "common/wire/msg/fetch_request.h"
#include "common/wire/msg/fetch_response.h"

namespace broker {
namespace {

constexpr std::int32_t kReplicaReadBytes = 1 << 20;

ReplicaRead replica_read_of(const wire::FetchResponse& response) {
  using Kind = ReplicaRead::Kind;
  if (response.responses.empty() || response.responses.front().partitions.empty()) {
    return {.kind = Kind::kNoAnswer, .why = "its answer is empty"};
  }
  const auto& data = response.responses.front().partitions.front();
  ReplicaRead read{.kind = Kind::kRecords,
                   .records = {data.records.bytes.begin(), data.records.bytes.end()},
                   .log_start = base::Offset(data.log_start_offset),
                   .high_watermark = base::Offset(data.high_watermark),
                   .next_offset = base::Offset(response.moldau_replica.next_offset),
                   .marks = {.clean_end = base::Offset(response.moldau_replica.clean_end),
                             .removed_end = base::Offset(response.moldau_replica.removed_end)}};
  if (data.moldau_copied_offset >= 0) read.copied = base::Offset(data.moldau_copied_offset);
  for (const auto& txn : response.moldau_replica.open_transactions)
    read.open.push_back({base::ProducerId(txn.producer_id), base::Offset(txn.first_offset)});
  if (data.aborted_transactions) {
    for (const auto& txn : *data.aborted_transactions) {
      read.aborted.push_back({.producer_id = base::ProducerId(txn.producer_id),
                              .first_offset = base::Offset(txn.first_offset)});
    }
  }
  if (data.error_code != wire::ErrorCode::kNone) {
    read.kind = Kind::kRefused;
    read.cannot_read = data.error_code == wire::ErrorCode::kKafkaStorageError;
    read.why = "it answers " + std::string(name(data.error_code));
  } else if (read.records.empty()) {
    read.kind = Kind::kAtEnd;
    read.why = "it has no committed records at that offset";
  }
  return read;
}

enum class ReadBound : std::uint8_t { kLastStable, kHighWatermark, kLogEnd };

void fetch_from_replica(Node& node, base::BrokerId broker, const Partition& partition,
                        base::Offset from, ReadBound bound,
                        std::move_only_function<void(ReplicaRead)> done) {
  wire::FetchRequest request;
  request.isolation_level = bound == ReadBound::kLastStable ? 1 : 0;
  request.moldau_fills_gap = bound == ReadBound::kLogEnd;
  request.replica_state.replica_id = -1;
  request.session_epoch = -1;
  request.max_bytes = std::min(kReplicaReadBytes, node.config.replica_fetch_response_max_bytes);
  auto& topic = request.topics.emplace_back();
  topic.topic_id = partition.topic_id();
  auto& wanted = topic.partitions.emplace_back();
  wanted.partition = partition.index();
  wanted.current_leader_epoch = -1;
  wanted.last_fetched_epoch = -1;
  wanted.fetch_offset = from.value();
  wanted.partition_max_bytes = kReplicaReadBytes;
  node.peers->call<wire::FetchResponse>(
      *node.reactors.front(), broker, std::move(request),
      [done = std::move(done)](const wire::FetchResponse* response,
                               const io::IoError& error) mutable {
        done(response != nullptr ? replica_read_of(*response) : ReplicaRead{.why = error.what});
      });
}

}  // namespace

void read_replica(Node& node, base::BrokerId broker, const Partition& partition, base::Offset from,
                  std::move_only_function<void(ReplicaRead)> done) {
  fetch_from_replica(node, broker, partition, from, ReadBound::kHighWatermark, std::move(done));
}

void read_replica_committed(Node& node, base::BrokerId broker, const Partition& partition,
                            base::Offset from, std::move_only_function<void(ReplicaRead)> done) {
  fetch_from_replica(node, broker, partition, from, ReadBound::kLastStable, std::move(done));
}

void read_replica_for_gap(Node& node, base::BrokerId broker, const Partition& partition,
                          base::Offset from, std::move_only_function<void(ReplicaRead)> done) {
  fetch_from_replica(node, broker, partition, from, ReadBound::kLogEnd, std::move(done));
}

std::optional<Gap> next_gap_of(Partition& partition, base::Offset from) {
  return partition.try_log([&](const Log& log) { return log.next_gap(from); })
      .value_or(std::nullopt);
}

const meta::Partition* state_of(const Partition& partition, const meta::Image& image) {
  const meta::Topic* topic = image.topic(partition.topic_id());
  return topic == nullptr ? nullptr : image.partition(topic->name, partition.index());
}

std::vector<base::BrokerId> other_replicas(const Node& node, const Partition& partition) {
  const auto image = node.image();
  const meta::Partition* state = state_of(partition, *image);
  if (state == nullptr) return {};
  std::vector<base::BrokerId> others = state->replicas;
  std::erase_if(others, [&](base::BrokerId id) {
    return id == node.broker_id || image->is_offline(id, *state);
  });
  return others;
}

}  // namespace broker
