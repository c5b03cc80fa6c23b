// The blocking form of common/client/group_offsets.h, which describes these functions.
#pragma once

#include <optional>
#include <string>

#include "cli/client/cluster.h"
#include "common/client/group_offsets.h"

namespace cli {

using client::CommittedOffset;
using client::Committer;
using client::TopicPartition;

// Throws Failure.
client::CommittedOffsets fetch_committed(Cluster& cluster, const std::string& group, bool stable);

// Makes one attempt, and returns its error if it fails.
std::optional<ClientError> commit_offsets(Cluster& cluster, const Committer& committer,
                                          const client::Positions& offsets, Deadline deadline);

}  // namespace cli
