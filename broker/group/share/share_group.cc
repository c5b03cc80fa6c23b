#include "broker/group/share/share_group.h"

#include <algorithm>
#include <utility>

#include "broker/group/share/share_codec.h"
#include "common/base/check.h"
#include "common/base/level.h"

namespace broker::group {
namespace {

// As in Kafka, a group starts in this epoch with an empty target, so that no member is told epoch
// 0.
constexpr std::int32_t kFirstShareEpoch = 1;

template <class Topic>
Partitions flat_share_partitions(const std::vector<Topic>& topics) {
  Partitions partitions;
  for (const Topic& topic : topics) {
    for (const std::int32_t index : topic.partitions) partitions.insert({topic.topic_id, index});
  }
  return partitions;
}

}  // namespace

bool ShareRecord::is_tombstone() const {
  return std::visit([](const auto& each) { return !each.has_value(); }, value);
}

bool ShareRecord::ends_group() const {
  return std::holds_alternative<Metadata>(value) && is_tombstone();
}

ShareGroup::ShareGroup(std::string group_id) : EpochGroup(std::move(group_id)) {
  epoch = kFirstShareEpoch;
  target_epoch = kFirstShareEpoch;
}

wire::ErrorCode ShareGroup::check_commit(const Call& /*call*/,
                                         const CommitOffsets& /*request*/) const {
  return wire::ErrorCode::kGroupIdNotFound;
}

wire::ErrorCode ShareGroup::check_fetch(const FetchOffsets& /*request*/) const {
  return wire::ErrorCode::kGroupIdNotFound;
}

wire::ErrorCode ShareGroup::check_offset_delete() const {
  return wire::ErrorCode::kGroupIdNotFound;
}

std::optional<base::WallMs> ShareGroup::retention_start(base::WallMs /*commit_ms*/) const {
  return std::nullopt;
}

bool ShareGroup::is_subscribed_to(std::string_view topic) const {
  return subscriber_counts_.contains(topic);
}

std::set<std::string_view> ShareGroup::subscribed_topics() const {
  std::set<std::string_view> names;
  for (const auto& [name, count_] : subscriber_counts_) names.insert(name);
  return names;
}

void ShareGroup::apply(const ShareRecord& record) {
  const ShareRecord::Value& value = record.value;
  if (const auto* metadata = std::get_if<ShareRecord::Metadata>(&value)) {
    CHECK(metadata->has_value());
    epoch = (*metadata)->epoch;
    metadata_hash = (*metadata)->metadata_hash;
  } else if (const auto* member = std::get_if<ShareRecord::MemberMetadata>(&value)) {
    apply_member(record.name, *member);
  } else if (const auto* computed = std::get_if<ShareRecord::TargetMetadata>(&value)) {
    target_epoch = *computed ? (*computed)->assignment_epoch : kFirstShareEpoch;
    target_ms = *computed ? (*computed)->assignment_timestamp : 0;
  } else if (const auto* share = std::get_if<ShareRecord::TargetMember>(&value)) {
    target.erase(record.name);
    if (*share) target[record.name] = flat_share_partitions((*share)->topic_partitions);
  } else if (const auto* current = std::get_if<ShareRecord::Current>(&value)) {
    apply_current(record.name, *current);
  } else {
    apply_state(std::get<ShareRecord::StateMetadata>(value));
  }
}

void ShareGroup::apply_member(const std::string& member_id,
                              const ShareRecord::MemberMetadata& value) {
  ShareMember& member = members[member_id];
  for (const std::string& name : member.topics) {
    if (--subscriber_counts_[name] == 0) subscriber_counts_.erase(name);
  }
  if (!value) {
    members.erase(member_id);
    return;
  }
  member.id = member_id;
  member.rack = value->rack_id;
  member.client_id = value->client_id;
  member.client_host = value->client_host;
  member.topics = {value->subscribed_topic_names.begin(), value->subscribed_topic_names.end()};
  for (const std::string& name : member.topics) ++subscriber_counts_[name];
}

// In a compacted log, the assignment of a member may come before the member.
void ShareGroup::apply_current(const std::string& member_id, const ShareRecord::Current& value) {
  if (!value && !members.contains(member_id)) return;
  ShareMember& member = members[member_id];
  member.id = member_id;
  member.epoch = value ? value->member_epoch : kLeaveEpoch;
  member.previous_epoch = value ? value->previous_member_epoch : kLeaveEpoch;
  member.assigned = value ? flat_share_partitions(value->assigned_partitions) : Partitions{};
}

// Kafka may list a partition or a topic in more than one list. The state that exists wins.
// Without FirstAddedPartition, all partitions count as added once the group has read the name.
void ShareGroup::apply_state(const ShareRecord::StateMetadata& value) {
  shared_topics.clear();
  if (!value) return;
  std::set<std::string_view> read_names;
  for (const auto& topic : value->initialized_topics) {
    SharedTopic& shared = shared_topics[topic.topic_id];
    shared.name = topic.topic_name;
    shared.initialized.insert(topic.partitions.begin(), topic.partitions.end());
    shared.first_added = topic.first_added_partition == -1 ? 0 : topic.first_added_partition;
    read_names.insert(topic.topic_name);
  }
  for (const auto& topic : value->initializing_topics) {
    SharedTopic& shared = shared_topics[topic.topic_id];
    shared.name = topic.topic_name;
    for (const std::int32_t index : topic.partitions) {
      if (!shared.initialized.contains(index)) shared.initializing.insert(index);
    }
    if (topic.first_added_partition != -1) {
      shared.first_added = topic.first_added_partition;
    } else if (!read_names.contains(topic.topic_name) && !shared.initializing.empty()) {
      shared.first_added = std::clamp(*shared.initializing.rbegin(), 0, INT32_MAX - 1) + 1;
    }
  }
  for (const auto& topic : value->deleting_topics) {
    shared_topics.try_emplace(topic.topic_id,
                              SharedTopic{.name = topic.topic_name, .is_deleting = true});
  }
}

void ShareGroup::change(std::string name, ShareRecord::Value value, std::vector<Record>& records) {
  const ShareRecord record{.group_id = id, .name = std::move(name), .value = std::move(value)};
  apply(record);
  logged = true;
  records.push_back(encode_share(record));
}

void ShareGroup::raise_epoch(std::vector<Record>& records) {
  change("", wire::ShareGroupMetadataValue{.epoch = epoch + 1, .metadata_hash = metadata_hash},
         records);
}

bool ShareGroup::operator==(const ShareGroup& other) const {
  return has_same_stored_state(other) && shared_topics == other.shared_topics &&
         subscriber_counts_ == other.subscriber_counts_;
}

std::vector<Record> ShareGroup::tombstones() const {
  std::vector<Record> records;
  const auto add = [&](std::string name, ShareRecord::Value value) {
    records.push_back(
        encode_share({.group_id = id, .name = std::move(name), .value = std::move(value)}));
  };
  for (const auto& [member_id, member_] : members) {
    add(member_id, ShareRecord::Current{});
    add(member_id, ShareRecord::TargetMember{});
    add(member_id, ShareRecord::MemberMetadata{});
  }
  add("", ShareRecord::TargetMetadata{});
  add("", ShareRecord::StateMetadata{});
  add("", ShareRecord::Metadata{});
  return records;
}

void ShareGroup::cancel_deadlines(Deadlines& deadlines) const {
  for (const auto& [member_id, member_] : members) {
    deadlines.cancel({.kind = DeadlineKind::kShareSession, .group_id = id, .member_id = member_id});
  }
  deadlines.cancel({.kind = DeadlineKind::kShareState, .group_id = id});
}

void ShareGroup::check_invariants() const {
  check_epochs();
  std::map<std::string, std::size_t, std::less<>> counts;
  for (const auto& [id_, member] : members) {
    for (const std::string& name : member.topics) ++counts[name];
  }
  CHECK(counts == subscriber_counts_);
  for (const auto& [id_, topic] : shared_topics) {
    CHECK(!topic.is_deleting || (topic.initializing.empty() && topic.initialized.empty()));
    for (const std::int32_t index : topic.initializing) CHECK(!topic.initialized.contains(index));
  }
}

ShareRecord::MemberMetadata member_metadata_of(const ShareMember& member) {
  return wire::ShareGroupMemberMetadataValue{
      .rack_id = member.rack,
      .client_id = member.client_id,
      .client_host = member.client_host,
      .subscribed_topic_names = {member.topics.begin(), member.topics.end()}};
}

ShareRecord::StateMetadata state_metadata_of(const SharedTopics& topics, std::int16_t level) {
  wire::ShareGroupStatePartitionMetadataValue value;
  for (const auto& [topic_id, topic] : topics) {
    const auto add = [&](auto& list, const std::set<std::int32_t>& partitions) {
      list.push_back({.topic_id = topic_id,
                      .topic_name = topic.name,
                      .partitions = {partitions.begin(), partitions.end()},
                      .first_added_partition = level >= base::kLossLevel ? topic.first_added : -1});
    };
    if (!topic.initializing.empty()) add(value.initializing_topics, topic.initializing);
    if (!topic.initialized.empty() || topic.is_gone())
      add(value.initialized_topics, topic.initialized);
    if (topic.is_deleting) {
      value.deleting_topics.push_back({.topic_id = topic_id, .topic_name = topic.name});
    }
  }
  return value;
}

}  // namespace broker::group
