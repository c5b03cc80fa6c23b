// This follower gets past a committed batch that is damaged on its leader's disk. Otherwise it
// would never be in sync, and writes would stop once too few replicas are. It takes the batch from
// another replica that has it intact. If none has, it stores the damaged bytes (damaged_copy.h), so
// that only readers of that batch fail, and ReplicaRepairer keeps trying to repair it. A batch that
// cannot be parsed is left to the leader's ReplicaRepairer, which learns of it from the repeated
// fetches.
#pragma once

#include <memory>

#include "broker/node/node.h"
#include "broker/partition/partition.h"
#include "broker/replication/replica_repairer.h"

namespace broker {

// `node` outlives `repairer`.
std::shared_ptr<Follower> make_repairing_follower(Node& node,
                                                  std::weak_ptr<ReplicaRepairer> repairer,
                                                  std::shared_ptr<Partition> partition);

}  // namespace broker
