#include "broker/group/streams/reported_offsets.h"

#include <utility>
#include <vector>

#include "broker/group/streams/streams_limits.h"

namespace broker::group {
namespace {

std::map<TaskId, std::int64_t> known_task_offsets(
    const std::vector<wire::StreamsGroupHeartbeatRequest::TaskOffset>& list,
    const TopologyTasks& tasks) {
  std::map<TaskId, std::int64_t> offsets;
  for (const auto& each : list) {
    TaskId task{each.subtopology_id, each.partition};
    if (has_task(tasks, task)) offsets.insert_or_assign(std::move(task), each.offset);
  }
  return offsets;
}

std::size_t reported_count(const TaskOffsets& reported) {
  return reported.offsets.size() + reported.end_offsets.size();
}

}  // namespace

void ReportedOffsets::update(const wire::StreamsGroupHeartbeatRequest& request,
                             const TopologyTasks& tasks) {
  if (!request.task_offsets && !request.task_end_offsets) return;
  TaskOffsets& reported = by_member_[request.member_id];
  count_ -= reported_count(reported);
  if (request.task_offsets) reported.offsets = known_task_offsets(*request.task_offsets, tasks);
  if (request.task_end_offsets) {
    reported.end_offsets = known_task_offsets(*request.task_end_offsets, tasks);
  }
  count_ += reported_count(reported);
  if (count_ > kReportedOffsetsMax) forget(request.member_id);
}

void ReportedOffsets::forget(std::string_view member_id) {
  const auto found = by_member_.find(member_id);
  if (found == by_member_.end()) return;
  count_ -= reported_count(found->second);
  by_member_.erase(found);
}

const TaskOffsets* ReportedOffsets::of(std::string_view member_id) const {
  const auto found = by_member_.find(member_id);
  return found == by_member_.end() ? nullptr : &found->second;
}

}  // namespace broker::group
