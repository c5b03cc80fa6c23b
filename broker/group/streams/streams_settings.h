// The configs in force for one Streams group. They are the group configs `streams.*`.
#pragma once

#include <chrono>

#include "broker/group/streams/assign/task_assignor.h"
#include "common/base/time.h"

namespace broker::group {

struct StreamsSettings {
  base::Duration session_timeout = std::chrono::seconds(45);
  base::Duration heartbeat_interval = std::chrono::seconds(5);
  // This is the shortest time between two targets.
  base::Duration assignment_interval{};
  // The first target of a group that was empty waits this long for more members.
  base::Duration initial_rebalance_delay = std::chrono::seconds(3);
  // Members report the offsets of their tasks this often.
  base::Duration task_offset_interval = std::chrono::seconds(60);
  TaskAssignorOptions assignor;
};

}  // namespace broker::group
