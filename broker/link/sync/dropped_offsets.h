// Lowers the offsets of this cluster's groups before a resync drops the records that they point
// into, or after a promotion without those records. A consumer may otherwise skip the records that
// replace the dropped ones, even if it uses leader epochs: librdkafka commits its old position
// again when it closes, and does not validate the offset from which it starts.
#pragma once

#include <cstdint>
#include <optional>

#include "common/client/client.h"
#include "common/client/group_offsets.h"

namespace broker {

// `kept_ends` says where the dropped records begin. It fails while a group that has such an offset
// has members, and may then be repeated. The client outlives the task.
//
// If the topics were promoted in `promoted_epoch`, other records may follow already. Only offsets
// with an earlier leader epoch, and those that a link has committed, are then lowered.
io::Task<client::Try<void>> lower_dropped_offsets(
    client::Client& local, client::Positions kept_ends,
    std::optional<std::int32_t> promoted_epoch = std::nullopt);

}  // namespace broker
