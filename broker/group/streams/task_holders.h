// Which tasks of a Streams group are held, and by which processes. A task is held from when it is
// assigned until its member confirms the revocation. StreamsGroup keeps this in step with its
// members.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "broker/group/streams/streams_member.h"

namespace broker::group {

class TaskHolders {
 public:
  void add(const StreamsMember& member) { count(member, 1); }
  void remove(const StreamsMember& member) { count(member, -1); }

  // Returns whether no other member prevents `member` from taking the task. Only one member may
  // have it active. Only one member of a process may have it at all, because the task's state
  // directory is locked.
  bool is_free_for(const StreamsMember& member, const TaskInRole& task) const;
  bool has_one_owner_per_task() const;

  friend bool operator==(const TaskHolders&, const TaskHolders&) = default;

 private:
  // A count can exceed one while a compacted log is replayed.
  using Counts = std::map<TaskId, std::int32_t>;

  void count(const StreamsMember& member, std::int32_t by);

  Counts active_;
  std::map<std::string, Counts, std::less<>> by_process_;
};

}  // namespace broker::group
