// Decides when `consume --queue -e` has reached the end of a queue.
//
// Empty responses do not prove that. A leader also sends them while it waits for a bucket, and a
// transaction can end just after the last one. The group's state therefore has to confirm the end.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cli/client/cluster.h"
#include "common/admin/share_groups.h"
#include "common/client/share/share_consumer.h"

namespace cli {

// Returns how many records a partition still has to deliver. An open transaction hides those from
// `stable_offset` on. The result is 0 if records are locked or delayed, because the others may have
// to wait for them.
std::int64_t undelivered_count(const admin::PartitionLag& partition,
                               const admin::InFlightCounts& in_flight,
                               std::optional<std::int64_t> stable_offset);

class QueueEnd {
 public:
  QueueEnd(Cluster& cluster, std::string group) : cluster_(cluster), group_(std::move(group)) {}

  // Returns whether the consumer has got all that its partitions can deliver. It throws a Failure
  // if records remain, and `accepted_count` has not grown for the client's timeout.
  bool is_reached(client::ShareConsumer& consumer, const std::vector<std::string>& topics,
                  std::int64_t accepted_count);
  // These say what holds further records back, once the end is reached.
  const std::vector<std::string>& warnings() const { return warnings_; }

 private:
  // Returns the last stable offsets of the partitions in which a transaction holds the group back.
  std::map<admin::TopicPartition, std::int64_t> find_open_transactions(
      const std::vector<std::string>& topics);

  Cluster& cluster_;
  const std::string group_;
  std::vector<std::string> warnings_;
  std::int64_t accepted_count_ = -1;
  std::optional<Deadline> give_up_at_;
};

}  // namespace cli
