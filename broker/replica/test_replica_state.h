// A replica on broker 1 for tests. Its log has the offsets 10 to 59 in leader epoch 2 and 60 to 99
// in epoch 4, and its high watermark is 80.
#pragma once

#include <chrono>
#include <memory>

#include "broker/replica/replica_state.h"

namespace broker::test {

struct StatedReplica {
  StatedReplica() {
    log.epoch_at = [](base::Offset at) { return base::LeaderEpoch(at.value() < 60 ? 2 : 4); };
    log.end_of_epoch = [](base::LeaderEpoch asked) {
      return asked.value() < 4 ? EpochEnd{base::LeaderEpoch(2), base::Offset(60)}
                               : EpochEnd{base::LeaderEpoch(4), base::Offset(100)};
    };
    role.set.replicas = role.set.isr = {base::BrokerId(1), base::BrokerId(2)};
  }
  ReplicaState::Transition elect(int leader, int epoch) {
    role.leader = base::BrokerId(leader);
    role.set.leader_epoch = base::LeaderEpoch(epoch);
    return state.on_role(role, log, now);
  }

  base::Instant now;
  LogFacts log{.start = base::Offset(10),
               .local_start = base::Offset(10),
               .end = base::Offset(100),
               .is_empty = false};
  PartitionRole role{.live = std::make_shared<const LiveBrokers>(),
                     .protected_from = base::LeaderEpoch(0)};
  ReplicaState state{base::BrokerId(1), std::chrono::seconds(30), base::Offset(80)};
};

}  // namespace broker::test
