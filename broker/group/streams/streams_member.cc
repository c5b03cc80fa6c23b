#include "broker/group/streams/streams_member.h"

#include <algorithm>
#include <utility>

namespace broker::group {
namespace {

using StoredTaskList = std::vector<wire::StreamsGroupCurrentMemberAssignmentValue::TaskIds>;

void read_held_tasks(const StoredTaskList& list, TaskRole role, std::int32_t member_epoch,
                     HeldTasks& held) {
  for (const auto& ids : list) {
    for (std::size_t i = 0; i < ids.partitions.size(); ++i) {
      // Early releases of Kafka stored only the member's epoch.
      const bool has_epoch = ids.assignment_epochs && i < ids.assignment_epochs->size();
      const std::int32_t epoch = has_epoch ? (*ids.assignment_epochs)[i] : member_epoch;
      held[{role, {ids.subtopology_id, ids.partitions[i]}}] = role == TaskRole::kActive ? epoch : 0;
    }
  }
}

StoredTaskList write_held_tasks(const HeldTasks& held, TaskRole role) {
  StoredTaskList list;
  for (const auto& [task, epoch] : held) {
    if (task.role != role) continue;
    if (list.empty() || list.back().subtopology_id != task.id.subtopology) {
      list.emplace_back().subtopology_id = task.id.subtopology;
      if (role == TaskRole::kActive) list.back().assignment_epochs.emplace();
    }
    list.back().partitions.push_back(task.id.partition);
    if (role == TaskRole::kActive) list.back().assignment_epochs->push_back(epoch);
  }
  return list;
}

StreamsMemberState read_streams_state(std::int8_t stored) {
  for (const auto state : {StreamsMemberState::kStable, StreamsMemberState::kUnrevoked}) {
    if (stored == std::to_underlying(state)) return state;
  }
  // A member in an unknown state is reconciled again with its next heartbeat.
  return StreamsMemberState::kUnreleased;
}

}  // namespace

Tasks& tasks_in(TaskAssignment& assignment, TaskRole role) {
  if (role == TaskRole::kActive) return assignment.active;
  return role == TaskRole::kStandby ? assignment.standby : assignment.warmup;
}

const Tasks& tasks_in(const TaskAssignment& assignment, TaskRole role) {
  if (role == TaskRole::kActive) return assignment.active;
  return role == TaskRole::kStandby ? assignment.standby : assignment.warmup;
}

bool has_task_in_role(const TaskAssignment& assignment, const TaskInRole& task) {
  return tasks_in(assignment, task.role).contains(task.id);
}

TaskAssignment without_epochs(const HeldTasks& held) {
  TaskAssignment assignment;
  for (const auto& [task, epoch_] : held) {
    Tasks& tasks = tasks_in(assignment, task.role);
    tasks.insert(tasks.end(), task.id);
  }
  return assignment;
}

bool StreamsMember::holds(const TaskId& task) const {
  return std::ranges::any_of(kTaskRoles, [&](TaskRole role) {
    const TaskInRole key{role, task};
    return owned.contains(key) || revoking.contains(key);
  });
}

void StreamsMember::apply(const StreamsRecord::Current& current) {
  owned.clear();
  revoking.clear();
  epoch = current ? current->member_epoch : kLeaveEpoch;
  previous_epoch = current ? current->previous_member_epoch : kLeaveEpoch;
  state = current ? read_streams_state(current->state) : StreamsMemberState::kStable;
  if (!current) return;
  read_held_tasks(current->active_tasks, TaskRole::kActive, epoch, owned);
  read_held_tasks(current->standby_tasks, TaskRole::kStandby, epoch, owned);
  read_held_tasks(current->warmup_tasks, TaskRole::kWarmup, epoch, owned);
  read_held_tasks(current->active_tasks_pending_revocation, TaskRole::kActive, epoch, revoking);
  read_held_tasks(current->standby_tasks_pending_revocation, TaskRole::kStandby, epoch, revoking);
  read_held_tasks(current->warmup_tasks_pending_revocation, TaskRole::kWarmup, epoch, revoking);
}

StreamsRecord::Current StreamsMember::current_record() const {
  return wire::StreamsGroupCurrentMemberAssignmentValue{
      .member_epoch = epoch,
      .previous_member_epoch = previous_epoch,
      .state = std::to_underlying(state),
      .active_tasks = write_held_tasks(owned, TaskRole::kActive),
      .standby_tasks = write_held_tasks(owned, TaskRole::kStandby),
      .warmup_tasks = write_held_tasks(owned, TaskRole::kWarmup),
      .active_tasks_pending_revocation = write_held_tasks(revoking, TaskRole::kActive),
      .standby_tasks_pending_revocation = write_held_tasks(revoking, TaskRole::kStandby),
      .warmup_tasks_pending_revocation = write_held_tasks(revoking, TaskRole::kWarmup)};
}

StreamsRecord::TargetMember target_record_of(const TaskAssignment& assignment) {
  using Value = wire::StreamsGroupTargetAssignmentMemberValue;
  return Value{.active_tasks = task_list<Value::TaskIds>(assignment.active),
               .standby_tasks = task_list<Value::TaskIds>(assignment.standby),
               .warmup_tasks = task_list<Value::TaskIds>(assignment.warmup)};
}

}  // namespace broker::group
