// Waiting for what a partition will have.
#include <algorithm>
#include <utility>

#include "broker/partition/partition.h"
#include "common/base/mutant.h"

namespace broker {

using wire::ErrorCode;

Waiters::Ends Partition::ends_locked() const {
  return {.visible = visible_locked(),
          .stable = stable_locked(),
          .written = log_->end_offset(),
          .durable = own_locked(),
          .start = leading_ ? leading_->low_watermark(log_->start_offset()) : log_->start_offset()};
}

void Partition::sync_for_waiter_locked() {
  if (config_->durability != config::Durability::kFsync || log_->failed()) return;
  if (log_->durable_end() < log_->end_offset()) request_durable_locked();
}

bool Partition::await_committed(base::Offset end, io::Executor& home,
                                std::shared_ptr<PartitionListener> listener, std::uint64_t tag) {
  base::Lock lock(mutex_);
  Waiter waiter{Wanted::kCommitted, end, &home, std::move(listener), tag};
  if (leading_ && (Waiters::is_satisfied(waiter, ends_locked()) || MUTANT("node-acks-before-sync")))
    return true;
  waiter.error = refusal_locked();
  if (waiter.error != ErrorCode::kNone) {
    Waiters::tell({std::move(waiter)});
    return false;
  }
  waiters_.add(std::move(waiter));
  sync_for_waiter_locked();
  return false;
}

bool Partition::await_more(Waiter waiter) {
  base::Lock lock(mutex_);
  const bool may_wait = leading_ || (waiter.any_replica && !cutting_);
  if (closed_ != ErrorCode::kNone || !may_wait || Waiters::is_satisfied(waiter, ends_locked()))
    return true;
  if (leading_ && waiter.wanted != Wanted::kWritten) sync_for_waiter_locked();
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
  base::Lock lock(mutex_);
  Waiter waiter{Wanted::kDurable, end, &home, std::move(listener), tag, closed_};
  if (waiter.error == ErrorCode::kNone && !cutting_) {
    if (Waiters::is_satisfied(waiter, ends_locked())) return true;
    if (log_->failed()) waiter.error = ErrorCode::kKafkaStorageError;
  }
  if (waiter.error != ErrorCode::kNone) {
    Waiters::tell({std::move(waiter)});
    return false;
  }
  waiters_.add(std::move(waiter));
  request_durable_locked();
  return false;
}

bool Partition::await_start(base::Offset start, io::Executor& home,
                            std::shared_ptr<PartitionListener> listener, std::uint64_t tag) {
  base::Lock lock(mutex_);
  Waiter waiter{Wanted::kStart, start, &home, std::move(listener), tag, refusal_locked()};
  if (waiter.error != ErrorCode::kNone) {
    Waiters::tell({std::move(waiter)});
    return false;
  }
  leading_->require_start(std::min(start, log_->start_offset()));
  if (Waiters::is_satisfied(waiter, ends_locked())) return true;
  waiters_.add(std::move(waiter));
  Woken followers;
  if (!MUTANT("deletion-wakes-no-follower")) waiters_.take_followers(followers);
  Waiters::tell(std::move(followers));
  return false;
}

void Partition::stop_waiting(const PartitionListener* listener) {
  base::Lock lock(mutex_);
  waiters_.forget(listener);
}

Partition::Woken Partition::after_change_locked() {
  if (leading_) leading_->on_log(log_->end_offset(), own_locked());
  log_->producers().on_high_watermark(visible_locked());
  return waiters_.empty() ? Woken() : waiters_.take_satisfied(ends_locked());
}

}  // namespace broker
