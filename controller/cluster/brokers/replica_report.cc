#include "controller/cluster/replica_report.h"

#include <algorithm>
#include <limits>

#include "common/meta/apply.h"

namespace controller::cluster {
namespace {

// Reports of one heartbeat that are looked at; the rest is told again.
constexpr int kReportsMax = 2000;
// A record raises an epoch by one. What is missing after so many comes with the next heartbeat.
constexpr std::int64_t kRaisesMax = 10'000;

// Null when there is none, or the broker has no replica of it.
const meta::Partition* find(const auto& told, base::BrokerId broker, const meta::Image& image) {
  const meta::Topic* topic = image.topic(meta::from_proto(told.topic_id()));
  const auto index = static_cast<std::size_t>(told.partition());
  if (topic == nullptr || told.partition() < 0 || index >= topic->partitions.size()) return nullptr;
  const meta::Partition& partition = topic->partitions[index];
  const auto& replicas = partition.replicas;
  return std::ranges::find(replicas, broker) != replicas.end() ? &partition : nullptr;
}

}  // namespace

ReplicaReport::ReplicaReport(const proto::HeartbeatRequest& request, const meta::Image& image)
    : request_(request), image_(image) {
  for (const auto& told : request.damaged()) {
    if (damaged_.size() >= kReportsMax) return;
    const meta::Partition* partition = find(told, base::BrokerId(request.broker_id()), image);
    // Told of another state: the broker looks again, and tells again.
    if (partition == nullptr || partition->partition_epoch != told.partition_epoch()) continue;
    damaged_.emplace(meta::from_proto(told.topic_id()), told.partition());
  }
}

void ReplicaReport::raise(std::vector<proto::Record>& out) const {
  raise_producer_ids(out);
  raise_epochs(out);
}

void ReplicaReport::raise_producer_ids(std::vector<proto::Record>& out) const {
  const std::int64_t next = image_.next_producer_id();
  const std::int64_t most = std::numeric_limits<std::int64_t>::max() - 3 * meta::kProducerIdBlock;
  if (!request_.has_producer_id() || request_.producer_id() < next) return;
  if (request_.producer_id() > most) return;
  auto* record = out.emplace_back().mutable_producer_ids();
  // More than one block further: brokers see that theirs are void (ProducerIds::on_change).
  record->set_next_id((request_.producer_id() / meta::kProducerIdBlock + 2) *
                      meta::kProducerIdBlock);
  record->set_broker_id(request_.broker_id());
  record->set_broker_epoch(request_.broker_epoch());
}

void ReplicaReport::raise_epochs(std::vector<proto::Record>& out) const {
  std::int64_t left = kRaisesMax;
  for (const auto& told : request_.ahead()) {
    const meta::Partition* partition = find(told, base::BrokerId(request_.broker_id()), image_);
    if (partition == nullptr || told.leader_epoch() <= partition->leader_epoch.value()) continue;
    // One more than asked for: the metadata may have given that one before, to another leader.
    const std::int64_t missing =
        std::int64_t{told.leader_epoch()} + 1 - partition->leader_epoch.value();
    for (std::int64_t i = std::min(missing, left); i > 0; --i, --left) {
      auto* change = out.emplace_back().mutable_partition_change();
      *change->mutable_topic_id() = told.topic_id();
      change->set_partition(told.partition());
      change->set_leader(partition->leader.value());
    }
    if (left == 0) return;
  }
}

}  // namespace controller::cluster
