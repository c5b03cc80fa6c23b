// The working state of one run of the task assignor, in which tasks, members and processes are
// indexes. Only the assignor's own files use it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "broker/group/streams/assign/task_assignor.h"

namespace broker::group {

struct PlacedTask {
  TaskId id;
  bool is_stateful = false;

  // These members had the task in the last target.
  std::optional<std::size_t> previous_active;
  std::optional<std::size_t> previous_warmup;
  std::vector<std::size_t> previous_standbys;
  // These members reported an offset for it, so they have some of its state.
  std::vector<std::size_t> reporters;
  // This is the highest end offset that any member reported.
  std::optional<std::int64_t> end_offset;

  // These members have it in the new target.
  std::optional<std::size_t> active;
  std::optional<std::size_t> warmup;
  std::vector<std::size_t> standbys;
};

struct TaskPlacement {
  std::span<const TaskMember> members;
  std::vector<std::size_t> process_of;              // The index is a member's.
  std::vector<std::vector<std::size_t>> processes;  // Each lists its members.
  std::vector<PlacedTask> tasks;                    // They are ordered by ID.
};

// Sets `active` of every task to its member in a balanced assignment.
void place_active_tasks(TaskPlacement& placement);

// Sets `standbys` of every stateful task. Active and warm-up tasks must be final.
void place_standby_tasks(TaskPlacement& placement, const TaskAssignorOptions& options);

}  // namespace broker::group
