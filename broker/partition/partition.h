// One replica of a partition on this broker: the log, its role, who waits for it, and the little
// lock that guards them. Any reactor may call it; no call blocks longer than a write into the page
// cache, except where it says so.
//
// Its states and transitions are in broker/replica/replica_state.h. Each feature is a part of its
// own, which reaches the log through locked_partition.h.
//
// Offsets: start <= visible <= end and durable <= end. What consumers may see (the high watermark,
// broker/replica/leadership.h) is what every in-sync replica holds: durably under
// moldau.durability=fsync, so that nothing that was read can vanish in a crash, and written
// otherwise. A producer with acks=all is answered when the high watermark has passed its records.
// A follower's fetch offset is its acknowledgement. docs/internals/replication.md,
// docs/internals/architecture.md.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <type_traits>
#include <vector>

#include "broker/log/directories/partition_name.h"
#include "broker/log/durability/flusher.h"
#include "broker/log/log.h"
#include "broker/partition/append_and_read.h"
#include "broker/partition/partition_follow.h"
#include "broker/partition/partition_isr.h"
#include "broker/partition/partition_mirror.h"
#include "broker/partition/partition_tiers.h"
#include "broker/partition/partition_txn.h"
#include "broker/partition/replica_services.h"
#include "broker/partition/stalled_followers.h"
#include "broker/partition/traffic.h"
#include "broker/partition/waiters.h"
#include "broker/replica/replica_state.h"
#include "common/base/ids.h"
#include "common/base/mutex.h"
#include "common/base/uuid.h"
#include "common/config/topic_config.h"
#include "common/io/clock.h"
#include "common/io/executor.h"
#include "common/wire/error_code.h"

namespace broker {

class Partition final : public Flushable, public std::enable_shared_from_this<Partition> {
 public:
  struct Identity {
    std::string topic;
    base::Uuid topic_id;
    std::int32_t index = 0;
  };
  // Offline until become(). `high_watermark` is the one known from before (checkpoint).
  Partition(Identity identity, std::unique_ptr<Log> log,
            std::shared_ptr<const config::TopicConfig> config, const ReplicaServices& services,
            base::Offset high_watermark, HandoverTerms handover = {});
  ~Partition() override;

  const std::string& topic() const { return identity_.topic; }
  const base::Uuid& topic_id() const { return identity_.topic_id; }
  std::int32_t index() const { return identity_.index; }
  PartitionName name() const { return {identity_.topic, identity_.index}; }
  // That holds it; not null in a broker.
  LogDirectory* directory() const { return directory_; }
  const base::Uuid& directory_id() const;

  // Takes the role that the metadata gives; older roles than the known one change nothing. Who
  // waits with a leader that leads no more is told NOT_LEADER_OR_FOLLOWER.
  void become(PartitionRole role, base::Instant now);
  // Who may join the ISR has changed.
  void set_live(std::shared_ptr<const LiveBrokers> live);
  // Time passes for followers that do not fetch, and for the parts' timeouts. Every so often.
  void on_time(base::Instant now);
  // This takes no lock. append() refuses every batch of a mirror with kMirrorIsReadOnly.
  bool is_mirror() const { return is_mirror_.load(std::memory_order_acquire); }

  // Appends in order, with one write for all that are fit for it. Each batch gets its own result.
  void append(std::span<BatchAppend* const> batches, base::WallMs now,
              AppendOrigin origin = AppendOrigin::kClient);
  void append(BatchAppend& batch, base::WallMs now, AppendOrigin origin = AppendOrigin::kClient) {
    BatchAppend* one = &batch;
    append(std::span<BatchAppend* const>(&one, 1), now, origin);
  }
  // Tells `listener` on `home` once everything below `end` is committed; at once (returning true,
  // without a call) when it already is.
  bool await_committed(base::Offset end, io::Executor& home,
                       std::shared_ptr<PartitionListener> listener, std::uint64_t tag);
  ReadAnswer read(const ReadRequest& request);
  // Tells `listener` once when more than `from` becomes visible or the partition ends or changes
  // leader epoch; at once (returning true, without a call) when it already is visible. On a
  // follower only `any_replica` waits: for what the follower knows to be visible.
  struct Visibility {
    base::Offset from;
    bool read_committed = false;
    bool any_replica = false;
  };
  bool await_visible(const Visibility& wanted, io::Executor& home,
                     std::shared_ptr<PartitionListener> listener, std::uint64_t tag);
  // Tells `listener` once when more than `from` is written, or the high watermark is beyond
  // `watermark` (for a follower's fetch); otherwise as await_visible().
  bool await_written(base::Offset from, base::Offset watermark, io::Executor& home,
                     std::shared_ptr<PartitionListener> listener, std::uint64_t tag);
  // Tells `listener` once everything below `end` is held here as the topic's durability asks
  // (for a follower's next fetch; in any role), at once (returning true, without a call) when it
  // already is. An error: it never will be.
  bool await_flushed(base::Offset end, io::Executor& home,
                     std::shared_ptr<PartitionListener> listener, std::uint64_t tag);
  // Tells `listener` once no replica that may lead has records below `start` (for DeleteRecords),
  // at once (returning true, without a call) when that is so. An error: this one leads no more.
  bool await_start(base::Offset start, io::Executor& home,
                   std::shared_ptr<PartitionListener> listener, std::uint64_t tag);
  // Forgets every wait of `listener`. A call that is under way may still come.
  void stop_waiting(const PartitionListener* listener);

  // Truncates the log away from the reactor; meanwhile every other call finds a follower that
  // serves nothing. `done` on `home`, with kTruncated, kStale or kFailed.
  void truncate(TruncationRequest request, io::Executor& home,
                std::move_only_function<void(Followed)> done);

  // Under the lock: everything about the log that the APIs ask for.
  using Bounds = ReplicaBounds;
  Bounds bounds();
  std::shared_ptr<const config::TopicConfig> config();
  void set_config(std::shared_ptr<const config::TopicConfig> config, const LogConfig& log_config);

  // Runs `use` with the log under the lock. For operations that are rare and quick. Waits while
  // the log is being cut, which takes as long as the disk does: on a worker thread.
  template <class Use>
  auto with_log(Use use) {
    base::Lock lock(mutex_);
    await_uncut(lock);
    return use(*log_);
  }
  // The same unless the partition is closed, and returns whether `use` ran. The name of a closed
  // partition may belong to another topic by now, whose checkpoints and files must not be touched.
  template <class Use>
  bool with_open_log(Use use) {
    base::Lock lock(mutex_);
    await_uncut(lock);
    if (state_.as<ReplicaState::Closed>()) return false;
    use(*log_);
    return true;
  }
  // The same for reactors, which wait for nobody: nothing while the log is being cut.
  template <class Use>
  auto try_log(Use use) -> std::optional<std::invoke_result_t<Use, Log&>> {
    base::Lock lock(mutex_);
    if (state_.is_truncating()) return std::nullopt;
    return use(*log_);
  }

  // The epoch that `asked` comes to here and where it ends; nothing when unknown.
  std::optional<EpochStart> end_of_epoch(base::LeaderEpoch asked);

  // The topic is gone, moved or the broker ends: every waiter is told `why`, as every later call.
  void close(wire::ErrorCode why);
  // Runs `work` on `home` once no flush of this partition is under way; none begins after close().
  void when_quiet(io::Executor& home, io::Executor::Work work);
  // Writes what a clean end needs and closes the log. Blocks. After close().
  io::IoResult<void> close_log();

  // ---- moving to another log directory (replica_copy.h), on a worker thread
  // Puts `copy` in the log's place, and the log into `copy`, if `complete` (under the lock) can
  // make the two equal. From then on nothing new counts as held here, nor is flushed, until
  // end_exchange(true): the new directory is not yet the one that a crash would leave.
  bool exchange_log(std::unique_ptr<Log>& copy, LogDirectory& directory, Flusher& flusher,
                    const std::function<bool(Log& from, Log& to)>& complete);
  // False: the new directory has failed, so nothing will count any more.
  void end_exchange(bool good);

  // Flushable, on a worker thread.
  FlushBatch take_unflushed(const Flusher& by) override;
  std::optional<FlushBatch> take_unjournaled(const Flusher& by) override;
  void refused(const io::IoError& why) override;
  void flushed(const FlushBatch& batch, const io::IoResult<void>& result) override;

  PartitionFollower follower{*this};
  PartitionIsr isr{*this};
  PartitionTxns txns{*this};
  PartitionMirror mirror{*this};
  PartitionTiers tiers{*this};
  PartitionTraffic traffic;

 private:
  friend class LockedPartition;
  using Wanted = Waiters::Wanted;
  using Waiter = Waiters::Waiter;

  bool await_more(Waiter waiter);
  Followed run_truncation(const TruncationRequest& request);
  bool is_flushed_by(const Flusher& by) const MOLDAU_REQUIRES(mutex_);
  void work_ended_locked() MOLDAU_REQUIRES(mutex_);
  void await_uncut(base::Lock& lock) MOLDAU_REQUIRES(mutex_);

  const Identity identity_;
  const ReplicaServices services_;
  std::atomic<LogDirectory*> directory_;        // written under the lock
  Flusher* flusher_ MOLDAU_GUARDED_BY(mutex_);  // the directory's
  base::Mutex mutex_;
  std::unique_ptr<Log> log_ MOLDAU_GUARDED_BY(mutex_);
  std::shared_ptr<const config::TopicConfig> config_ MOLDAU_GUARDED_BY(mutex_);
  ReplicaState state_ MOLDAU_GUARDED_BY(mutex_);
  std::uint32_t works_under_way_ MOLDAU_GUARDED_BY(mutex_) = 0;  // flushes and cuts
  io::Executor* quiet_home_ MOLDAU_GUARDED_BY(mutex_) = nullptr;
  io::Executor::Work on_quiet_ MOLDAU_GUARDED_BY(mutex_);
  std::atomic<bool> is_mirror_{false};  // written under the lock
  Waiters waiters_ MOLDAU_GUARDED_BY(mutex_);
  StalledFollowers stalled_ MOLDAU_GUARDED_BY(mutex_);

  std::optional<base::Offset> held_
      MOLDAU_GUARDED_BY(mutex_);  // not more, while a new directory does not count yet
  bool exchanging_ MOLDAU_GUARDED_BY(mutex_) = false;  // exchange_log() to end_exchange()
  base::Condition cut_ended_;
  Bounds bounds_before_cut_ MOLDAU_GUARDED_BY(mutex_);
  std::optional<LogConfig> config_after_cut_ MOLDAU_GUARDED_BY(mutex_);
};

}  // namespace broker
