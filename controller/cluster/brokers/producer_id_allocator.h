// Moves the allocator of producer IDs forward. All records skip more than one block, which tells
// brokers that their blocks are invalid (ProducerIds::on_change). It is pure.
#pragma once

#include <cstdint>
#include <optional>

#include "common/meta/image.h"
#include "proto/records.pb.h"

namespace controller::cluster {

// Lifts the allocator above an ID that a log contains. Returns nothing if it is above already, or
// if the ID lies in the range of another cluster, which this one never reaches.
std::optional<proto::Record> lift_producer_ids(std::int64_t found, const meta::Image& image);

// Moves the allocator from the range that all clusters share to a place that `entropy` selects.
// Returns nothing if it has left the shared range before.
std::optional<proto::Record> move_producer_ids(std::uint64_t entropy, const meta::Image& image);

// Release 0.3.0 began at the start of the range that it drew, as another cluster with that range
// does. This lifts the allocator to a place that the cluster ID selects, unless it is beyond that.
std::optional<proto::Record> leave_start_of_id_range(const meta::Image& image);

}  // namespace controller::cluster
