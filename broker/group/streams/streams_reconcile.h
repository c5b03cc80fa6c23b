// Moves one member of a Streams group one step towards its share of the target. The function is
// pure.
#pragma once

#include <optional>

#include "broker/group/streams/streams_group.h"

namespace broker::group {

// Returns the member after the step, or nothing if it stays as it is. `reported` has the tasks that
// the member says it runs. A member that does not say is assumed to run all that it was given.
std::optional<StreamsMember> reconcile_tasks(const StreamsGroup& group, const StreamsMember& member,
                                             const std::optional<TaskAssignment>& reported);

}  // namespace broker::group
