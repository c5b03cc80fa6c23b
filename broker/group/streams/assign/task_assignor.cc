#include "broker/group/streams/assign/task_assignor.h"

#include <algorithm>
#include <cstddef>
#include <limits>
#include <optional>
#include <utility>

#include "broker/group/streams/assign/placement.h"

namespace broker::group {
namespace {

// A client reports a negative number or the largest one for an offset that it does not know.
std::optional<std::int64_t> find_task_offset(const std::map<TaskId, std::int64_t>& offsets,
                                             const TaskId& task) {
  const auto found = offsets.find(task);
  if (found == offsets.end() || found->second < 0) return std::nullopt;
  if (found->second == std::numeric_limits<std::int64_t>::max()) return std::nullopt;
  return found->second;
}

// `end_offset` is used if the member reported none itself.
std::optional<std::int64_t> task_lag(const TaskOffsets& reported, const TaskId& task,
                                     std::optional<std::int64_t> end_offset) {
  if (const auto own = find_task_offset(reported.end_offsets, task)) end_offset = own;
  if (!end_offset) return std::nullopt;
  return *end_offset - find_task_offset(reported.offsets, task).value_or(0);
}

PlacedTask* find_placed_task(TaskPlacement& placement, const TaskId& id) {
  const auto found = std::ranges::lower_bound(placement.tasks, id, {}, &PlacedTask::id);
  return found != placement.tasks.end() && found->id == id ? &*found : nullptr;
}

void note_previous_tasks(TaskPlacement& placement, std::size_t member,
                         const TaskAssignment& previous) {
  for (const TaskId& id : previous.active) {
    if (PlacedTask* task = find_placed_task(placement, id)) task->previous_active = member;
  }
  for (const TaskId& id : previous.warmup) {
    if (PlacedTask* task = find_placed_task(placement, id)) task->previous_warmup = member;
  }
  for (const TaskId& id : previous.standby) {
    if (PlacedTask* task = find_placed_task(placement, id)) {
      task->previous_standbys.push_back(member);
    }
  }
}

void note_task_offsets(TaskPlacement& placement, std::size_t member, const TaskOffsets& reported) {
  for (const auto& [id, offset] : reported.offsets) {
    PlacedTask* task = find_placed_task(placement, id);
    if (task != nullptr && offset > 0) task->reporters.push_back(member);
  }
  for (const auto& [id, offset] : reported.end_offsets) {
    PlacedTask* task = find_placed_task(placement, id);
    if (task == nullptr) continue;
    task->end_offset = std::max(task->end_offset, find_task_offset(reported.end_offsets, id));
  }
}

TaskPlacement start_placement(const TopologyTasks& tasks, std::span<const TaskMember> members) {
  TaskPlacement placement{.members = members};
  for (const auto& [id, subtopology] : tasks) {
    for (std::int32_t partition = 0; partition < subtopology.count; ++partition) {
      placement.tasks.push_back({.id = {id, partition}, .is_stateful = subtopology.is_stateful});
    }
  }
  std::map<std::string_view, std::size_t> processes;
  for (std::size_t index = 0; index < members.size(); ++index) {
    const TaskMember& member = members[index];
    const auto [process, is_new] = processes.emplace(member.process_id, processes.size());
    if (is_new) placement.processes.emplace_back();
    placement.processes[process->second].push_back(index);
    placement.process_of.push_back(process->second);
    if (member.previous != nullptr) note_previous_tasks(placement, index, *member.previous);
    if (member.offsets != nullptr) note_task_offsets(placement, index, *member.offsets);
  }
  return placement;
}

// Keeps stateful tasks where their state is until their new members have restored it.
class WarmupPlanner {
 public:
  WarmupPlanner(TaskPlacement& placement, const TaskAssignorOptions& options)
      : placement_(placement),
        acceptable_lag_(options.acceptable_recovery_lag),
        warmups_left_(options.warmup_replicas) {}

  void run() {
    if (warmups_left_ <= 0) return;
    // Warm-ups that have begun continue before others begin.
    std::vector<PlacedTask*> others;
    for (PlacedTask& task : placement_.tasks) {
      if (!task.is_stateful) continue;
      if (task.previous_warmup && is_same_process(*task.previous_warmup, *task.active)) {
        delay_move(task);
      } else {
        others.push_back(&task);
      }
    }
    for (PlacedTask* task : others) delay_move(*task);
  }

 private:
  bool is_same_process(std::size_t a, std::size_t b) const {
    return placement_.process_of[a] == placement_.process_of[b];
  }

  std::optional<std::int64_t> lag(const PlacedTask& task, std::size_t member) const {
    const TaskOffsets* reported = placement_.members[member].offsets;
    return reported == nullptr ? std::nullopt : task_lag(*reported, task.id, task.end_offset);
  }

  bool is_caught_up(const PlacedTask& task, std::size_t member) const {
    const auto behind = lag(task, member);
    return behind && *behind <= acceptable_lag_;
  }

  bool is_process_caught_up(const PlacedTask& task, std::size_t member) const {
    return is_caught_up(task, member) ||
           std::ranges::any_of(task.reporters, [&](std::size_t other) {
             return is_same_process(other, member) && is_caught_up(task, other);
           });
  }

  // Returns the member that can process the task meanwhile.
  std::optional<std::size_t> find_host(const PlacedTask& task) const {
    if (task.previous_active) return task.previous_active;
    for (const std::size_t member : task.previous_standbys) {
      if (is_caught_up(task, member)) return member;
    }
    return std::nullopt;
  }

  // A move beyond the limit waits without a warm-up. The end of another one causes a new target.
  void delay_move(PlacedTask& task) {
    const std::size_t destination = *task.active;
    // A new coordinator has no offsets until the members report again. Their warm-ups go on, and
    // other moves keep waiting behind them.
    const bool reports =
        placement_.members[destination].offsets != nullptr || task.previous_warmup == destination;
    if (!(reports || is_any_warming_) || is_process_caught_up(task, destination)) return;
    const auto host = find_host(task);
    if (!host || is_same_process(*host, destination)) return;
    task.active = host;
    if (!reports || warmups_left_ == 0) return;
    is_any_warming_ = true;
    --warmups_left_;
    task.warmup = destination;
  }

  TaskPlacement& placement_;
  const std::int64_t acceptable_lag_;
  std::int32_t warmups_left_;
  bool is_any_warming_ = false;
};

}  // namespace

TaskTarget assign_tasks(const TopologyTasks& tasks, std::span<const TaskMember> members,
                        const TaskAssignorOptions& options) {
  TaskTarget target;
  if (members.empty()) return target;
  TaskPlacement placement = start_placement(tasks, members);
  place_active_tasks(placement);
  WarmupPlanner(placement, options).run();
  place_standby_tasks(placement, options);

  std::vector<TaskAssignment*> shares;
  shares.reserve(members.size());
  for (const TaskMember& member : members) shares.push_back(&target[std::string(member.id)]);
  const auto append = [](Tasks& to, const TaskId& id) { to.insert(to.end(), id); };
  for (const PlacedTask& task : placement.tasks) {
    append(shares[*task.active]->active, task.id);
    if (task.warmup) append(shares[*task.warmup]->warmup, task.id);
    for (const std::size_t member : task.standbys) append(shares[member]->standby, task.id);
  }
  return target;
}

bool has_caught_up_warmup(const Tasks& warmup, const TaskOffsets& reported,
                          std::int64_t acceptable_recovery_lag) {
  return std::ranges::any_of(warmup, [&](const TaskId& task) {
    const auto lag = task_lag(reported, task, std::nullopt);
    return lag && *lag <= acceptable_recovery_lag;
  });
}

}  // namespace broker::group
