#include "broker/hosting/pending_replicas.h"

#include <algorithm>

#include "common/meta/apply.h"
#include "proto/controller.pb.h"

namespace broker {
namespace {

// Further replicas are reported in later heartbeats.
constexpr int kReplicasPerHeartbeatMax = 1000;

// According to the metadata, such a replica has every acknowledged record.
bool is_in_isr_or_elr(base::BrokerId id, const meta::Partition& state) {
  const auto holds = [&](const std::vector<base::BrokerId>& ids) {
    return std::ranges::find(ids, id) != ids.end();
  };
  return !state.isr_lost && (holds(state.isr) || holds(state.elr));
}

void add_damaged_to(proto::HeartbeatRequest& request, const ReplicaKey& key,
                    const meta::Partition& state) {
  if (request.damaged_size() >= kReplicasPerHeartbeatMax) return;
  auto* damaged = request.add_damaged();
  meta::to_proto(key.first, damaged->mutable_topic_id());
  damaged->set_partition(key.second);
  damaged->set_partition_epoch(state.partition_epoch);
}

}  // namespace

const meta::Partition* find_replica_state(const ReplicaKey& key, const meta::Image& image) {
  const meta::Topic* topic = image.topic(key.first);
  const auto index = static_cast<std::size_t>(key.second);
  return topic != nullptr && index < topic->partitions.size() ? &topic->partitions[index] : nullptr;
}

bool is_assigned(const ReplicaKey& key, base::BrokerId broker, const meta::Image& image) {
  const meta::Partition* state = find_replica_state(key, image);
  return state != nullptr && std::ranges::find(state->replicas, broker) != state->replicas.end();
}

bool PendingReplicas::is_replaceable(const meta::Partition& state) const {
  return is_in_isr_or_elr(self_, state) && state.isr.size() + state.elr.size() > 1;
}

PendingReplicas::Opening PendingReplicas::opening_of(const ReplicaKey& key,
                                                     const meta::Partition& state) {
  const auto found = damaged_.find(key);
  if (found == damaged_.end() && suspect_.contains(key))
    return is_replaceable(state) ? Opening::kWait : Opening::kAcceptSuspect;
  if (found == damaged_.end() || is_needed_in_isr(key, state)) return Opening::kNormal;
  // After the replica has left the ISR and the ELR, only an unclean election can make it the
  // leader.
  if (found->second && state.leader == self_) return Opening::kAcceptLoss;
  if (is_in_isr_or_elr(self_, state)) return Opening::kWait;
  found->second = true;
  if (state.leader == meta::kNoBroker) return Opening::kWait;
  return partly_damaged_.contains(key) ? Opening::kRecreate : Opening::kCatchUp;
}

bool PendingReplicas::is_needed_in_isr(const ReplicaKey& key, const meta::Partition& state) const {
  const auto partly_damaged = partly_damaged_.find(key);
  return partly_damaged != partly_damaged_.end() && !state.isr_lost &&
         state.isr.size() <= partly_damaged->second &&
         std::ranges::find(state.isr, self_) != state.isr.end();
}

bool PendingReplicas::has_reached(const ReplicaKey& key, const MetadataMinimum& needs,
                                  const meta::Image& image) {
  const meta::Partition* state = find_replica_state(key, image);
  return state == nullptr || (state->leader_epoch >= needs.leader_epoch &&
                              image.next_producer_id() >= needs.next_producer_id);
}

std::vector<ReplicaKey> PendingReplicas::take_reached(const meta::Image& image) {
  std::vector<ReplicaKey> out;
  std::erase_if(ahead_, [&](const auto& each) {
    if (!has_reached(each.first, each.second, image)) return false;
    out.push_back(each.first);
    return true;
  });
  std::erase_if(damaged_,
                [&](const auto& each) { return find_replica_state(each.first, image) == nullptr; });
  std::erase_if(suspect_, [&](const ReplicaKey& key) { return !is_assigned(key, self_, image); });
  std::erase_if(partly_damaged_, [&](const auto& each) { return !damaged_.contains(each.first); });
  return out;
}

void PendingReplicas::describe(proto::HeartbeatRequest& request, const meta::Image& image) const {
  for (const auto& [key, known] : damaged_) {
    const meta::Partition* state = find_replica_state(key, image);
    // The report continues while no replica can lead, since unclean elections may be allowed.
    const bool is_last = state != nullptr && state->isr_lost && state->leader == meta::kNoBroker;
    // The replica was elected with the records that can be read, and is about to be opened.
    const bool is_decided = known && state != nullptr && state->leader == self_;
    if (state == nullptr || is_decided || is_needed_in_isr(key, *state) ||
        (!is_last && !is_in_isr_or_elr(self_, *state)))
      continue;
    add_damaged_to(request, key, *state);
  }
  for (const ReplicaKey& key : suspect_) {
    const meta::Partition* state = find_replica_state(key, image);
    if (state != nullptr && is_replaceable(*state)) add_damaged_to(request, key, *state);
  }
  std::int64_t largest = largest_producer_.value();
  for (const auto& [key, needs] : ahead_) {
    if (has_reached(key, needs, image)) continue;
    largest = std::max(largest, needs.next_producer_id - 1);
    if (request.ahead_size() >= kReplicasPerHeartbeatMax) break;
    auto* ahead = request.add_ahead();
    meta::to_proto(key.first, ahead->mutable_topic_id());
    ahead->set_partition(key.second);
    ahead->set_leader_epoch(needs.leader_epoch.value());
  }
  if (largest >= image.next_producer_id()) request.set_producer_id(largest);
}

}  // namespace broker
