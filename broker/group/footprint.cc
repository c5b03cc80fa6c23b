#include "broker/group/footprint.h"

#include <algorithm>
#include <ranges>

#include "common/wire/writer.h"

namespace broker::group {
namespace {

// These cover the fixed fields of an item, and the nodes of the containers that hold it.
constexpr std::size_t kGroupFootprint = 768;
constexpr std::size_t kMemberFootprint = 768;
constexpr std::size_t kOffsetFootprint = 128;
constexpr std::size_t kSharePartitionFootprint = 256;
constexpr std::size_t kItemFootprint = 64;
// An offset's metadata counts as at least this long, so that it can vary in a full shard.
constexpr std::size_t kUsualMetadataBytes = 64;
// A decoded topology and its indexes take about so many times its encoded size.
constexpr std::size_t kTopologyExpansion = 4;

std::size_t excess(std::size_t after, std::size_t before) {
  return after - std::min(after, before);
}

// It takes strings, protocols and tags, and optionals and lists of those.
template <class Value>
std::size_t held_bytes(const Value& value) {
  if constexpr (requires { value.c_str(); }) {
    return value.size();
  } else if constexpr (requires { value.has_value(); }) {
    return value ? held_bytes(*value) : 0;
  } else if constexpr (requires { value.metadata; }) {
    return 2 * value.name.size() + value.metadata.size();
  } else if constexpr (requires { value.key; }) {
    return value.key.size() + value.value.size();
  } else {
    std::size_t bytes = 0;
    for (const auto& each : value) bytes += kItemFootprint + held_bytes(each);
    return bytes;
  }
}

std::size_t topology_footprint(const auto& topology) {
  wire::Writer out;
  topology.encode(out, 0);
  return kTopologyExpansion * out.take().size();
}

std::size_t offset_footprint(const std::string& metadata) {
  return kOffsetFootprint + std::max(metadata.size(), kUsualMetadataBytes);
}

// The share coordinator keeps the group ID with each partition's state.
std::size_t share_partition_footprint(std::string_view group_id) {
  return kSharePartitionFootprint + group_id.size();
}

// Deadlines and indexes repeat the IDs.
std::size_t identity_footprint(std::string_view group_id, std::string_view member_id,
                               const std::optional<std::string>& instance_id = {}) {
  return kMemberFootprint + 2 * group_id.size() + 4 * member_id.size() +
         2 * held_bytes(instance_id);
}

// These return the size of what a member has said about itself.
std::size_t declared_bytes(const Member& member) {
  return member.client_id.size() + held_bytes(member.protocols);
}
std::size_t declared_bytes(const ConsumerMember& member) {
  return member.client_id.size() + held_bytes(member.rack) + held_bytes(member.topics) +
         held_bytes(member.expression) +
         (member.classic ? held_bytes(member.classic->supported_protocols) : 0);
}
std::size_t declared_bytes(const ShareMember& member) {
  return member.client_id.size() + held_bytes(member.rack) + held_bytes(member.topics);
}
std::size_t declared_bytes(const StreamsMember& member) {
  const auto& metadata = member.metadata;
  return metadata.client_id.size() + held_bytes(metadata.rack_id) +
         held_bytes(metadata.client_tags);
}

std::size_t member_footprint(const Group& group, const auto& member) {
  return identity_footprint(group.id, member.id, member.instance_id) + declared_bytes(member);
}

std::size_t members_footprint(const auto& group) {
  std::size_t bytes = 0;
  for (const auto& [id, member] : group.members) bytes += member_footprint(group, member);
  return bytes;
}

std::size_t assigned_bytes(const ClassicGroup& group) {
  std::size_t bytes = 0;
  for (const auto& [id, member] : group.members) bytes += member.assignment.size();
  return bytes;
}

std::size_t contents_footprint(const ClassicGroup& group) {
  std::size_t bytes = members_footprint(group) + assigned_bytes(group) +
                      held_bytes(group.protocol_type) + held_bytes(group.subscribed_topics);
  for (const std::string& id : group.pending_join) bytes += identity_footprint(group.id, id);
  return bytes;
}

// A partition or a task is in the target, in its member, and in an index of holders.
std::size_t contents_footprint(const ConsumerGroup& group) {
  std::size_t bytes =
      members_footprint(group) + held_bytes(std::views::keys(group.wishes().topics));
  for (const auto& [id, partitions] : group.target) bytes += 3 * kItemFootprint * partitions.size();
  for (const auto& [text, resolved] : group.expressions) bytes += held_bytes(resolved.topics);
  return bytes;
}

std::size_t contents_footprint(const StreamsGroup& group) {
  std::size_t bytes = members_footprint(group);
  for (const auto& [id, tasks] : group.target) {
    for (const TaskRole role : kTaskRoles) {
      for (const TaskId& task : tasks_in(tasks, role))
        bytes += 3 * (kItemFootprint + task.subtopology.size());
    }
  }
  return bytes + (group.topology ? topology_footprint(group.topology->stored()) : 0);
}

std::size_t partition_count_of(const SharedTopic& topic) {
  return topic.initializing.size() + topic.initialized.size();
}

std::size_t contents_footprint(const ShareGroup& group) {
  std::size_t bytes = members_footprint(group);
  for (const auto& [id, partitions] : group.target) bytes += 2 * kItemFootprint * partitions.size();
  for (const auto& [id, topic] : group.shared_topics)
    bytes += topic.name.size() + partition_count_of(topic) * share_partition_footprint(group.id);
  return bytes;
}

std::size_t group_footprint(const Group& group) {
  const std::size_t empty = empty_group_footprint(group.id);
  switch (group.type()) {
    case GroupType::kClassic:
      return empty + contents_footprint(*group_cast<ClassicGroup>(&group));
    case GroupType::kConsumer:
      return empty + contents_footprint(*group_cast<ConsumerGroup>(&group));
    case GroupType::kShare:
      return empty + contents_footprint(*group_cast<ShareGroup>(&group));
    case GroupType::kStreams:
      return empty + contents_footprint(*group_cast<StreamsGroup>(&group));
  }
  CHECK(false);
}

// Returns what a member adds that declares so many bytes. JoinGroup has no epoch.
template <class Type>
Growth member_growth(const GroupTable& groups, const auto& request, std::int32_t epoch,
                     const std::optional<std::string>& instance_id, std::size_t declared) {
  if (epoch < kJoinEpoch) return {};
  const std::size_t after =
      identity_footprint(request.group_id, request.member_id, instance_id) + declared;
  if (const Type* group = groups.find_as<Type>(request.group_id)) {
    const auto* known =
        instance_id ? group->find_static(*instance_id) : group->find(request.member_id);
    if (known != nullptr)
      return {request.group_id, excess(after, member_footprint(*group, *known))};
  }
  if (epoch != kJoinEpoch) return {};
  return {request.group_id, after};
}

std::size_t shared_topic_growth(const GroupTable& groups, const std::string& group_id,
                                const std::optional<TopicShape>& topic) {
  if (!topic) return 0;
  const auto* group = groups.find_as<ShareGroup>(group_id);
  if (group != nullptr && group->shared_topics.contains(topic->id)) return 0;
  return static_cast<std::size_t>(topic->partitions) * share_partition_footprint(group_id);
}

}  // namespace

std::size_t empty_group_footprint(std::string_view group_id) {
  return kGroupFootprint + 3 * group_id.size();
}

std::size_t footprint_of(const GroupCoordinator& shard) {
  std::size_t bytes = 0;
  for (const auto& [id, group] : shard.groups()) bytes += group_footprint(*group);
  for (const auto& [id, offsets] : shard.offsets().groups()) {
    for (const auto& [topic, partitions] : offsets.committed) {
      bytes += 2 * kItemFootprint + topic.size();
      for (const auto& [index, offset] : partitions) bytes += offset_footprint(offset.metadata);
    }
  }
  for (const auto& [producer, groups] : shard.offsets().pending()) {
    for (const auto& [id, offsets] : groups) {
      bytes += kItemFootprint + id.size();
      for (const auto& [at, offset] : offsets)
        bytes += at.topic.size() + offset_footprint(offset.metadata);
    }
  }
  return bytes;
}

// One open transaction for each partition replaces the offset. Further ones add to it.
Growth GrowthOf::operator()(const CommitOffsets& request) const {
  const GroupOffsets& offsets = shard.offsets().of(request.group_id);
  Growth growth{request.group_id};
  for (const auto& each : request.partitions) {
    const CommittedOffset* known = offsets.find(each.at);
    const bool adds = known == nullptr || (request.producer && offsets.unstable.contains(each.at));
    growth.bytes +=
        excess(offset_footprint(each.metadata), adds ? 0 : offset_footprint(known->metadata));
  }
  return growth;
}

Growth GrowthOf::operator()(const wire::JoinGroupRequest& request) const {
  const GroupTable& groups = shard.groups();
  const std::size_t declared = client_id.size() + held_bytes(request.protocols);
  const auto& instance_id = request.group_instance_id;
  return groups.find_as<ConsumerGroup>(request.group_id) != nullptr
             ? member_growth<ConsumerGroup>(groups, request, kJoinEpoch, instance_id, declared)
             : member_growth<ClassicGroup>(groups, request, kJoinEpoch, instance_id, declared);
}

Growth GrowthOf::operator()(const wire::SyncGroupRequest& request) const {
  const auto* group = shard.groups().find_as<ClassicGroup>(request.group_id);
  if (group == nullptr || !group->is_leader(request.member_id)) return {};
  std::size_t bytes = 0;
  for (const auto& each : request.assignments) bytes += each.assignment.size();
  // Small assignments always pass, so that members who were admitted can finish their rebalance.
  const std::size_t usual = group->members.size() * kMemberFootprint;
  return {request.group_id, bytes <= usual ? 0 : excess(bytes, assigned_bytes(*group))};
}

Growth GrowthOf::operator()(const ConsumerHeartbeat& heartbeat) const {
  const auto& request = heartbeat.request;
  return member_growth<ConsumerGroup>(
      shard.groups(), request, request.member_epoch, request.instance_id,
      client_id.size() + held_bytes(request.rack_id) + held_bytes(request.subscribed_topic_names) +
          held_bytes(request.subscribed_topic_regex));
}

Growth GrowthOf::operator()(const StreamsHeartbeat& heartbeat) const {
  const auto& request = heartbeat.request;
  Growth growth = member_growth<StreamsGroup>(
      shard.groups(), request, request.member_epoch, request.instance_id,
      client_id.size() + held_bytes(request.rack_id) + held_bytes(request.client_tags));
  if (request.member_epoch != kJoinEpoch || !request.topology) return growth;
  const auto* group = shard.groups().find_as<StreamsGroup>(request.group_id);
  const bool has_one = group != nullptr && group->topology;
  growth.bytes += excess(topology_footprint(*request.topology),
                         has_one ? topology_footprint(group->topology->stored()) : 0);
  return growth;
}

Growth GrowthOf::operator()(const ShareHeartbeat& heartbeat) const {
  const auto& request = heartbeat.request;
  Growth growth = member_growth<ShareGroup>(
      shard.groups(), request, request.member_epoch, std::nullopt,
      client_id.size() + held_bytes(request.rack_id) + held_bytes(request.subscribed_topic_names));
  if (growth.group_id.empty() || !request.subscribed_topic_names) return growth;
  for (const std::string& name : *request.subscribed_topic_names)
    growth.bytes += shared_topic_growth(shard.groups(), request.group_id, topics->find(name));
  return growth;
}

Growth GrowthOf::operator()(const SubscribeShareGroup& request) const {
  return {request.group_id, shared_topic_growth(shard.groups(), request.group_id,
                                                find_by_id(*topics, request.topic_id))};
}

Growth GrowthOf::operator()(const ResetShareOffsets& request) const {
  const auto* group = shard.groups().find_as<ShareGroup>(request.group_id);
  // Even a request without partitions creates the group.
  Growth growth{request.group_id, group == nullptr ? kItemFootprint : 0};
  for (const auto& [at, offset] : request.start_offsets) {
    const bool is_known = group != nullptr && group->shared_topics.contains(at.topic_id) &&
                          group->shared_topics.at(at.topic_id).initialized.contains(at.partition);
    if (!is_known) growth.bytes += share_partition_footprint(request.group_id);
  }
  return growth;
}

}  // namespace broker::group
