// Lowers the offsets of this cluster's groups before a resync drops the records that they point
// into. A consumer may otherwise skip the records that replace the dropped ones, even if it uses
// leader epochs: librdkafka commits its old position again when it closes, and does not validate
// the offset from which it starts.
#pragma once

#include "common/client/client.h"
#include "common/client/group_offsets.h"
#include "common/meta/link.h"

namespace broker {

// `kept_ends` says where the dropped records begin. It fails while a group that has such an offset
// has members, and may then be repeated. The clients outlive the task.
io::Task<client::Try<void>> lower_dropped_offsets(client::Client& local, client::Client& source,
                                                  meta::Link link, client::Positions kept_ends);

}  // namespace broker
