#include "broker/group/share/shared_topics.h"

#include <algorithm>

#include "broker/group/limits.h"
#include "common/base/mutant.h"

namespace broker::group {
namespace {

// This covers the headers of the batch and the record, and a member ID in the key of an assignment.
constexpr std::size_t kSharedRecordOverheadBytes = 512;
// As in ListOffsets, this stands for the start of the log, which only the leader knows.
constexpr std::int64_t kEarliestStartOffset = -2;

// A topic may be in two lists of the record, each time with its ID, its name and some lengths.
std::size_t shared_topic_bytes(std::string_view name) { return 2 * (name.size() + 32); }

}  // namespace

std::int64_t SharedTopic::start_of(std::int32_t index) const {
  if (index < ~first_added && !initialized.contains(index)) return kEarliestStartOffset;
  const bool is_added = index >= first_added && !MUTANT("share-group-skips-added-partitions");
  return is_added || initialized.contains(index) ? kRestoredStartOffset : kNoStartOffset;
}

void add_partition(SharedTopics& shared, const TopicShape& topic, std::int32_t index) {
  const auto [place, is_new] = shared.try_emplace(topic.id);
  SharedTopic& known = place->second;
  if (is_new) known = {.name = topic.name, .first_added = topic.partitions};
  if (!known.is_deleting && !known.has(index)) known.initializing.insert(index);
}

void add_topic(SharedTopics& shared, const TopicShape& topic) {
  for (std::int32_t i = 0; i < topic.partitions; ++i) add_partition(shared, topic, i);
}

void order_deletion(SharedTopics& shared, const base::Uuid& topic_id, const Topics& topics,
                    ShareStateWork& work) {
  SharedTopic& topic = shared.at(topic_id);
  topic = {.name = topic.name, .is_deleting = true};
  const auto shape = find_by_id(topics, topic_id);
  for (std::int32_t i = 0; shape && i < shape->partitions; ++i)
    work.to_delete.insert({topic_id, i});
}

void mark_gone(SharedTopics& shared, const base::Uuid& topic_id) {
  const auto found = shared.find(topic_id);
  if (found->second.is_deleting || MUTANT("share-group-forgets-deleted-topics")) {
    shared.erase(found);
  } else {
    found->second = {.name = found->second.name};
  }
}

void drop_missing(SharedTopics& shared, const Topics& topics) {
  for (auto next = shared.begin(); next != shared.end();) {
    auto& [topic_id, topic] = *next++;
    if (const auto shape = find_by_id(topics, topic_id)) {
      std::erase_if(topic.initializing,
                    [&](std::int32_t index) { return index < 0 || index >= shape->partitions; });
    } else {
      mark_gone(shared, topic_id);
    }
  }
}

// A name stays until its new topic has a state, because `first_added` may not have been stored.
void trim_gone(SharedTopics& shared) {
  std::set<std::string> names;
  for (const auto& [id_, topic] : shared) {
    if (topic.is_deleting || !topic.initialized.empty()) names.insert(topic.name);
  }
  std::size_t bytes = 0;
  std::erase_if(shared, [&](const auto& each) {
    if (!each.second.is_gone()) return false;
    if (!names.insert(each.second.name).second) return true;
    bytes += shared_topic_bytes(each.second.name);
    return bytes > kDeletedShareTopicsBytesMax;
  });
}

std::vector<TopicShape> find_grown(const SharedTopics& shared, const Topics& topics) {
  std::vector<TopicShape> grown;
  for (const auto& [topic_id, known] : shared) {
    const auto topic = known.is_deleting ? std::nullopt : topics.find(known.name);
    if (!topic || topic->partitions == 0) continue;
    const std::int32_t last = topic->partitions - 1;
    const bool has_more = topic->id == topic_id ? last >= known.first_added && !known.has(last)
                                                : !shared.contains(topic->id);
    if (has_more) grown.push_back(*topic);
  }
  return grown;
}

void add_growth(SharedTopics& shared, const TopicShape& topic) {
  const auto known = shared.try_emplace(topic.id, SharedTopic{.name = topic.name}).first;
  for (std::int32_t i = std::max(known->second.first_added, 0); i < topic.partitions; ++i)
    add_partition(shared, topic, i);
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
