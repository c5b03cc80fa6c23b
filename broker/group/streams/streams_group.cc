#include "broker/group/streams/streams_group.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "common/base/check.h"
#include "common/base/mutant.h"

namespace broker::group {

using wire::ErrorCode;

StreamsGroup::StreamsGroup(std::string group_id) : EpochGroup(std::move(group_id)) {
  epoch = kFirstEpoch;
  target_epoch = kFirstEpoch;
}

// ---- records

void StreamsGroup::apply(const StreamsRecord& record) {
  const StreamsRecord::Value& value = record.value;
  if (const auto* metadata = std::get_if<StreamsRecord::Metadata>(&value)) {
    CHECK(metadata->has_value());
    apply_metadata(**metadata);
  } else if (const auto* member = std::get_if<StreamsRecord::MemberMetadata>(&value)) {
    apply_member(record.name, *member);
  } else if (const auto* current = std::get_if<StreamsRecord::Current>(&value)) {
    apply_current(record.name, *current);
  } else if (const auto* share = std::get_if<StreamsRecord::TargetMember>(&value)) {
    apply_target(record.name, *share);
  } else if (const auto* computed = std::get_if<StreamsRecord::TargetMetadata>(&value)) {
    target_epoch = *computed ? (*computed)->assignment_epoch : kFirstEpoch;
    target_ms = *computed ? (*computed)->assignment_timestamp : 0;
  } else if (const auto& stored = std::get<StreamsRecord::StoredTopology>(value)) {
    topology.emplace(*stored);
    endpoint_table.reset();
  } else {
    topology.reset();
  }
}

void StreamsGroup::apply_metadata(const wire::StreamsGroupMetadataValue& value) {
  // The partitions of a task depend on the partition counts of its topics.
  const auto has_endpoint = [](const auto& each) {
    return each.second.metadata.user_endpoint.has_value();
  };
  if (metadata_hash != value.metadata_hash && std::ranges::any_of(members, has_endpoint)) {
    raise_endpoints_epoch();
  }
  epoch = value.epoch;
  metadata_hash = value.metadata_hash;
  validated_topology_epoch = value.validated_topology_epoch;
  assignment_configs = value.last_assignment_configs.value_or(AssignmentConfigs());
}

wire::StreamsGroupMetadataValue StreamsGroup::metadata_record() const {
  return {.epoch = epoch,
          .metadata_hash = metadata_hash,
          .validated_topology_epoch = validated_topology_epoch,
          .last_assignment_configs = assignment_configs};
}

// In a compacted log, a member's assignment can precede its metadata.
StreamsMember& StreamsGroup::find_or_add(const std::string& member_id) {
  const auto [at, is_new] = members.try_emplace(member_id);
  if (is_new) at->second.id = member_id;
  return at->second;
}

void StreamsGroup::apply_member(const std::string& member_id,
                                const StreamsRecord::MemberMetadata& value) {
  StreamsMember& member = find_or_add(member_id);
  holders_.remove(member);
  remove_instance_id(member);
  if (member.metadata.user_endpoint != (value ? value->user_endpoint : std::nullopt)) {
    raise_endpoints_epoch();
  }
  if (!value) {
    reported_offsets.forget(member_id);
    endpoints_sent_at.erase(member_id);
    members.erase(member_id);
    return;
  }
  member.metadata = *value;
  member.instance_id = value->instance_id;
  add_instance_id(member);
  holders_.add(member);
}

void StreamsGroup::apply_current(const std::string& member_id,
                                 const StreamsRecord::Current& value) {
  if (!value && find(member_id) == nullptr) return;
  StreamsMember& member = find_or_add(member_id);
  holders_.remove(member);
  const HeldTasks owned_before = std::move(member.owned);
  member.apply(value);
  holders_.add(member);
  if (member.metadata.user_endpoint && member.owned != owned_before) raise_endpoints_epoch();
}

void StreamsGroup::apply_target(const std::string& member_id,
                                const StreamsRecord::TargetMember& value) {
  if (!value) return target.erase(member_id), void();
  target[member_id] = {.active = task_set(value->active_tasks),
                       .standby = task_set(value->standby_tasks),
                       .warmup = task_set(value->warmup_tasks)};
}

void StreamsGroup::raise_endpoints_epoch() {
  const bool is_last = endpoints_epoch == std::numeric_limits<std::int32_t>::max();
  endpoints_epoch = is_last ? 0 : endpoints_epoch + 1;
  endpoint_table.reset();
}

std::vector<Record> StreamsGroup::tombstones() const {
  std::vector<Record> records;
  const auto add = [&](const std::string& name, StreamsRecord::Value value) {
    records.push_back(encode_streams({.group_id = id, .name = name, .value = std::move(value)}));
  };
  for (const auto& [member_id, member_] : members) add(member_id, StreamsRecord::Current{});
  for (const auto& [member_id, share_] : target) add(member_id, StreamsRecord::TargetMember{});
  add("", StreamsRecord::TargetMetadata{});
  for (const auto& [member_id, member_] : members) add(member_id, StreamsRecord::MemberMetadata{});
  add("", StreamsRecord::StoredTopology{});
  add("", StreamsRecord::Metadata{});
  return records;
}

// ---- state

std::string_view StreamsGroup::state_name() const {
  if (members.empty()) return "Empty";
  if (!topology || topology->stored().epoch != validated_topology_epoch) return "NotReady";
  if (epoch > target_epoch) return "Assigning";
  const bool is_stable = std::ranges::all_of(members, [&](const auto& each) {
    return each.second.state == StreamsMemberState::kStable && each.second.epoch == target_epoch;
  });
  return is_stable ? "Stable" : "Reconciling";
}

bool StreamsGroup::has_running_member(std::string_view except_id) const {
  return std::ranges::any_of(
      members, [&](const auto& each) { return each.first != except_id && !each.second.is_away(); });
}

void StreamsGroup::cancel_deadlines(Deadlines& deadlines) const {
  for (const auto& [member_id, member_] : members) cancel_member_deadlines(member_id, deadlines);
}

void StreamsGroup::cancel_member_deadlines(const std::string& member_id,
                                           Deadlines& deadlines) const {
  for (const auto kind : {DeadlineKind::kStreamsSession, DeadlineKind::kStreamsRevoke}) {
    deadlines.cancel({.kind = kind, .group_id = id, .member_id = member_id});
  }
}

bool StreamsGroup::operator==(const StreamsGroup& other) const {
  if (topology.has_value() != other.topology.has_value()) return false;
  if (topology && topology->stored() != other.topology->stored()) return false;
  return has_same_stored_state(other) && holders_ == other.holders_ &&
         validated_topology_epoch == other.validated_topology_epoch &&
         assignment_configs == other.assignment_configs;
}

void StreamsGroup::check_invariants() const {
  check_epochs();
  TaskHolders counted;
  for (const auto& [member_id_, member] : members) counted.add(member);
  CHECK(counted == holders_);
  CHECK(holders_.has_one_owner_per_task());
}

// ---- offsets

ErrorCode StreamsGroup::check_commit(const Call& call, const CommitOffsets& request) const {
  // Before this version, OffsetCommit has a generation in place of the member epoch.
  constexpr std::int16_t kFirstVersionWithEpoch = 9;
  if (request.generation < 0 && members.empty()) return ErrorCode::kNone;
  const bool is_anonymous =
      request.generation == -1 && request.member_id.empty() && !request.instance_id;
  if (request.producer && is_anonymous) return ErrorCode::kNone;
  const StreamsMember* member = find(request.member_id);
  if (member == nullptr) return ErrorCode::kUnknownMemberId;
  if (!request.producer && call.version < kFirstVersionWithEpoch) {
    return ErrorCode::kUnsupportedVersion;
  }
  const ErrorCode stale =
      request.producer ? ErrorCode::kIllegalGeneration : ErrorCode::kStaleMemberEpoch;
  if (member->is_away() || request.generation > member->epoch) return stale;
  if (request.generation == member->epoch || MUTANT("streams-takes-stale-commits")) {
    return ErrorCode::kNone;
  }
  const bool has_owned_all = std::ranges::all_of(request.partitions, [&](const auto& each) {
    return has_owned_since(*member, each.at, request.generation);
  });
  return has_owned_all ? ErrorCode::kNone : stale;
}

// An older epoch is valid for the tasks that the member has had since then, including those that
// it is revoking (KIP-1251).
bool StreamsGroup::has_owned_since(const StreamsMember& member, const TopicPartition& at,
                                   std::int32_t since_epoch) const {
  const std::string* subtopology = topology ? topology->subtopology_reading(at.topic) : nullptr;
  if (subtopology == nullptr) return false;
  const TaskInRole task{TaskRole::kActive, {*subtopology, at.partition}};
  for (const HeldTasks* held : {&member.owned, &member.revoking}) {
    const auto found = held->find(task);
    if (found != held->end()) return found->second <= since_epoch;
  }
  return false;
}

ErrorCode StreamsGroup::check_fetch(const FetchOffsets& request) const {
  const bool is_member = request.member_id && !request.member_id->empty();
  if (!is_member && request.member_epoch < 0) return ErrorCode::kNone;
  const StreamsMember* member = find(request.member_id.value_or(""));
  if (member == nullptr) return ErrorCode::kUnknownMemberId;
  return request.member_epoch == member->epoch ? ErrorCode::kNone : ErrorCode::kStaleMemberEpoch;
}

bool StreamsGroup::is_subscribed_to(std::string_view topic) const {
  return !members.empty() && topology && topology->subtopology_reading(topic) != nullptr;
}

}  // namespace broker::group
