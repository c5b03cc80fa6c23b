#include "broker/group/streams/task_holders.h"

#include <algorithm>

#include "common/base/mutant.h"

namespace broker::group {
namespace {

std::int32_t holder_count(const std::map<TaskId, std::int32_t>& counts, const TaskId& task) {
  const auto found = counts.find(task);
  return found == counts.end() ? 0 : found->second;
}

std::int32_t own_holder_count(const StreamsMember& member, const TaskInRole& task) {
  return static_cast<std::int32_t>(member.owned.count(task) + member.revoking.count(task));
}

}  // namespace

void TaskHolders::count(const StreamsMember& member, std::int32_t by) {
  if (member.owned.empty() && member.revoking.empty()) return;
  const auto change = [by](Counts& counts, const TaskId& task) {
    const auto at = counts.try_emplace(task, 0).first;
    at->second += by;
    if (at->second == 0) counts.erase(at);
  };
  const auto process = by_process_.try_emplace(member.metadata.process_id).first;
  for (const HeldTasks* held : {&member.owned, &member.revoking}) {
    for (const auto& [task, epoch_] : *held) {
      change(process->second, task.id);
      if (task.role == TaskRole::kActive) change(active_, task.id);
    }
  }
  if (process->second.empty()) by_process_.erase(process);
}

bool TaskHolders::is_free_for(const StreamsMember& member, const TaskInRole& task) const {
  if (MUTANT("streams-assigns-what-others-hold")) return true;
  const bool is_active_elsewhere = task.role == TaskRole::kActive &&
                                   holder_count(active_, task.id) > own_holder_count(member, task);
  if (is_active_elsewhere) return false;
  const auto process = by_process_.find(member.metadata.process_id);
  if (process == by_process_.end() || MUTANT("streams-ignores-the-process")) return true;
  std::int32_t own_count = 0;
  for (const TaskRole role : kTaskRoles) own_count += own_holder_count(member, {role, task.id});
  return holder_count(process->second, task.id) == own_count;
}

bool TaskHolders::has_one_owner_per_task() const {
  return std::ranges::all_of(active_, [](const auto& each) { return each.second == 1; });
}

}  // namespace broker::group
