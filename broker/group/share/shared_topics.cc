#include "broker/group/share/shared_topics.h"

#include <algorithm>

#include "broker/group/limits.h"

namespace broker::group {
namespace {

// This covers the headers of the batch and the record, and a member ID in the key of an assignment.
constexpr std::size_t kSharedRecordOverheadBytes = 512;

// A topic may be in two lists of the record, each time with its ID, its name and some lengths.
std::size_t shared_topic_bytes(std::string_view name) { return 2 * (name.size() + 32); }

}  // namespace

void add_partition(SharedTopics& shared, const std::string& name, const PartitionId& at) {
  SharedTopic& topic = shared[at.topic_id];
  if (topic.is_deleting || topic.initialized.contains(at.partition)) return;
  topic.name = name;
  topic.initializing.insert(at.partition);
}

void add_topic(SharedTopics& shared, const TopicShape& topic) {
  for (std::int32_t i = 0; i < topic.partitions; ++i)
    add_partition(shared, topic.name, {topic.id, i});
}

void order_deletion(SharedTopics& shared, const base::Uuid& topic_id, const Topics& topics,
                    ShareStateWork& work) {
  SharedTopic& topic = shared.at(topic_id);
  topic = {.name = topic.name, .is_deleting = true};
  const auto shape = find_by_id(topics, topic_id);
  for (std::int32_t i = 0; shape && i < shape->partitions; ++i)
    work.to_delete.insert({topic_id, i});
}

void drop_missing(SharedTopics& shared, const Topics& topics) {
  for (auto it = shared.begin(); it != shared.end();) {
    const auto shape = find_by_id(topics, it->first);
    if (shape) {
      std::erase_if(it->second.initializing,
                    [&](std::int32_t index) { return index < 0 || index >= shape->partitions; });
    }
    it = shape ? std::next(it) : shared.erase(it);
  }
}

bool apply_result(SharedTopics& shared, const ShareStateWork& work, const OrderResult& result) {
  bool has_more = false;
  for (const auto& [at, start_] : work.to_initialize) {
    const auto topic = shared.find(at.topic_id);
    if (topic == shared.end() || result.errors.contains(at)) continue;
    if (topic->second.initializing.erase(at.partition) == 0) continue;
    topic->second.initialized.insert(at.partition);
    has_more = true;
  }
  // An order deletes whole topics, so each has its partition 0 in it.
  for (const PartitionId& at : work.to_delete) {
    if (at.partition != 0) continue;
    const auto error = result.errors.lower_bound(at);
    if (error == result.errors.end() || error->first.topic_id != at.topic_id) {
      shared.erase(at.topic_id);
    }
  }
  return has_more;
}

bool has_unfinished_work(const SharedTopics& shared) {
  return std::ranges::any_of(shared, [](const auto& each) {
    return each.second.is_deleting || !each.second.initializing.empty();
  });
}

SharedTopicsBudget::SharedTopicsBudget(const SharedTopics& shared, std::string_view group_id,
                                       std::size_t batch_bytes_max)
    : partition_count_max_(
          std::min(kSharePartitionsMax, kShareKeyBytesMax / (group_id.size() + 1))),
      bytes_(kSharedRecordOverheadBytes + group_id.size()),
      bytes_max_(batch_bytes_max) {
  for (const auto& [topic_id, topic] : shared) {
    const std::size_t count = topic.initializing.size() + topic.initialized.size();
    reserved_[topic_id] = count;
    partition_count_ += count;
    bytes_ += shared_topic_bytes(topic.name) + count * sizeof(std::int32_t);
  }
}

bool SharedTopicsBudget::reserve(const TopicShape& topic) {
  const auto known = reserved_.find(topic.id);
  const bool is_new = known == reserved_.end();
  const auto count = static_cast<std::size_t>(topic.partitions);
  if (!is_new && count <= known->second) return true;
  const std::size_t more = is_new ? count : count - known->second;
  const std::size_t bytes =
      bytes_ + more * sizeof(std::int32_t) + (is_new ? shared_topic_bytes(topic.name) : 0);
  if (partition_count_ + more > partition_count_max_ || bytes > bytes_max_) return false;
  reserved_[topic.id] = count;
  partition_count_ += more;
  bytes_ = bytes;
  return true;
}

}  // namespace broker::group
