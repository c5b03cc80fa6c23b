#include "broker/group/offsets/offset_store.h"

#include <iterator>

#include "common/base/check.h"
#include "common/base/mutant.h"

namespace broker::group {
namespace {

void set_committed(GroupOffsets& offsets, const TopicPartition& at, CommittedOffset value) {
  const bool is_new =
      offsets.committed[at.topic].insert_or_assign(at.partition, std::move(value)).second;
  if (is_new) ++offsets.committed_count;
}

bool erase_committed(GroupOffsets& offsets, const TopicPartition& at) {
  const auto topic = offsets.committed.find(at.topic);
  if (topic == offsets.committed.end() || topic->second.erase(at.partition) == 0) return false;
  if (topic->second.empty()) offsets.committed.erase(topic);
  --offsets.committed_count;
  return true;
}

}  // namespace

const CommittedOffset* GroupOffsets::find(const TopicPartition& at) const {
  const auto topic = committed.find(at.topic);
  if (topic == committed.end()) return nullptr;
  const auto partition = topic->second.find(at.partition);
  return partition == topic->second.end() ? nullptr : &partition->second;
}

const CommittedOffset* GroupOffsets::find(const TopicPartition& at,
                                          const base::Uuid& topic_id) const {
  const CommittedOffset* value = find(at);
  return value != nullptr && (value->topic_id.is_zero() || value->topic_id == topic_id) ? value
                                                                                        : nullptr;
}

const GroupOffsets& OffsetStore::of(std::string_view group_id) const {
  static const GroupOffsets kNoOffsets;
  const auto found = groups_.find(group_id);
  return found == groups_.end() ? kNoOffsets : found->second;
}

void OffsetStore::put(const std::string& group_id, std::optional<base::ProducerId> producer,
                      std::span<Commit> commits) {
  if (commits.empty()) return;
  GroupOffsets& offsets = groups_[group_id];
  for (auto& [at, value] : commits) {
    value.order.number = ++last_order_;
    if (!producer) {
      set_committed(offsets, at, std::move(value));
    } else if (pending_[*producer][group_id].insert_or_assign(at, std::move(value)).second) {
      ++offsets.unstable[at];
    }
  }
}

void OffsetStore::set_repeat(const std::string& group_id, const TopicPartition& at,
                             const Repeat& repeat) {
  groups_.at(group_id).committed.at(at.topic).at(at.partition).repeat = repeat;
  for (auto& [producer, groups] : pending_) {
    const auto own = groups.find(group_id);
    if (own == groups.end() || !own->second.contains(at)) continue;
    CommittedOffset& value = own->second.at(at);
    value.repeat = value.offset < repeat.end ? repeat : Repeat();
  }
}

std::vector<std::string> OffsetStore::end_transaction(base::ProducerId producer, bool commit) {
  std::vector<std::string> group_ids;
  auto ended = pending_.extract(producer);
  if (ended.empty()) return group_ids;
  for (auto& [group_id, pending] : ended.mapped()) {
    group_ids.push_back(group_id);
    const auto group = groups_.find(group_id);
    CHECK(group != groups_.end());
    GroupOffsets& offsets = group->second;
    for (auto& [at, value] : pending) {
      const auto unstable = offsets.unstable.find(at);
      CHECK(unstable != offsets.unstable.end());
      if (--unstable->second == 0) offsets.unstable.erase(unstable);
      if (!commit && !MUTANT("group-keeps-aborted-offsets")) continue;
      // Transactions can end in another order than they wrote their offsets. The later write wins.
      const CommittedOffset* known = offsets.find(at);
      if (known != nullptr && known->order.number > value.order.number) continue;
      set_committed(offsets, at, std::move(value));
    }
    if (offsets.empty()) groups_.erase(group);
  }
  return group_ids;
}

bool OffsetStore::erase(const std::string& group_id, const TopicPartition& at) {
  const auto group = groups_.find(group_id);
  if (group == groups_.end()) return false;
  const bool was_pending = group->second.unstable.erase(at) > 0;
  if (was_pending) erase_pending(group_id, at);
  const bool was_committed = erase_committed(group->second, at);
  if (group->second.empty()) groups_.erase(group);
  return was_pending || was_committed;
}

void OffsetStore::erase_pending(const std::string& group_id, const TopicPartition& at) {
  for (auto it = pending_.begin(); it != pending_.end();) {
    if (const auto own = it->second.find(group_id); own != it->second.end()) {
      own->second.erase(at);
      if (own->second.empty()) it->second.erase(own);
    }
    it = it->second.empty() ? pending_.erase(it) : std::next(it);
  }
}

void OffsetStore::erase_group(const std::string& group_id) {
  for (auto it = pending_.begin(); it != pending_.end();) {
    it->second.erase(group_id);
    it = it->second.empty() ? pending_.erase(it) : std::next(it);
  }
  groups_.erase(group_id);
}

void OffsetStore::check_invariants() const {
  std::size_t unstable_count = 0;
  for (const auto& [group_id_, offsets] : groups_) {
    CHECK(!offsets.empty());
    std::size_t committed_count = 0;
    for (const auto& [topic_, partitions] : offsets.committed) committed_count += partitions.size();
    CHECK(offsets.committed_count == committed_count);
    for (const auto& [at_, count] : offsets.unstable) unstable_count += count;
  }
  std::size_t pending_count = 0;
  for (const auto& [producer_, groups] : pending_) {
    for (const auto& [group_id, pending] : groups) {
      CHECK(groups_.contains(group_id));
      pending_count += pending.size();
    }
  }
  CHECK(pending_count == unstable_count);
}

}  // namespace broker::group
