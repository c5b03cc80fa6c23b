// A coordinator whose volumes have returned to snapshots lacks later transactions and epochs, and
// its log does not show that. So when a producer from that log adds a partition, the partition's
// leader is asked for them once. This class remembers who was asked, and is pure.
#pragma once

#include <cstddef>
#include <map>
#include <vector>

#include "broker/txn/limits.h"
#include "broker/txn/txn_coordinator.h"

namespace broker::txn {

class PartitionChecks {
 public:
  explicit PartitionChecks(base::WallMs broker_started_ms, std::size_t count_max = kChecksMax)
      : broker_started_ms_(broker_started_ms), count_max_(count_max) {}

  // Returns those partitions of the request that have yet to pass a check.
  std::vector<TopicPartition> unchecked(const Transaction& current,
                                        const AddPartitions& request) const;
  // Returns whether the leader must be asked now. If so, call end() afterwards.
  bool begin(base::ProducerId producer, const TopicPartition& at);
  // A check that has not passed may begin again. Returns false if the answer is outdated.
  bool end(base::ProducerId producer, const TopicPartition& at, bool passes);

 private:
  enum class Check : std::uint8_t { kDue, kAsked, kPassed };
  bool has_passed(base::ProducerId producer, const TopicPartition& at) const;

  const base::WallMs broker_started_ms_;
  const std::size_t count_max_;
  std::map<base::ProducerId, std::map<TopicPartition, Check>> checks_;
  std::size_t count_ = 0;  // This many checks have begun since some were last forgotten.
};

}  // namespace broker::txn
