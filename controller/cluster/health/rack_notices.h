// Reports topics whose leaders cannot go to the rack that they prefer. It is pure.
#pragma once

#include "common/meta/image.h"
#include "proto/controller.pb.h"

namespace controller::cluster {

// The cluster stays healthy, because replicas in other racks lead these partitions.
void add_rack_notices(proto::ClusterHealthReply& health, const meta::Image& image);

}  // namespace controller::cluster
