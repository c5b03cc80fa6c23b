// The part of a partition that leads a mirror: it stores the batches of a cluster link's source
// with their offsets and leader epochs. Any reactor may call it.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

#include "broker/partition/follower.h"

namespace broker {

class Partition;

class PartitionMirror {
 public:
  explicit PartitionMirror(Partition& partition) : partition_(partition) {}

  // Returns where to fetch from the source. `following` is set while this replica leads the mirror.
  FollowState state();
  // Appends the source's batches as they are, and follows its log start offset. The leader epoch of
  // `answer` is this partition's, and batches of that epoch or a later one are left out.
  Followed take_from_source(const LeaderAnswer& answer);
  // Tells `listener` once the source's records below `end` are committed here, as
  // await_committed() does. It gets an error if this replica stops leading the mirror before it has
  // them, because other records may then get those offsets.
  bool await_mirrored(base::Offset end, io::Executor& home,
                      std::shared_ptr<PartitionListener> listener, std::uint64_t tag);

  // The topic is or was a mirror.
  bool is_linked() const { return is_linked_.load(std::memory_order_acquire); }
  void set_linked() { is_linked_.store(true, std::memory_order_release); }

  // These count the batches that are with a link's forwarder. Until the last one has returned,
  // later batches take the same way, so that they do not overtake it after a promotion.
  void begin_forwarding() { forwarded_count_.fetch_add(1, std::memory_order_relaxed); }
  void end_forwarding() { forwarded_count_.fetch_sub(1, std::memory_order_release); }
  bool is_forwarding() const { return forwarded_count_.load(std::memory_order_acquire) > 0; }

 private:
  Partition& partition_;
  std::atomic<std::uint32_t> forwarded_count_{0};
  std::atomic<bool> is_linked_{false};
};

}  // namespace broker
