// The worst thing that is wrong with a partition's replicas, as health reports and metrics count
// it.
#pragma once

#include <cstdint>

#include "controller/cluster/partitions/partition_change.h"

namespace controller::cluster {

// The worst state comes first.
enum class PartitionHealth : std::uint8_t { kOffline, kUnderMinIsr, kUnderReplicated, kHealthy };

// Replicas that a reassignment is adding are not expected to be in sync.
inline PartitionHealth health_of(const meta::Partition& partition, const TopicRules& rules) {
  if (partition.leader == meta::kNoBroker) return PartitionHealth::kOffline;
  if (partition.isr.size() < rules.min_isr_of(partition.replicas, partition.adding))
    return PartitionHealth::kUnderMinIsr;
  for (const base::BrokerId id : partition.replicas) {
    if (!contains(partition.isr, id) && !contains(partition.adding, id))
      return PartitionHealth::kUnderReplicated;
  }
  return PartitionHealth::kHealthy;
}

}  // namespace controller::cluster
