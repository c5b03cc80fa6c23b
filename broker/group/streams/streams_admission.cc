// Decides whether a Streams group accepts a heartbeat. Nothing that is stored changes here.
#include <algorithm>
#include <string>

#include "broker/group/limits.h"
#include "broker/group/streams/streams_limits.h"
#include "broker/group/streams/streams_rules.h"
#include "common/base/mutant.h"

namespace broker::group {

using wire::ErrorCode;

namespace {

// A member may send its previous epoch, because the response with the current one may be lost. It
// must then report only tasks that it still owns.
bool has_valid_streams_epoch(const StreamsMember& member, const StreamsBeat& beat) {
  if (member.is_away()) return false;
  const EpochMatch match = match_epoch(member, beat.request.member_epoch);
  if (match == EpochMatch::kCurrent || MUTANT("streams-takes-any-epoch")) return true;
  if (match == EpochMatch::kFenced || !beat.reported) return false;
  return std::ranges::all_of(kTaskRoles, [&](TaskRole role) {
    return std::ranges::all_of(tasks_in(*beat.reported, role), [&](const TaskId& task) {
      return member.owned.contains({role, task});
    });
  });
}

// A member may report a task that it was given before a topic was recreated with fewer partitions.
const TaskId* find_unknown_task(const TaskAssignment& reported, const TopologyTasks& tasks,
                                const StreamsMember& member) {
  for (const TaskRole role : kTaskRoles) {
    for (const TaskId& task : tasks_in(reported, role)) {
      if (!has_task(tasks, task) && !member.holds(task)) return &task;
    }
  }
  return nullptr;
}

bool conflicts_with_topology(const StreamsGroup& group, const StreamsBeat& beat) {
  if (!group.topology || beat.topology->epoch < group.topology->stored().epoch) return false;
  return !group.topology->is_same_as(*beat.topology) &&
         group.has_running_member(beat.request.member_id);
}

}  // namespace

std::optional<StreamsRefusal> StreamsRules::refusal_to_join(const StreamsBeat& beat) const {
  const auto& request = beat.request;
  const Group* any = groups_.find(request.group_id);
  const auto* group = group_cast<StreamsGroup>(any);
  if (any == nullptr && groups_.is_full()) {
    return StreamsRefusal{ErrorCode::kCoordinatorNotAvailable, "There are too many groups."};
  }
  const bool is_classic = any != nullptr && any->type() == GroupType::kClassic;
  if (any != nullptr && group == nullptr && !(is_classic && any->is_empty())) {
    return StreamsRefusal{
        ErrorCode::kGroupIdNotFound,
        "Group " + request.group_id + " is not a streams group." +
            (is_classic ? " It can become one when all its classic members have left." : "")};
  }
  if (group == nullptr) return refusal_by_size(beat, nullptr);

  const StreamsMember* instance =
      request.instance_id ? group->find_static(*request.instance_id) : nullptr;
  if (instance != nullptr && instance->id != request.member_id && !instance->is_away()) {
    return StreamsRefusal{ErrorCode::kUnreleasedInstanceId,
                          "Static member " + instance->id + " has not left the group."};
  }
  const auto size_max =
      std::min(static_cast<std::size_t>(config_.streams_group_size_max), kMembersMax);
  const bool is_new = instance == nullptr && group->find(request.member_id) == nullptr;
  if (is_new && group->members.size() >= size_max) {
    return StreamsRefusal{
        ErrorCode::kGroupMaxSizeReached,
        "The group has reached its maximum size of " + std::to_string(size_max) + " members."};
  }
  if (conflicts_with_topology(*group, beat)) {
    return StreamsRefusal{ErrorCode::kInvalidRequest,
                          "The topology differs from that of the group's members. It can change "
                          "only after all of them have left or their sessions have expired."};
  }
  return refusal_by_size(beat, nullptr);
}

std::optional<StreamsRefusal> StreamsRules::refusal_to_stay(const StreamsBeat& beat) {
  const auto& request = beat.request;
  auto* group = groups_.find_as<StreamsGroup>(request.group_id);
  if (group == nullptr) {
    return StreamsRefusal{ErrorCode::kGroupIdNotFound,
                          "Streams group " + request.group_id + " not found."};
  }
  const ErrorCode error = group->check_member(request.member_id, request.instance_id);
  if (error != ErrorCode::kNone) {
    return StreamsRefusal{error, "Member " + request.member_id + " is not a member of the group."};
  }
  if (request.member_epoch < kJoinEpoch) return std::nullopt;

  const StreamsMember& member = *group->find(request.member_id);
  // If the log has lost the topology, the member has to join again and bring it.
  if (!group->topology || !has_valid_streams_epoch(member, beat)) {
    return StreamsRefusal{ErrorCode::kFencedMemberEpoch,
                          "The member must give up its tasks and join again. Its epoch is " +
                              std::to_string(member.epoch) + "."};
  }
  refresh_topology(*group, beat.topics);
  if (beat.reported && group->topology->is_ready()) {
    const TopologyTasks& tasks = group->topology->configured().tasks;
    if (const TaskId* task = find_unknown_task(*beat.reported, tasks, member)) {
      return StreamsRefusal{ErrorCode::kInvalidRequest, "Task " + task->subtopology + "_" +
                                                            std::to_string(task->partition) +
                                                            " does not exist in the topology."};
    }
  }
  return refusal_by_size(beat, &member);
}

// An append that is too large would fail, and the whole shard would have to be loaded again.
std::optional<StreamsRefusal> StreamsRules::refusal_by_size(const StreamsBeat& beat,
                                                            const StreamsMember* known) const {
  const std::string& group_id = beat.request.group_id;
  if (beat.topology && !log_.fits(encode_streams({group_id, "", beat.topology}))) {
    return StreamsRefusal{ErrorCode::kStreamsInvalidTopology,
                          "The topology is larger than max.message.bytes of __consumer_offsets."};
  }
  const auto metadata = beat.updated_metadata(known != nullptr ? &known->metadata : nullptr);
  if (known != nullptr && metadata == known->metadata) return std::nullopt;
  if (log_.fits(encode_streams({group_id, beat.request.member_id, metadata}))) return std::nullopt;
  return StreamsRefusal{
      ErrorCode::kInvalidRequest,
      "The member's metadata is larger than max.message.bytes of __consumer_offsets."};
}

void StreamsRules::refresh_topology(StreamsGroup& group, const Topics& topics) const {
  constexpr std::size_t kFixedFieldsBytes = 64;
  const std::size_t other_bytes = kBatchHeaderBytes + kRecordOverheadBytes + kFixedFieldsBytes +
                                  group.id.size() + kStreamsIdBytesMax;
  const std::size_t batch_bytes_max = config_.batch_bytes_max;
  group.topology->refresh(topics, batch_bytes_max - std::min(other_bytes, batch_bytes_max));
}

}  // namespace broker::group
