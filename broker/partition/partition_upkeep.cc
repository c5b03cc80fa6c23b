// A partition's flushes, its bounds, its configuration and its end.
#include <utility>

#include "broker/partition/partition.h"
#include "common/base/check.h"
#include "common/base/mutant.h"

namespace broker {

using wire::ErrorCode;

// ---- flushing

void Partition::request_durable_locked() {
  if (!cutting_ && log_->fits_journal()) return flusher_->request_small(shared_from_this());
  flusher_->request_sync(shared_from_this());
}

// A cut makes durable what it leaves. The flusher of a directory that the log has left must not
// call anything durable.
bool Partition::is_flushed_by(const Flusher& by) const {
  return closed_ == ErrorCode::kNone && !cutting_ && !exchanging_ && &by == flusher_;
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
  while (cutting_) cut_ended_.wait(lock);
}

void Partition::flushed(const FlushBatch& batch, const io::IoResult<void>& result) {
  Woken woken;
  {
    base::Lock lock(mutex_);
    await_uncut(lock);
    CHECK(works_under_way_ > 0);
    work_ended_locked();
    if (closed_ != ErrorCode::kNone) return;  // every waiter has been told
    if (result) {
      log_->mark_flushed(batch);
      if (batch.for_journal && log_->wants_upkeep()) flusher_->request_sync(shared_from_this());
      // What rolled while earlier indexes were being written needs another flush, also if nothing
      // more is appended: until then it is neither compacted nor covered by the recovery point.
      if (!batch.for_journal && !batch.upkeep && log_->has_unsealed_segment()) {
        flusher_->schedule(shared_from_this(), 0);
      }
      woken = after_change_locked();
    } else {
      // Nothing that waits will ever be known to be durable.
      waiters_.take(
          woken, MUTANT("node-acks-failed-sync") ? ErrorCode::kNone : ErrorCode::kKafkaStorageError,
          [](const Waiter& waiter) {
            return waiter.wanted == Wanted::kCommitted || waiter.wanted == Wanted::kDurable;
          });
    }
  }
  Waiters::tell(std::move(woken));
}

void Partition::work_ended_locked() {
  if (works_under_way_ > 0) --works_under_way_;
  if (works_under_way_ > 0 || exchanging_ || !on_quiet_) return;
  quiet_home_->post(std::exchange(on_quiet_, nullptr));
}

// ---- the rest

Partition::Bounds Partition::bounds() {
  base::Lock lock(mutex_);
  return cutting_ ? bounds_before_cut_ : bounds_locked();
}

Partition::Bounds Partition::bounds_locked() const {
  return {.start = log_->start_offset(),
          .visible = visible_locked(),
          .last_stable = stable_locked(),
          .durable = log_->durable_end(),
          .end = log_->end_offset(),
          .leader_epoch = leader_epoch_,
          .size_bytes = log_->size_bytes(),
          .is_leader = leading_.has_value(),
          .leader = leader_,
          .epoch_start = leading_ ? leading_->epoch_start() : base::Offset(0),
          .leader_watermark = leading_ ? base::Offset(0) : leader_watermark_,
          .local_start = log_->local_start_offset(),
          .copied = log_->copied_offset()};
}

std::optional<EpochStart> Partition::end_of_epoch(base::LeaderEpoch asked) {
  base::Lock lock(mutex_);
  if (!leading_) return std::nullopt;
  return end_of_epoch_locked(asked);
}

std::shared_ptr<const config::TopicConfig> Partition::config() {
  base::Lock lock(mutex_);
  return config_;
}

void Partition::set_config(std::shared_ptr<const config::TopicConfig> config,
                           const LogConfig& log_config) {
  Woken woken;
  {
    base::Lock lock(mutex_);
    config_ = std::move(config);
    if (cutting_) {
      config_after_cut_ = log_config;
      return;
    }
    log_->set_config(log_config);
    if (leading_) leading_->on_min_in_sync(config_->min_insync_replicas);
    // A laxer durability may have made more visible.
    woken = after_change_locked();
    if (log_->wants_flush() && log_->failed() == std::nullopt) {
      flusher_->request_sync(shared_from_this());
    }
    if (manifest_wait_.role && !config_->remote_storage_enable && closed_ == ErrorCode::kNone) {
      end_manifest_wait_locked(woken);
    }
  }
  Waiters::tell(std::move(woken));
  leave_tiering();
}

void Partition::close(ErrorCode why) {
  Woken woken;
  {
    base::Lock lock(mutex_);
    if (closed_ != ErrorCode::kNone) return;
    closed_ = why;
    waiters_.take(woken, why, [](const Waiter&) { return true; });
  }
  Waiters::tell(std::move(woken));
}

void Partition::when_quiet(io::Executor& home, io::Executor::Work work) {
  base::Lock lock(mutex_);
  CHECK(closed_ != ErrorCode::kNone);
  if (works_under_way_ == 0 && !exchanging_) return home.post(std::move(work));
  quiet_home_ = &home;
  on_quiet_ = std::move(work);
}

io::IoResult<void> Partition::close_log() {
  base::Lock lock(mutex_);
  CHECK(closed_ != ErrorCode::kNone);
  await_uncut(lock);
  if (held_) return io::io_failure(EIO, name().to_string() + ": its new directory has failed");
  return log_->close();
}

}  // namespace broker
