#include "cli/client/group_offsets.h"

namespace cli {

client::CommittedOffsets fetch_committed(Cluster& cluster, const std::string& group, bool stable) {
  return Cluster::value_of(cluster.run(client::fetch_committed(cluster.client(), group, stable)));
}

}  // namespace cli
