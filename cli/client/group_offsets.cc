#include "cli/client/group_offsets.h"

namespace cli {

client::CommittedOffsets fetch_committed(Cluster& cluster, const std::string& group, bool stable) {
  return Cluster::value_of(cluster.run(client::fetch_committed(cluster.client(), group, stable)));
}

std::optional<ClientError> commit_offsets(Cluster& cluster, const Committer& committer,
                                          const client::Positions& offsets, Deadline deadline) {
  const Try<void> done =
      cluster.run(client::try_commit(cluster.client(), committer, offsets, deadline.instant()));
  return done ? std::nullopt : std::optional(explained(done.error()));
}

}  // namespace cli
