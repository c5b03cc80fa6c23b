// The part of a partition that follows its leader: it appends what the leader answers, and asks for
// the truncation of what the leader never had. Any reactor may call it.
#pragma once

#include <optional>
#include <string>

#include "broker/partition/follower.h"

namespace broker {

class Partition;

class PartitionFollower final : public Follower {
 public:
  explicit PartitionFollower(Partition& partition) : partition_(partition) {}

  std::string name() const override;
  FollowState follow_state() override;
  Followed take_from_leader(const LeaderAnswer& answer) override;
  bool await_flushed(base::Offset end, io::Executor& home,
                     std::shared_ptr<PartitionListener> listener, std::uint64_t tag) override;
  void stop_waiting(const PartitionListener* listener) override;
  void truncate(TruncationRequest request, io::Executor& home,
                std::move_only_function<void(Followed)> done) override;
  // This is set while the follower refuses to truncate committed records.
  std::optional<Divergence> divergence();

 private:
  Partition& partition_;
};

}  // namespace broker
