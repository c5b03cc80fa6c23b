// With acks=1 a record is acknowledged before consumers can see it. Requests that list offsets or
// delete records wait here, so that their responses include such records.
#pragma once

#include <functional>
#include <memory>

#include "broker/partition/partition.h"

namespace broker::api {

// Calls `then` on `home`, perhaps at once, when the records that are written so far are visible. It
// waits for the disk without a timeout, but only briefly for followers.
void catch_up(const std::shared_ptr<Partition>& partition, io::Executor& home,
              std::function<void(wire::ErrorCode)> then);

}  // namespace broker::api
