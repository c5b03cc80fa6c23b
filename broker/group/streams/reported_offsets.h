// How far the members of one Streams group have restored their tasks, as they last reported it.
// The assignor reads this. It is not stored, and StreamsGroup owns it.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "broker/group/streams/assign/task_assignor.h"
#include "common/wire/msg/streams_group_heartbeat_request.h"

namespace broker::group {

class ReportedOffsets {
 public:
  // A null list leaves the earlier one in place. Offsets of unknown tasks are dropped.
  void update(const wire::StreamsGroupHeartbeatRequest& request, const TopologyTasks& tasks);
  void forget(std::string_view member_id);
  // Returns null if the member has not reported any offsets.
  const TaskOffsets* of(std::string_view member_id) const;

 private:
  std::map<std::string, TaskOffsets, std::less<>> by_member_;
  std::size_t count_ = 0;
};

}  // namespace broker::group
