#include "broker/hosting/diverged_replicas.h"

#include "common/meta/apply.h"
#include "proto/controller.pb.h"

namespace broker {
namespace {

constexpr int kDivergedPerHeartbeat = 1000;

}  // namespace

void DivergedReplicas::add(const std::shared_ptr<Partition>& partition) {
  partitions_[{partition->topic_id(), partition->index()}] = partition;
  count_ = static_cast<std::int32_t>(partitions_.size());
}

void DivergedReplicas::describe(proto::HeartbeatRequest& request) {
  std::erase_if(partitions_, [&](const auto& entry) {
    const auto partition = entry.second.lock();
    const auto divergence = partition ? partition->follower.divergence() : std::nullopt;
    if (divergence && request.diverged_size() < kDivergedPerHeartbeat) {
      auto* told = request.add_diverged();
      meta::to_proto(entry.first.first, told->mutable_topic_id());
      told->set_partition(entry.first.second);
      told->set_leader_epoch(divergence->leader_epoch.value());
      told->set_leader_is_behind(divergence->leader_is_behind);
    }
    return !divergence;
  });
  count_ = static_cast<std::int32_t>(partitions_.size());
}

}  // namespace broker
