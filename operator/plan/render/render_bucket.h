// Renders what spec.tieredStorage and spec.restore add for the brokers. This code is pure.
#pragma once

#include <string>

#include "operator/plan/render/render.h"

namespace kube {

// Returns whether the operator creates the brokers' ServiceAccount.
bool creates_broker_account(const ClusterSpec& spec);
Json render_broker_account(const Names& names, const TieredStorageSpec& storage);

// The spec must have egressPeers.
Json render_egress_policy(const Names& names, const TieredStorageSpec& storage);

// Returns what a broker must restart for, or null if it has no bucket.
Json bucket_revision(const ClusterSpec& spec, const NodePlan& plan);
// Adds the arguments, mounts and identity to a broker's Pod.
void add_bucket(const Names& names, const ClusterSpec& spec, const NodePlan& plan, Json& pod);

}  // namespace kube
