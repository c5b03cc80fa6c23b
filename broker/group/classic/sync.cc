// SyncGroup 0-5: the group leader brings the assignments, everybody gets its own.
#include <utility>

#include "broker/group/classic/classic_rules.h"
#include "common/base/check.h"
#include "common/base/mutant.h"

namespace broker::group {

using wire::ErrorCode;

namespace {

bool differs(const std::optional<std::string>& asked, const std::optional<std::string>& chosen) {
  return asked && chosen && *asked != *chosen;
}

wire::SyncGroupResponse assignment_of(const ClassicGroup& group, const Member& member) {
  return {.protocol_type = group.protocol_type,
          .protocol_name = group.protocol,
          .assignment = member.assignment};
}

ErrorCode check_sync(const wire::SyncGroupRequest& request, const ClassicGroup* group) {
  if (group == nullptr) return ErrorCode::kUnknownMemberId;
  const auto error = group->check_member(request.member_id, request.group_instance_id);
  if (error != ErrorCode::kNone) return error;
  const bool is_current = request.generation_id == group->generation;
  if (!is_current && !MUTANT("group-syncs-old-generations")) return ErrorCode::kIllegalGeneration;
  if (differs(request.protocol_type, group->protocol_type) ||
      differs(request.protocol_name, group->protocol)) {
    return ErrorCode::kInconsistentGroupProtocol;
  }
  if (group->is(GroupState::kPreparingRebalance)) return ErrorCode::kRebalanceInProgress;
  return ErrorCode::kNone;
}

}  // namespace

void ClassicRules::sync(const Call& call, const wire::SyncGroupRequest& request, Turn& turn) {
  auto* group = groups_.find_as<ClassicGroup>(request.group_id);
  if (const auto error = check_sync(request, group); error != ErrorCode::kNone) {
    return turn.answer(call.token, wire::SyncGroupResponse{.error_code = error});
  }
  Member& member = *group->find_member(request.member_id);
  stop_waiting_for_sync(*group, request.member_id);
  if (group->is(GroupState::kStable)) {
    member.told_after = group->last_append;
    return log_.answer_after(group->last_append, call.token, assignment_of(*group, member), turn);
  }
  CHECK(group->is(GroupState::kCompletingRebalance));
  // Asked twice: the connection it asked on first is gone.
  answer_sync(member, {.error_code = ErrorCode::kRebalanceInProgress}, turn);
  member.awaiting_sync = call.token;
  if (group->is_leader(member.id)) assign(*group, request, turn);
}

void ClassicRules::stop_waiting_for_sync(ClassicGroup& group, const std::string& member_id) {
  group.pending_sync.erase(member_id);
  if (group.pending_sync.empty()) {
    deadlines_.cancel({.kind = DeadlineKind::kSync, .group_id = group.id});
  }
}

// Members that the leader forgot get an empty assignment.
void ClassicRules::assign(ClassicGroup& group, const wire::SyncGroupRequest& request, Turn& turn) {
  for (auto& [id_, member] : group.members) member.assignment.clear();
  for (const auto& given : request.assignments) {
    if (Member* member = group.find_member(given.member_id)) {
      member->assignment = given.assignment;
    }
  }
  if (!fits_saved(group)) {
    drop_assignments(group, ErrorCode::kUnknownServerError, turn);
    return prepare_rebalance(group, turn);
  }
  group.move_to(GroupState::kStable, turn.wall_ms);
  save(group, turn);
  for (auto& [id_, member] : group.members) {
    if (!member.awaiting_sync) continue;
    const Token token = *std::exchange(member.awaiting_sync, std::nullopt);
    member.told_after = group.last_append;
    log_.answer_after(group.last_append, token, assignment_of(group, member), turn);
    touch_session(group, member, turn.now);
  }
}

}  // namespace broker::group
