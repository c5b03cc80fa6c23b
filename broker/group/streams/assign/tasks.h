// The tasks of a Kafka Streams application, and the roles in which a member can have them.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

namespace broker::group {

// A task processes one partition of every input topic of its subtopology.
struct TaskId {
  std::string subtopology;
  std::int32_t partition = 0;
  friend auto operator<=>(const TaskId&, const TaskId&) = default;
};
using Tasks = std::set<TaskId>;

struct TaskAssignment {
  Tasks active;   // The member processes these.
  Tasks standby;  // It keeps a copy of their state, to take over after a failure.
  Tasks warmup;   // It restores their state, because they are going to move to it.
  friend bool operator==(const TaskAssignment&, const TaskAssignment&) = default;
};

struct SubtopologyTasks {
  std::int32_t count = 0;
  bool is_stateful = false;  // It has a changelog topic.
  friend bool operator==(const SubtopologyTasks&, const SubtopologyTasks&) = default;
};
// The key is the ID of a subtopology.
using TopologyTasks = std::map<std::string, SubtopologyTasks, std::less<>>;

inline bool has_task(const TopologyTasks& tasks, const TaskId& task) {
  const auto found = tasks.find(task.subtopology);
  return found != tasks.end() && task.partition >= 0 && task.partition < found->second.count;
}

}  // namespace broker::group
