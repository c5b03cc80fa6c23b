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

struct OpenTransaction {
  std::int64_t offset = 0;  // It is the partition's last stable offset.
  std::string text;
};
using OpenTransactions = std::map<admin::TopicPartition, OpenTransaction>;

// Returns how many records a partition still has to deliver. An open transaction hides those from
// `stable_offset` on. The result is 0 if records are locked or delayed, because the others may have
// to wait for them.
std::int64_t undelivered_count(const admin::PartitionLag& partition,
                               const admin::InFlightCounts& in_flight,
                               std::optional<std::int64_t> stable_offset);

// Returns warnings about the records that the group has not finished. Those of a partition without
// a start offset are skipped on purpose if the group `starts_at_end`.
std::vector<std::string> explain_remainder(const admin::Group& group, const OpenTransactions& open,
                                           bool starts_at_end);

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
  // Returns a config of the group, or nothing if the user may not read it.
  std::optional<std::string> setting(const std::string& name);
  // Returns the transactions that can hold the group back.
  OpenTransactions find_open_transactions(const std::vector<std::string>& topics);

  Cluster& cluster_;
  const std::string group_;
  std::vector<std::string> warnings_;
  std::int64_t accepted_count_ = -1;
  std::optional<Deadline> give_up_at_;
};

}  // namespace cli
