#include "broker/api/lookup.h"

#include "broker/log/directories/log_directory.h"

namespace broker::api {

using wire::ErrorCode;

FoundPartition find_partition(const PartitionTable::Snapshot& table, std::string_view topic,
                              std::int32_t partition) {
  const TopicPartitions* found = table.find(topic);
  if (found == nullptr || partition < 0 ||
      static_cast<std::size_t>(partition) >= found->partitions.size()) {
    return {nullptr, ErrorCode::kUnknownTopicOrPartition};
  }
  auto here = found->partitions[static_cast<std::size_t>(partition)];
  if (here == nullptr) return {nullptr, ErrorCode::kNotLeaderOrFollower};
  const LogDirectory* directory = here->directory();
  if (directory != nullptr && directory->failed() && !here->bounds().is_leader) {
    return {nullptr, ErrorCode::kKafkaStorageError};
  }
  return {std::move(here), ErrorCode::kNone};
}

ErrorCode check_leader(const Partition::Bounds& bounds, std::int32_t epoch_of_client) {
  const std::int32_t ours = bounds.leader_epoch.value();
  if (epoch_of_client >= 0 && epoch_of_client < ours) return ErrorCode::kFencedLeaderEpoch;
  if (epoch_of_client > ours) return ErrorCode::kUnknownLeaderEpoch;
  return bounds.is_leader && !bounds.awaits_comparison ? ErrorCode::kNone
                                                       : ErrorCode::kNotLeaderOrFollower;
}

std::vector<base::BrokerId> in_sync_now(const meta::Image& image,
                                        const meta::Partition& partition) {
  if (partition.isr_lost) return {};
  std::vector<base::BrokerId> out = partition.isr;
  if (partition.leader == meta::kNoBroker) {
    std::erase_if(out, [&](base::BrokerId id) { return image.is_offline(id, partition); });
  }
  return out;
}

}  // namespace broker::api
