// Reports each kind of metadata that is near its limit, with its largest holders. It is pure.
#pragma once

#include <span>

#include "controller/cluster/capacity.h"
#include "proto/controller.pb.h"

namespace controller::cluster {

// The cluster stays healthy, because it serves all that it has and can be restarted safely.
void add_metadata_usage(proto::ClusterHealthReply& health, const meta::Image& image,
                        std::span<const Capacity> capacities = kCapacities);

}  // namespace controller::cluster
