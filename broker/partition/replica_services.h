// The services and callbacks that a broker gives to each of its partitions.
#pragma once

#include <chrono>
#include <functional>
#include <memory>

#include "broker/log/directories/partition_name.h"
#include "broker/log/durability/flusher.h"
#include "common/base/diag.h"
#include "common/base/ids.h"
#include "common/base/time.h"
#include "common/io/clock.h"

namespace broker {

class LogDirectory;
class Partition;

// What replicas of one broker share. All of it outlives them.
struct ReplicaServices {
  base::BrokerId self;
  Flusher& flusher;
  LogDirectory* directory = nullptr;  // takes recovery points before a log is cut
  io::Clock* clock = nullptr;         // wall clock, for the same
  base::Diag* diag = nullptr;
  base::Duration lag_max = std::chrono::seconds(30);  // replica.lag.time.max.ms
  // The partition would have its ISR changed: PartitionIsr::take_proposal(). Any thread, no lock
  // held.
  std::function<void(std::shared_ptr<Partition>)> isr_change_wanted;
  // The follower has a new divergence(). Any thread, no lock held.
  std::function<void(std::shared_ptr<Partition>)> diverged;
  // The follower took a later log start offset from its leader, and reports it once the callee has
  // made it durable. Any thread, no lock held.
  std::function<void(std::shared_ptr<Partition>)> start_moved;
  // A follower or a consumer does not get past this offset of the log. Any thread, no lock held.
  std::function<void(PartitionName, base::Offset)> follower_stalled;
  // A client needs a leader that waits for its manifest. Any thread, no lock held.
  std::function<void(std::shared_ptr<Partition>)> manifest_wanted;
};

}  // namespace broker
