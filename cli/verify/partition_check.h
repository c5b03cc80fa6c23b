// Reads all replicas of a partition for a ReplicaComparison. It fetches as a consumer does, which
// followers of every release answer, so the brokers apply the user's ACLs and quotas. It blocks.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cli/client/cluster.h"
#include "cli/verify/replica_comparison.h"
#include "common/admin/partitions.h"

namespace cli {

class PartitionCheck {
 public:
  // `on_read` gets the size of each answer, and may pause. `cluster` outlives this object.
  PartitionCheck(Cluster& cluster, std::function<void(std::int64_t)> on_read);

  // Selects the topic for run(), and returns its number of partitions. It throws Failure.
  std::int32_t open_topic(const std::string& name);
  // Whatever prevents the comparison becomes a gap of the verdict. It throws only Interrupted.
  PartitionVerdict run(std::int32_t partition);

 private:
  struct Fetched {
    wire::ErrorCode error = wire::ErrorCode::kNone;
    ReplicaAnswer answer;
  };
  struct ReplicaLost {
    std::int32_t broker = 0;
    std::string why;
  };
  using Answers = std::vector<ReplicaAnswer>;

  void compare(BrokerIds brokers, PartitionVerdict& verdict);
  std::int64_t find_end(BrokerIds& brokers, PartitionVerdict& verdict);
  Answers read_bounds(const BrokerIds& brokers);
  // These two return nothing if a replica no longer has the offset, and then raise `start_`. They
  // throw ReplicaLost.
  std::optional<Answers> read_all(const BrokerIds& brokers, std::int64_t offset,
                                  bool needs_records);
  std::optional<ReplicaAnswer> read(std::int32_t broker, std::int64_t offset, bool needs_records);
  Try<Fetched> fetch(std::int32_t broker, std::int64_t offset, std::int32_t bytes);
  std::int64_t find_local_start(std::int32_t broker, std::int64_t offset);
  std::int64_t ask_leader(std::int64_t timestamp);

  void load_metadata(const std::string& name);
  const admin::PartitionMetadata& state();
  std::optional<std::string> why_unreadable(std::int32_t broker);

  Cluster& cluster_;
  const std::function<void(std::int64_t)> on_read_;
  // A broker that has been silent for a whole timeout is not waited for again.
  std::map<std::int32_t, std::string> unreachable_;
  TopicInfo topic_;
  std::map<std::int32_t, admin::PartitionMetadata> states_;
  Deadline metadata_expiry_ = Deadline::in({});
  std::string cleanup_policy_;
  bool is_tiered_ = false;
  std::int32_t partition_ = 0;
  std::int64_t start_ = 0;  // All replicas have the offsets from here on locally.
};

}  // namespace cli
