// Tracks the followers on this broker that refuse to truncate committed records
// (Partition::divergence). Every heartbeat reports them until they follow again. Only count() may
// be called outside the home executor.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>

#include "broker/hosting/pending_replicas.h"
#include "broker/partition/partition.h"

namespace broker {

class DivergedReplicas {
 public:
  void add(const std::shared_ptr<Partition>& partition);
  // Adds them to the heartbeat, and forgets those that are closed or follow again.
  void describe(proto::HeartbeatRequest& request);
  std::int32_t count() const { return count_; }

 private:
  std::map<ReplicaKey, std::weak_ptr<Partition>> partitions_;
  std::atomic<std::int32_t> count_{0};
};

}  // namespace broker
