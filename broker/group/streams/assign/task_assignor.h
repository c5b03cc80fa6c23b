// The assignor `sticky`, which computes the target assignment of a Streams group. It is pure, and
// the same input gives the same assignment.
//
// - Every task is active on one member, and no process has a task twice in any roles.
// - The members' numbers of active tasks differ by at most one, and each process gets a share in
//   proportion to its members. As few tasks move as that allows, preferably to where their state
//   is.
// - A stateful task whose new member lags stays where its state is, and the new member gets a
//   warm-up task. The balance is reached once the warm-ups have caught up.
// - Standby tasks go to other processes, first to those that differ in the most rack-aware tags.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/group/streams/assign/tasks.h"

namespace broker::group {

// What a member last reported. Each number is a sum over the changelog partitions of a task.
struct TaskOffsets {
  std::map<TaskId, std::int64_t> offsets;
  std::map<TaskId, std::int64_t> end_offsets;
};

// A view of one member, which must outlive the call.
struct TaskMember {
  std::string_view id;
  std::string_view process_id;
  std::map<std::string_view, std::string_view> tags;
  // Its share of the last target, or null. Tasks that no longer exist are ignored.
  const TaskAssignment* previous = nullptr;
  // This is null unless the member has reported offsets, if only an empty list. Clients before
  // Kafka 4.4 never do. They get no warm-up tasks, because nobody would learn when those are done.
  const TaskOffsets* offsets = nullptr;
};

struct TaskAssignorOptions {
  std::int32_t standby_replicas = 0;
  // The whole group has at most this many warm-up tasks. With 0, tasks move at once.
  std::int32_t warmup_replicas = 2;
  std::int64_t acceptable_recovery_lag = 10'000;
  std::vector<std::string> rack_aware_tags;
};

// The key is a member ID.
using TaskTarget = std::map<std::string, TaskAssignment, std::less<>>;

// Returns an entry for each member. The members have distinct IDs, and their order breaks ties.
TaskTarget assign_tasks(const TopologyTasks& tasks, std::span<const TaskMember> members,
                        const TaskAssignorOptions& options);

// Returns whether one of a member's warm-up tasks has caught up, so that a new target is due.
// `assign_tasks` never returns a warm-up task for which this is already true.
bool has_caught_up_warmup(const Tasks& warmup, const TaskOffsets& reported,
                          std::int64_t acceptable_recovery_lag);

}  // namespace broker::group
