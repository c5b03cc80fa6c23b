// Asks the brokers about tiered storage: which part of a partition is local, which part is in the
// bucket, and what keeps a broker from using the bucket.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/admin/health.h"
#include "common/admin/partitions.h"
#include "common/wire/tier_state.h"

namespace admin {

// A figure has no value if the leader does not know it yet.
struct PartitionTiers {
  wire::TierState state = wire::TierState::kLoading;
  std::optional<std::int64_t> local_start_offset;
  std::optional<std::int64_t> copied_offset;  // It is the first offset that is not in the bucket.
  std::optional<std::int64_t> remote_bytes;
  std::optional<std::int64_t> remote_segments;
  std::optional<std::int64_t> uncopied_bytes;
  std::optional<std::int64_t> lag_ms;  // The next upload has been due for this long.
  std::optional<std::string> error;    // It says why the last attempt failed.

  // Returns "loading", "copying", "read-only", "failing" or "unknown", which programs may rely on.
  std::string_view status() const;
};

struct Tiers {
  std::map<TopicPartition, PartitionTiers> partitions;  // It has only those that are tiered.
  std::vector<Error> errors;                            // They say why partitions are missing.

  const PartitionTiers* find(const TopicPartition& partition) const;
};

// Apache Kafka and earlier releases cannot be asked, which yields neither partitions nor errors.
io::Task<Tiers> describe_tiers(Client& client, Leaders leaders,
                               base::Duration timeout = kBrokerTimeout);

// Adds one finding for each kind of problem that the brokers have with their bucket. A cluster
// without a bucket costs one request. `health` outlives the task.
io::Task<void> add_tier_findings(Client& client, Health& health,
                                 base::Duration timeout = kBrokerTimeout);

}  // namespace admin
