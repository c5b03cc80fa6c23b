#include "controller/cluster/brokers/replica_report.h"

#include <algorithm>
#include <utility>

#include "common/meta/apply.h"
#include "controller/cluster/brokers/producer_id_allocator.h"
#include "controller/cluster/partitions/partition_change.h"

namespace controller::cluster {
namespace {

// This many reports of one heartbeat are handled. The broker repeats the rest.
constexpr int kReportsMax = 2000;
// Each record raises an epoch by one. Beyond this many records, the next heartbeat continues.
constexpr std::int64_t kRaisesMax = 10'000;

// Returns null if the partition does not exist or the broker has no replica of it.
const meta::Partition* find(const auto& reported, base::BrokerId broker, const meta::Image& image) {
  const meta::Topic* topic = image.topic(meta::from_proto(reported.topic_id()));
  const auto index = static_cast<std::size_t>(reported.partition());
  if (topic == nullptr || reported.partition() < 0 || index >= topic->partitions.size())
    return nullptr;
  const meta::Partition& partition = topic->partitions[index];
  const auto& replicas = partition.replicas;
  return std::ranges::find(replicas, broker) != replicas.end() ? &partition : nullptr;
}

}  // namespace

ReplicaReport::ReplicaReport(const proto::HeartbeatRequest& request, const meta::Image& image)
    : request_(request), image_(image) {
  for (const auto& reported : request.damaged()) {
    if (damaged_.size() >= kReportsMax) return;
    const meta::Partition* partition = find(reported, base::BrokerId(request.broker_id()), image);
    // The report is about an older state, so the broker checks the replica and reports again.
    if (partition == nullptr || partition->partition_epoch != reported.partition_epoch()) continue;
    damaged_.emplace(meta::from_proto(reported.topic_id()), reported.partition());
  }
}

// Should the leader commit records before it hears of this, it refuses to truncate them in turn.
void ReplicaReport::replace_leaders(const Settings& settings,
                                    std::vector<proto::Record>& out) const {
  const base::BrokerId broker(request_.broker_id());
  const Roster roster(image_);
  std::set<const meta::Partition*> seen;
  for (const auto& reported : request_.diverged()) {
    if (seen.size() >= kReportsMax) return;
    const meta::Partition* partition = find(reported, broker, image_);
    if (partition == nullptr || !reported.leader_is_behind() || !seen.insert(partition).second)
      continue;
    if (partition->leader_epoch.value() != reported.leader_epoch() ||
        !roster.can_write(broker, partition->directories)) {
      continue;
    }
    const meta::Topic& topic = *image_.topic(meta::from_proto(reported.topic_id()));
    PartitionChange change(topic, reported.partition());
    change.isr = {broker};
    change.elr.clear();
    change.others_lack_records = true;
    auto record = change.decide(roster, TopicRules::of(topic.configs, image_, settings));
    if (record) out.push_back(std::move(*record));
  }
}

void ReplicaReport::raise_producer_ids(std::vector<proto::Record>& out) const {
  if (!request_.has_producer_id()) return;
  auto record = lift_producer_ids(request_.producer_id(), image_);
  if (!record) return;
  record->mutable_producer_ids()->set_broker_id(request_.broker_id());
  record->mutable_producer_ids()->set_broker_epoch(request_.broker_epoch());
  out.push_back(std::move(*record));
}

void ReplicaReport::raise_epochs(std::vector<proto::Record>& out) const {
  std::int64_t left = kRaisesMax;
  for (const auto& reported : request_.ahead()) {
    const meta::Partition* partition = find(reported, base::BrokerId(request_.broker_id()), image_);
    if (partition == nullptr || reported.leader_epoch() <= partition->leader_epoch.value())
      continue;
    // The epoch goes one above the reported one, which the metadata may have given to another
    // leader before.
    const std::int64_t missing =
        std::int64_t{reported.leader_epoch()} + 1 - partition->leader_epoch.value();
    for (std::int64_t i = std::min(missing, left); i > 0; --i, --left) {
      auto* change = out.emplace_back().mutable_partition_change();
      *change->mutable_topic_id() = reported.topic_id();
      change->set_partition(reported.partition());
      change->set_leader(partition->leader.value());
    }
    if (left == 0) return;
  }
}

}  // namespace controller::cluster
