// Removes offsets that have expired (KIP-211, KIP-496), or whose topic or group is deleted.
#include <utility>

#include "broker/group/offsets/offset_rules.h"
#include "broker/group/record_codec.h"

namespace broker::group {
namespace {

bool is_expired(const Group& group, std::string_view topic, const CommittedOffset& value,
                base::Duration retention, base::WallMs now_ms) {
  using std::chrono::milliseconds;
  if (group.is_subscribed_to(topic)) return false;
  const auto start = group.retention_start(value.commit_ms);
  if (!start) return false;
  if (value.expire_ms) return now_ms >= *value.expire_ms;
  return now_ms - *start >= std::chrono::duration_cast<milliseconds>(retention).count();
}

}  // namespace

void OffsetRules::expire(Group& group, Turn& turn) {
  std::vector<TopicPartition> expired;
  const GroupOffsets& offsets = store_.of(group.id);
  for (const auto& [topic, partitions] : offsets.committed) {
    for (const auto& [partition, value] : partitions) {
      if (offsets.unstable.contains({.topic = topic, .partition = partition})) continue;
      if (is_expired(group, topic, value, config_.offsets_retention, turn.wall_ms)) {
        expired.push_back({.topic = topic, .partition = partition});
      }
    }
  }
  stats_.offsets_expired += expired.size();
  remove(group, expired, turn);
}

void OffsetRules::remove(Group& group, const std::vector<TopicPartition>& partitions, Turn& turn) {
  std::vector<Record> records;
  records.reserve(partitions.size());
  for (const TopicPartition& at : partitions) {
    if (store_.erase(group.id, at)) records.push_back(encode_offset_tombstone(group.id, at));
  }
  log_.append_in_parts(group, std::move(records), turn);
}

void OffsetRules::on_topic_deleted(std::string_view topic, const base::Uuid& topic_id, Turn& turn) {
  for (const auto& [group_id, group] : groups_) {
    const auto& committed = store_.of(group_id).committed;
    const auto offsets = committed.find(topic);
    if (offsets == committed.end()) continue;
    std::vector<TopicPartition> gone;
    for (const auto& [partition, value] : offsets->second) {
      // A topic of the same name may have been made, and committed to, since.
      const bool is_of_topic =
          value.topic_id.is_zero() || topic_id.is_zero() || value.topic_id == topic_id;
      if (is_of_topic) gone.push_back({.topic = std::string(topic), .partition = partition});
    }
    remove(*group, gone, turn);
  }
}

std::vector<Record> OffsetRules::remove_all(const std::string& group_id) {
  std::vector<Record> records;
  const GroupOffsets& offsets = store_.of(group_id);
  // Pending offsets need tombstones too, or their transaction would restore the group in a replay.
  for (const auto& [at, count_] : offsets.unstable) {
    if (offsets.find(at) == nullptr) records.push_back(encode_offset_tombstone(group_id, at));
  }
  for (const auto& [topic, partitions] : offsets.committed) {
    for (const auto& [partition, value_] : partitions) {
      records.push_back(
          encode_offset_tombstone(group_id, {.topic = topic, .partition = partition}));
    }
  }
  store_.erase_group(group_id);
  return records;
}

}  // namespace broker::group
