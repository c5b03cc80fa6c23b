#include "broker/group/streams/streams_reconcile.h"

#include <algorithm>
#include <utility>

#include "common/base/mutant.h"

namespace broker::group {
namespace {

bool still_runs_any(const std::optional<TaskAssignment>& reported, const HeldTasks& tasks) {
  return std::ranges::any_of(tasks, [&](const auto& each) {
    return !reported || has_task_in_role(*reported, each.first);
  });
}

StreamsMember next_task_step(const StreamsGroup& group, const StreamsMember& member,
                             const std::optional<TaskAssignment>& reported) {
  const TaskAssignment& target = group.target_for(member.id);
  StreamsMember next = member;
  next.owned.clear();
  next.revoking.clear();
  for (const auto& each : member.owned) {
    (has_task_in_role(target, each.first) ? next.owned : next.revoking).insert(each);
  }
  if (still_runs_any(reported, next.revoking) && !MUTANT("streams-assigns-before-revoking")) {
    // The member keeps its epoch, so that no two members own a task in the same epoch.
    next.state = StreamsMemberState::kUnrevoked;
    return next;
  }
  next.revoking.clear();
  next.state = StreamsMemberState::kStable;
  for (const TaskRole role : kTaskRoles) {
    for (const TaskId& id : tasks_in(target, role)) {
      if (next.holds(id)) continue;
      TaskInRole task{role, id};
      if (group.holders().is_free_for(member, task)) {
        next.owned.emplace(std::move(task), role == TaskRole::kActive ? group.target_epoch : 0);
      } else {
        next.state = StreamsMemberState::kUnreleased;
      }
    }
  }
  if (next.epoch != group.target_epoch) {
    next.previous_epoch = std::exchange(next.epoch, group.target_epoch);
  }
  return next;
}

}  // namespace

std::optional<StreamsMember> reconcile_tasks(const StreamsGroup& group, const StreamsMember& member,
                                             const std::optional<TaskAssignment>& reported) {
  if (member.state == StreamsMemberState::kStable && member.epoch == group.target_epoch) {
    return std::nullopt;
  }
  if (still_runs_any(reported, member.revoking)) return std::nullopt;
  StreamsMember next = next_task_step(group, member, reported);
  if (next == member) return std::nullopt;
  return next;
}

}  // namespace broker::group
