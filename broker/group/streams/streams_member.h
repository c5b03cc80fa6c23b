// One member of a Streams group, which is one thread of a Kafka Streams application, and the
// conversions between its tasks and the lists in messages and records.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "broker/group/epochs/epoch_group.h"
#include "broker/group/streams/assign/tasks.h"
#include "broker/group/streams/streams_record.h"

namespace broker::group {

enum class TaskRole : std::uint8_t { kActive, kStandby, kWarmup };
inline constexpr TaskRole kTaskRoles[] = {TaskRole::kActive, TaskRole::kStandby, TaskRole::kWarmup};

struct TaskInRole {
  TaskRole role = TaskRole::kActive;
  TaskId id;
  friend auto operator<=>(const TaskInRole&, const TaskInRole&) = default;
};

// An active task has the member epoch in which it was assigned. The others have 0.
using HeldTasks = std::map<TaskInRole, std::int32_t>;

Tasks& tasks_in(TaskAssignment& assignment, TaskRole role);
const Tasks& tasks_in(const TaskAssignment& assignment, TaskRole role);
bool has_task_in_role(const TaskAssignment& assignment, const TaskInRole& task);
TaskAssignment without_epochs(const HeldTasks& held);

// The values are those of Kafka's records.
enum class StreamsMemberState : std::int8_t {
  kStable = 1,      // It has its share of the target of its epoch.
  kUnrevoked = 2,   // It has to give up tasks first.
  kUnreleased = 3,  // It waits for tasks that others have to give up.
};

struct StreamsMember {
  std::string id;
  std::optional<std::string> instance_id;  // This repeats the field of `metadata`.
  wire::StreamsGroupMemberMetadataValue metadata;

  std::int32_t epoch = kJoinEpoch;
  std::int32_t previous_epoch = kJoinEpoch;
  StreamsMemberState state = StreamsMemberState::kStable;
  HeldTasks owned;
  HeldTasks revoking;  // The member holds these until it reports that it does not.

  // A static member that has left keeps its tasks until its session expires.
  bool is_away() const { return epoch == kStaticLeaveEpoch; }
  bool holds(const TaskId& task) const;
  // Sets the epochs, the state and the tasks. A tombstone leaves the member with none.
  void apply(const StreamsRecord::Current& current);
  StreamsRecord::Current current_record() const;

  friend bool operator==(const StreamsMember&, const StreamsMember&) = default;
};

StreamsRecord::TargetMember target_record_of(const TaskAssignment& assignment);

// Each message has its own struct `Ids` with a subtopology ID and partitions.
template <class Ids>
std::vector<Ids> task_list(const Tasks& tasks) {
  std::vector<Ids> list;
  for (const TaskId& task : tasks) {
    if (list.empty() || list.back().subtopology_id != task.subtopology) {
      list.emplace_back().subtopology_id = task.subtopology;
    }
    list.back().partitions.push_back(task.partition);
  }
  return list;
}

template <class Ids>
Tasks task_set(const std::vector<Ids>& list) {
  Tasks tasks;
  for (const Ids& ids : list) {
    for (const std::int32_t partition : ids.partitions) {
      tasks.insert({ids.subtopology_id, partition});
    }
  }
  return tasks;
}

}  // namespace broker::group
