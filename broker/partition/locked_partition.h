// Holds a partition's lock, and is the only way for the partition's parts to reach what the lock
// guards. It lives on the stack of one call. When it has released the lock, it notifies the waiters
// and makes the callbacks that were noted in `later`.
#pragma once

#include <expected>
#include <memory>
#include <optional>
#include <string>

#include "broker/partition/partition.h"

namespace broker {

class __attribute__((scoped_lockable)) LockedPartition {
 public:
  explicit LockedPartition(Partition& of) __attribute__((acquire_capability(of.mutex_)));
  ~LockedPartition() __attribute__((release_capability()));

  // The flags stand for the callbacks of ReplicaServices.
  struct Later {
    ~Later();
    Partition& partition;
    Waiters::Woken woken;
    bool isr_change_wanted = false;
    bool diverged = false;
    bool start_moved = false;
    bool manifest_wanted = false;
    std::optional<base::Offset> stalled_at;
  };

  // Returns why a leader's work is refused, or kNone.
  wire::ErrorCode refusal() const;
  void request_durable(bool has_appended);

  // Like `log`, the following functions must not be used while state.is_truncating().
  LogFacts facts() const;
  ReplicaBounds bounds() const;
  Waiters::Ends ends() const;
  // Returns how much of the log counts for the high watermark.
  base::Offset own_end() const;
  base::Offset last_stable() const;
  std::optional<EpochStart> end_of_epoch(base::LeaderEpoch asked) const;
  // These check and append the batches of another log.
  std::expected<Accepted, std::string> accept(const LeaderAnswer& answer,
                                              base::LeaderEpoch epoch_max) const;
  Followed append_copied(const Accepted& accepted);
  // Asks for the sync that the topic's durability requires after an append.
  void after_write(std::uint64_t bytes, bool rolled);
  // `has_appended` says that this thread has just appended (Flusher::request_small()).
  void sync_for_waiter(bool has_appended);
  // Moves the high watermark after a change of the log or the ISR, and wakes those who waited for
  // it.
  void after_change();
  void apply(const ReplicaState::Transition& transition);

  Later later;
  Partition& partition;
  const ReplicaServices& services;
  ReplicaState& state;
  Waiters& waiters;
  const std::unique_ptr<Log>& log;
  const std::shared_ptr<const config::TopicConfig>& config;
  Flusher* const& flusher;

 private:
  friend class Partition;  // It waits on the lock for the end of a truncation.

  const std::optional<base::Offset>& held_;
  base::Lock lock_;  // It comes after `later`, so that it is released first.
};

}  // namespace broker
