// Confirms that no later leader of a partition has committed anything, before its leader answers
// from memory. A broker that was paused or cut off does not know that it has been replaced.
//
// A commit needs min.insync.replicas replicas in the new epoch, so it is enough that fewer may have
// reached it. The controller is asked only if the replicas do not settle the question. If it is
// down too and the other replicas' processes are not running, this leader has the last state that
// anybody can serve.
#pragma once

#include <cstdint>
#include <functional>

#include "broker/partition/partition.h"
#include "broker/replication/broker_peers.h"

namespace broker {

class EpochCheck {
 public:
  enum class Result : std::uint8_t { kCurrent, kReplaced, kUnknown };
  using Done = std::move_only_function<void(Result)>;

  EpochCheck(Node& node, base::Random random);

  // This must be called on `reactor`. It calls `done` there, from within or after at most two
  // seconds.
  void run(Reactor& reactor, Partition& partition, Done done);

 private:
  struct Round;

  Node& node_;
  BrokerPeers peers_;
};

}  // namespace broker
