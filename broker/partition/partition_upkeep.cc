// A partition's flushes and its end.
#include <utility>

#include "broker/partition/locked_partition.h"
#include "common/base/check.h"
#include "common/base/mutant.h"

namespace broker {

using wire::ErrorCode;

// A cut makes durable what it leaves. The flusher of a directory that the log has left must not
// call anything durable.
bool Partition::is_flushed_by(const Flusher& by) const {
  return state_.closed() == ErrorCode::kNone && !state_.is_truncating() && !exchanging_ &&
         &by == flusher_;
}

FlushBatch Partition::take_unflushed(const Flusher& by) {
  base::Lock lock(mutex_);
  ++works_under_way_;
  return is_flushed_by(by) ? log_->take_unflushed() : FlushBatch();
}

std::optional<FlushBatch> Partition::take_unjournaled(const Flusher& by) {
  base::Lock lock(mutex_);
  auto batch = is_flushed_by(by) ? log_->take_unjournaled() : std::nullopt;
  if (batch) ++works_under_way_;
  return batch;
}

void Partition::refused(const io::IoError& why) {
  {
    base::Lock lock(mutex_);
    ++works_under_way_;
  }
  flushed({}, std::unexpected(why));
}

void Partition::await_uncut(base::Lock& lock) {
  while (state_.is_truncating()) cut_ended_.wait(lock);
}

void Partition::flushed(const FlushBatch& batch, const io::IoResult<void>& result) {
  LockedPartition locked(*this);
  if (result && !batch.for_journal) await_uncut(locked.lock_);
  CHECK(works_under_way_ > 0);
  work_ended_locked();
  if (state_.closed() != ErrorCode::kNone) return;  // every waiter has been told
  if (result && state_.is_truncating()) {
    // This is an executor's thread, so a worker has to wait for the cut instead.
    flusher_->request_sync(shared_from_this());
  } else if (result) {
    log_->mark_flushed(batch);
    if (batch.for_journal && log_->wants_upkeep()) flusher_->request_sync(shared_from_this());
    // What rolled while earlier indexes were being written needs another flush, also if nothing
    // more is appended: until then it is neither compacted nor covered by the recovery point.
    if (!batch.for_journal && !batch.upkeep && log_->has_unsealed_segment()) {
      flusher_->schedule(shared_from_this(), 0);
    }
    locked.after_change();
  } else {
    // Nothing that waits will ever be known to be durable.
    waiters_.take(
        locked.later.woken,
        MUTANT("node-acks-failed-sync") ? ErrorCode::kNone : ErrorCode::kKafkaStorageError,
        [](const Waiter& waiter) {
          return waiter.wanted == Wanted::kCommitted || waiter.wanted == Wanted::kDurable;
        });
  }
}

void Partition::work_ended_locked() {
  if (works_under_way_ > 0) --works_under_way_;
  if (works_under_way_ > 0 || exchanging_ || !on_quiet_) return;
  quiet_home_->post(std::exchange(on_quiet_, nullptr));
}

void Partition::close(ErrorCode why) {
  LockedPartition locked(*this);
  state_.close(why);
  waiters_.take(locked.later.woken, why, [](const Waiter&) { return true; });
}

void Partition::when_quiet(io::Executor& home, io::Executor::Work work) {
  base::Lock lock(mutex_);
  CHECK(state_.closed() != ErrorCode::kNone);
  if (works_under_way_ == 0 && !exchanging_) return home.post(std::move(work));
  quiet_home_ = &home;
  on_quiet_ = std::move(work);
}

io::IoResult<void> Partition::close_log() {
  base::Lock lock(mutex_);
  CHECK(state_.closed() != ErrorCode::kNone);
  await_uncut(lock);
  if (held_) return io::io_failure(EIO, name().to_string() + ": its new directory has failed");
  return log_->close();
}

}  // namespace broker
