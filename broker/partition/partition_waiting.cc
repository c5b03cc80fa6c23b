// Waiting for what a partition will have.
#include <algorithm>
#include <utility>

#include "broker/partition/locked_partition.h"
#include "common/base/mutant.h"

namespace broker {

using wire::ErrorCode;

bool Partition::await_committed(base::Offset end, io::Executor& home,
                                std::shared_ptr<PartitionListener> listener, std::uint64_t tag) {
  LockedPartition locked(*this);
  Waiter waiter{Wanted::kCommitted, end, &home, std::move(listener), tag};
  if (state_.leadership() &&
      (Waiters::is_satisfied(waiter, locked.ends()) || MUTANT("node-acks-before-sync")))
    return true;
  waiter.error = locked.refusal();
  if (waiter.error != ErrorCode::kNone) {
    Waiters::tell({std::move(waiter)});
    return false;
  }
  waiters_.add(std::move(waiter));
  locked.sync_for_waiter(/*has_appended=*/true);
  return false;
}

bool Partition::await_more(Waiter waiter) {
  LockedPartition locked(*this);
  const bool may_wait = state_.leadership() || (waiter.any_replica && !state_.is_truncating());
  if (state_.closed() != ErrorCode::kNone || !may_wait ||
      Waiters::is_satisfied(waiter, locked.ends()))
    return true;
  if (state_.leadership() && waiter.wanted != Wanted::kWritten)
    locked.sync_for_waiter(/*has_appended=*/false);
  waiters_.add(std::move(waiter));
  return false;
}

bool Partition::await_visible(const Visibility& wanted, io::Executor& home,
                              std::shared_ptr<PartitionListener> listener, std::uint64_t tag) {
  return await_more({.wanted = wanted.read_committed ? Wanted::kStable : Wanted::kVisible,
                     .offset = wanted.from,
                     .home = &home,
                     .listener = std::move(listener),
                     .tag = tag,
                     .any_replica = wanted.any_replica});
}

bool Partition::await_written(base::Offset from, base::Offset watermark, io::Executor& home,
                              std::shared_ptr<PartitionListener> listener, std::uint64_t tag) {
  return await_more({.wanted = Wanted::kWritten,
                     .offset = from,
                     .home = &home,
                     .listener = std::move(listener),
                     .tag = tag,
                     .watermark = watermark});
}

bool Partition::await_flushed(base::Offset end, io::Executor& home,
                              std::shared_ptr<PartitionListener> listener, std::uint64_t tag) {
  LockedPartition locked(*this);
  Waiter waiter{Wanted::kDurable, end, &home, std::move(listener), tag, state_.closed()};
  if (waiter.error == ErrorCode::kNone && !state_.is_truncating()) {
    if (Waiters::is_satisfied(waiter, locked.ends())) return true;
    if (log_->failed()) waiter.error = ErrorCode::kKafkaStorageError;
  }
  if (waiter.error != ErrorCode::kNone) {
    Waiters::tell({std::move(waiter)});
    return false;
  }
  waiters_.add(std::move(waiter));
  locked.request_durable(/*has_appended=*/state_.leadership() == nullptr);
  return false;
}

bool Partition::await_start(base::Offset start, io::Executor& home,
                            std::shared_ptr<PartitionListener> listener, std::uint64_t tag) {
  LockedPartition locked(*this);
  Waiter waiter{Wanted::kStart, start, &home, std::move(listener), tag, locked.refusal()};
  if (waiter.error != ErrorCode::kNone) {
    Waiters::tell({std::move(waiter)});
    return false;
  }
  state_.leadership()->require_start(std::min(start, log_->start_offset()));
  if (Waiters::is_satisfied(waiter, locked.ends())) return true;
  waiters_.add(std::move(waiter));
  if (!MUTANT("deletion-wakes-no-follower")) waiters_.take_followers(locked.later.woken);
  return false;
}

void Partition::stop_waiting(const PartitionListener* listener) {
  base::Lock lock(mutex_);
  waiters_.forget(listener);
}

}  // namespace broker
