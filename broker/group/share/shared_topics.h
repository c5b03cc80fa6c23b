// The topics of a share group that have a state at the share coordinator, and the pure steps that
// change this list. It is stored as one record.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "broker/group/orders.h"
#include "broker/group/topics.h"
#include "common/base/uuid.h"

namespace broker::group {

// A partition is in at most one of the sets, and a topic that is being deleted has none. A topic
// that the cluster has deleted stays without partitions, so that the group recognizes its name.
struct SharedTopic {
  std::string name;
  std::set<std::int32_t> initializing;
  std::set<std::int32_t> initialized;
  bool is_deleting = false;
  // The partitions from this one on are younger than the group's use of the topic's name. All their
  // records are meant for the group, so share.auto.offset.reset does not apply to them.
  // It is the bitwise complement of that number if the group has asked for the existing records.
  std::int32_t first_added = 0;

  bool has(std::int32_t index) const {
    return initializing.contains(index) || initialized.contains(index);
  }
  bool is_gone() const { return !is_deleting && initializing.empty() && initialized.empty(); }
  // Returns where a partition starts if the share coordinator has no state for it.
  std::int64_t start_of(std::int32_t index) const;
  friend bool operator==(const SharedTopic&, const SharedTopic&) = default;
};
using SharedTopics = std::map<base::Uuid, SharedTopic>;

// Marks the partition as initializing unless it is initialized or its topic is being deleted.
void add_partition(SharedTopics& shared, const TopicShape& topic, std::int32_t index);
void add_topic(SharedTopics& shared, const TopicShape& topic);
// Marks the topic as being deleted, and adds its partitions to the order.
void order_deletion(SharedTopics& shared, const base::Uuid& topic_id, const Topics& topics,
                    ShareStateWork& work);
// Keeps only the name of a topic that the cluster has deleted. The share coordinator drops its
// state by itself.
void mark_gone(SharedTopics& shared, const base::Uuid& topic_id);
// Does that for all such topics, and removes uninitialized partitions that do not exist.
void drop_missing(SharedTopics& shared, const Topics& topics);
// Forgets the deleted topics that have been replaced, and those beyond the limit.
void trim_gone(SharedTopics& shared);
// Returns the topics that have grown, or have been created under the name of a deleted one.
std::vector<TopicShape> find_grown(const SharedTopics& shared, const Topics& topics);
// Marks the new partitions of such a topic as initializing.
void add_growth(SharedTopics& shared, const TopicShape& topic);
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
