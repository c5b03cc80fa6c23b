// Adds the mirrors that do not copy to the cluster's health. It is pure.
#pragma once

#include "proto/controller.pb.h"
#include "proto/link.pb.h"

namespace controller::cluster {

// `links` describes all partitions. The findings are notices, because the state of another cluster
// must not keep the operator from restarting this one.
void add_link_health(proto::ClusterHealthReply& health, const proto::DescribeLinksReply& links);

}  // namespace controller::cluster
