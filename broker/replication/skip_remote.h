// A follower whose next record is only in the bucket does not copy it. It empties its log and
// continues at its leader's local start offset, with the leader's epochs and producers.
#pragma once

#include <functional>
#include <memory>

#include "broker/node/node.h"
#include "broker/partition/partition.h"

namespace broker {

// Asks the leader for the details of SkipsRemote, and truncates the log. It must be called on
// `executor`, which is a reactor's, and calls `done` there.
void skip_remote_records(Node& node, std::shared_ptr<Partition> partition,
                         TruncationRequest truncation, io::Executor& executor,
                         std::move_only_function<void(Followed)> done);

}  // namespace broker
