// The part of a partition with which its leader changes the ISR. Any reactor may call it, and in
// any state: a replica that does not lead has no proposals and no followers.
#pragma once

#include <map>
#include <optional>

#include "broker/replica/leadership.h"

namespace broker {

class Partition;

class PartitionIsr {
 public:
  explicit PartitionIsr(Partition& partition) : partition_(partition) {}

  // Returns the change to ask the controller for, once until it is answered.
  std::optional<IsrProposal> take_proposal(base::Instant now);
  void on_answer(const IsrProposal& asked, const IsrAnswer& answer);
  std::map<base::BrokerId, Leadership::Progress> followers();
  // Returns whether the replica leads with at least min.insync.replicas.
  bool can_commit();

 private:
  Partition& partition_;
};

}  // namespace broker
