// Heartbeat 0-4 and LeaveGroup 0-5.
#include <utility>

#include "broker/group/classic/classic_rules.h"

namespace broker::group {

using wire::ErrorCode;

void ClassicRules::heartbeat(const Call& call, const wire::HeartbeatRequest& request, Turn& turn) {
  auto say = [&](ErrorCode error) {
    turn.answer(call.token, wire::HeartbeatResponse{.error_code = error});
  };
  auto* group = groups_.find_as<ClassicGroup>(request.group_id);
  if (group == nullptr) return say(ErrorCode::kUnknownMemberId);
  const auto error = group->check_member(request.member_id, request.group_instance_id);
  if (error != ErrorCode::kNone) return say(error);
  if (request.generation_id != group->generation) return say(ErrorCode::kIllegalGeneration);
  touch_session(*group, *group->find_member(request.member_id), turn.now);
  const bool must_rejoin = group->is(GroupState::kPreparingRebalance);
  say(must_rejoin ? ErrorCode::kRebalanceInProgress : ErrorCode::kNone);
}

void ClassicRules::leave(const Call& call, const wire::LeaveGroupRequest& request, Turn& turn) {
  wire::LeaveGroupResponse response = unknown_leavers(call, request);
  Group* any = groups_.find(request.group_id);
  auto* group = group_cast<ClassicGroup>(any);
  if (group == nullptr) {
    const AppendNumber after = any == nullptr ? AppendNumber{} : any->last_append;
    return log_.answer_after(after, call.token, in_version(call, std::move(response)), turn);
  }
  bool has_left = false;
  for (auto& leaver : response.members) {
    leaver.error_code = remove_leaver(*group, leaver.member_id, leaver.group_instance_id, turn);
    has_left = has_left || leaver.error_code == ErrorCode::kNone;
  }
  if (has_left && !group->is_empty()) rebalance_or_complete(*group, turn);
  log_.answer_after(group->last_append, call.token, in_version(call, std::move(response)), turn);
  forget_if_unused(*group);
}

ErrorCode ClassicRules::remove_leaver(ClassicGroup& group, std::string_view member_id,
                                      const std::optional<std::string>& instance_id, Turn& turn) {
  // An administrator names a static member by its instance alone.
  if (member_id.empty()) {
    const auto known =
        instance_id ? group.static_members.find(*instance_id) : group.static_members.end();
    if (known == group.static_members.end()) return ErrorCode::kUnknownMemberId;
    remove_member(group, std::string(known->second), turn);
    return ErrorCode::kNone;
  }
  const std::string id(member_id);
  if (group.pending_join.contains(id)) {
    group.remove_member(id);
    deadlines_.cancel({DeadlineKind::kSession, group.id, id});
    return ErrorCode::kNone;
  }
  const ErrorCode error = group.check_member(id, instance_id);
  if (error == ErrorCode::kNone) remove_member(group, id, turn);
  return error;
}

}  // namespace broker::group
