// Decides which brokers gain or lose a replica when a topic's replication factor changes. This code
// is pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace cli {

struct ReplicaHost {
  std::string rack;
  std::int64_t replicas = 0;   // This counts the replicas of all topics.
  bool takes_replicas = true;  // The broker is running and is not being drained.
};
using ReplicaHosts = std::map<std::int32_t, ReplicaHost>;

struct PartitionReplicas {
  std::vector<std::int32_t> replicas;
  std::vector<std::int32_t> in_sync;
  std::int32_t leader = -1;
};

// Returns the replicas at the new factor, spread over racks first and by load second; `hosts`
// counts the change. Those that stay keep their order. Replicas that are out of sync go first, and
// the leader never. The result is shorter than `factor` if too few brokers take replicas.
std::vector<std::int32_t> with_replication_factor(const PartitionReplicas& partition,
                                                  std::size_t factor, ReplicaHosts& hosts);

}  // namespace cli
