// With acks=1 a record is acknowledged before readers see it. Who asks for the end of a log, looks
// for a time or deletes waits here, so that the answer counts such records too.
#pragma once

#include <functional>
#include <memory>

#include "broker/partition/partition.h"

namespace broker::api {

// Calls `then` on `home`, perhaps at once, when what is written now is visible. The disk is waited
// for, followers only for a moment.
void catch_up(const std::shared_ptr<Partition>& partition, io::Executor& home,
              std::function<void(wire::ErrorCode)> then);

}  // namespace broker::api
