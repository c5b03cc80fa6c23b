// The topics of a share group that have a state at the share coordinator, and the pure steps that
// change this list. It is stored as one record.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "broker/group/orders.h"
#include "broker/group/topics.h"
#include "common/base/uuid.h"

namespace broker::group {

// A partition is in at most one of the sets, and a topic that is being deleted has none.
struct SharedTopic {
  std::string name;
  std::set<std::int32_t> initializing;
  std::set<std::int32_t> initialized;
  bool is_deleting = false;

  friend bool operator==(const SharedTopic&, const SharedTopic&) = default;
};
using SharedTopics = std::map<base::Uuid, SharedTopic>;

// Marks the partition as initializing unless it is initialized or its topic is being deleted.
void add_partition(SharedTopics& shared, const std::string& name, const PartitionId& at);
void add_topic(SharedTopics& shared, const TopicShape& topic);
// Marks the topic as being deleted, and adds its partitions to the order.
void order_deletion(SharedTopics& shared, const base::Uuid& topic_id, const Topics& topics,
                    ShareStateWork& work);
// Removes the topics and the uninitialized partitions that the cluster does not have. The share
// coordinator drops the state of deleted topics by itself.
void drop_missing(SharedTopics& shared, const Topics& topics);
// Records what the share coordinator has done. Returns whether more partitions are initialized.
bool apply_result(SharedTopics& shared, const ShareStateWork& work, const OrderResult& result);

bool has_unfinished_work(const SharedTopics& shared);

// Counts how large the list can become, so that it stays within one batch and within
// kSharePartitionsMax.
class SharedTopicsBudget {
 public:
  SharedTopicsBudget(const SharedTopics& shared, std::string_view group_id,
                     std::size_t batch_bytes_max);

  // Reserves room for all partitions of the topic, or returns false if there is not enough.
  bool reserve(const TopicShape& topic);

 private:
  std::map<base::Uuid, std::size_t> reserved_;  // The value counts the topic's partitions.
  std::size_t partition_count_ = 0;
  std::size_t partition_count_max_;
  std::size_t bytes_ = 0;
  std::size_t bytes_max_;
};

}  // namespace broker::group
