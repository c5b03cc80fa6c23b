// The blocking form of common/client/group_offsets.h, which describes these functions.
#pragma once

#include <string>

#include "cli/client/cluster.h"
#include "common/client/group_offsets.h"

namespace cli {

using client::CommittedOffset;
using client::TopicPartition;

// Throws Failure.
client::CommittedOffsets fetch_committed(Cluster& cluster, const std::string& group, bool stable);

}  // namespace cli
