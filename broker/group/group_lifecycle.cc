#include "broker/group/group_lifecycle.h"

#include <utility>
#include <vector>

#include "broker/group/classic/classic_group.h"
#include "broker/group/list_filter.h"

namespace broker::group {

using wire::ErrorCode;

void GroupLifecycle::list(const Call& call, const ListGroups& request, Turn& turn) {
  ListedGroups response;
  for (const auto& [group_id, group] : groups_) {
    const std::string_view type = group->type_name();
    const std::string_view state = group->state_name();
    if (!passes_filter(request.states, state) || !passes_filter(request.types, type)) continue;
    response.groups.push_back({.group_id = group_id,
                               .protocol_type = group->protocol_type_name(),
                               .state = std::string(state),
                               .type = std::string(type)});
  }
  log_.answer_after(log_.last_append(), call.token, std::move(response), turn);
}

void GroupLifecycle::delete_group(const Call& call, const DeleteGroup& request, Turn& turn) {
  Group* group = groups_.find(request.group_id);
  if (group == nullptr) {
    return log_.answer_after(log_.last_append(), call.token,
                             GroupDeleted{.error = ErrorCode::kGroupIdNotFound}, turn);
  }
  if (!group->is_empty())
    return turn.answer(call.token, GroupDeleted{.error = ErrorCode::kNonEmptyGroup});
  std::vector<Record> records = offsets_.remove_all(group->id);
  for (Record& record : group->tombstones()) records.push_back(std::move(record));
  log_.append_in_parts(*group, std::move(records), turn);
  log_.answer_after(group->last_append, call.token, GroupDeleted{}, turn);
  erase(*group);
}

void GroupLifecycle::schedule_expiry(Turn& turn) {
  deadlines_.set({.kind = DeadlineKind::kOffsetsCheck}, turn.now + config_.offsets_retention_check);
}

void GroupLifecycle::expire(Turn& turn) {
  schedule_expiry(turn);
  for (auto it = groups_.begin(); it != groups_.end();) {
    Group& group = *it->second;
    ++it;  // The group may be erased.
    // A share group holds positions at the share coordinator, and stays until it is deleted.
    if (group.type() == GroupType::kShare) continue;
    offsets_.expire(group, turn);
    if (!group.is_empty() || group.has_pending_members()) continue;
    if (!offsets_.store().of(group.id).empty()) continue;
    log_.append_in_parts(group, group.tombstones(), turn);
    erase(group);
  }
}

void GroupLifecycle::replay_tombstone(const std::string& group_id) {
  if (offsets_.store().of(group_id).empty()) return groups_.erase(group_id);
  groups_.put(ClassicGroup(group_id));
}

void GroupLifecycle::displace(const std::string& group_id) {
  const Group* group = groups_.find(group_id);
  if (group == nullptr) return;
  if (group->type() != GroupType::kShare && group->type() != GroupType::kStreams) return;
  displaced_[{group_id, group->type()}] = group->tombstones();
  groups_.put(ClassicGroup(group_id));
}

void GroupLifecycle::displace_streams_groups() {
  std::vector<std::string> group_ids;
  for (const auto& [group_id, group] : groups_) {
    if (group->type() == GroupType::kStreams) group_ids.push_back(group_id);
  }
  for (const std::string& group_id : group_ids) {
    displace(group_id);
    replay_tombstone(group_id);
  }
}

void GroupLifecycle::forget_displaced(const std::string& group_id, GroupType type) {
  if (!displaced_.empty()) displaced_.erase({group_id, type});
}

void GroupLifecycle::delete_displaced(Turn& turn) {
  for (auto& [key, tombstones] : std::exchange(displaced_, {})) {
    ClassicGroup nobody(key.first);  // No response has to wait for these records.
    log_.append_in_parts(nobody, std::move(tombstones), turn);
  }
}

void GroupLifecycle::erase(const Group& group) {
  group.cancel_deadlines(deadlines_);
  groups_.erase(group.id);
}

}  // namespace broker::group
