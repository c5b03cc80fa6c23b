// One replica of a partition on this broker: the log, its role, who waits for it, and the little
// lock that guards them. Any reactor may call it; no call blocks longer than a write into the page
// cache, except where it says so.
//
//              become()                     become()
//   Offline ─────────────▶ Leading ◀──────────────────────▶ Following ─── repair() cuts the log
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
#include "broker/partition/replica_services.h"
#include "broker/partition/role_and_follow.h"
#include "broker/partition/stalled_followers.h"
#include "broker/partition/waiters.h"
#include "broker/producer/txn_guards.h"
#include "broker/replica/divergence.h"
#include "broker/replica/leadership.h"
#include "common/base/ids.h"
#include "common/base/mutex.h"
#include "common/base/uuid.h"
#include "common/config/topic_config.h"
#include "common/io/clock.h"
#include "common/io/executor.h"
#include "common/wire/error_code.h"

namespace broker {

struct SegmentExport;
struct TierState;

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
            base::Offset high_watermark);
  // The only replica, leading.
  Partition(Identity identity, std::unique_ptr<Log> log,
            std::shared_ptr<const config::TopicConfig> config, base::LeaderEpoch leader_epoch,
            Flusher& flusher);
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

  // ---- transactions
  // Nothing if the producer's transaction is already open here: append. Otherwise the request waits
  // in the producer's line with this guard, until end_verification(). At the front it asks the
  // coordinator, unless an earlier request has opened the transaction; its batch carries the guard.
  std::optional<TxnGuard> begin_verification(base::ProducerId producer_id,
                                             base::ProducerEpoch epoch);
  void end_verification(base::ProducerId producer_id, TxnGuard guard);
  // Makes the guard whole again: before the coordinator is asked again.
  void renew_verification(base::ProducerId producer_id, TxnGuard guard);
  // No marker has come since the guard was taken or renewed.
  bool is_verified(base::ProducerId producer_id, TxnGuard guard);
  // Tells `listener` when nobody is left who came earlier, at once (returning true, without a
  // call) when nobody is. An error: the partition is led in another epoch, or closed.
  bool await_turn_to_verify(base::ProducerId producer_id, TxnGuard guard, io::Executor& home,
                            std::shared_ptr<PartitionListener> listener, std::uint64_t tag);
  // A transaction of the producer is open here in this epoch.
  bool has_open_transaction(base::ProducerId producer_id, base::ProducerEpoch epoch);
  // May such a marker be appended? If so, guards are broken: what asks now asks too late.
  ProducerVerdict check_marker(base::ProducerId producer_id, base::ProducerEpoch epoch,
                               std::int32_t coordinator_epoch, int transaction_version);

  // ---- following
  FollowState follow_state();
  // Appends what the leader answered, takes over its high watermark and start.
  Followed take_from_leader(const LeaderAnswer& answer);
  // Cuts the log as `answer` asks (its records do not count), away from the reactor; meanwhile
  // every other call finds a follower that serves nothing. `done` on `home`, with kRepaired,
  // kStale or kFailed.
  void repair(LeaderAnswer answer, io::Executor& home,
              std::move_only_function<void(Followed)> done);

  // Set while this follower refuses to truncate committed records.
  std::optional<Divergence> divergence();

  // ---- leading a mirror (partition_mirror.cc)
  // This takes no lock. append() refuses every batch of a mirror with kMirrorIsReadOnly.
  bool is_mirror() const { return is_mirror_.load(std::memory_order_acquire); }
  // Tells `listener` once the source's records below `end` are committed here, as
  // await_committed() does. It gets an error if this replica stops leading the mirror before it has
  // them, because other records may then get those offsets.
  bool await_mirrored(base::Offset end, io::Executor& home,
                      std::shared_ptr<PartitionListener> listener, std::uint64_t tag);
  // Returns where to fetch from the source. `following` is set while this replica leads the mirror.
  FollowState mirror_state();
  // Returns whether the replica leads with at least min.insync.replicas, so that it can commit.
  bool can_commit();
  // Appends the source's batches as they are, and follows its log start offset. The leader epoch of
  // `answer` is this partition's, and batches of that epoch or a later one are left out.
  Followed take_from_source(const LeaderAnswer& answer);
  // Does what repair() does, for the leader of a mirror. It is kStale while the ISR is changing.
  void repair_mirror(LeaderAnswer answer, io::Executor& home,
                     std::move_only_function<void(Followed)> done);

  // ---- tiered storage (partition_tiers.cc)
  TierState tier_state();
  // The leader's manifest ends at `copied`. Returns false unless the replica leads in that epoch.
  bool set_copied(base::LeaderEpoch leader_epoch, base::Offset copied);
  // Closes the active segment if it is due to be copied or freed.
  void roll_for_upload(base::WallMs now);
  // Returns the leader's records from `from` to the end of their segment, or nothing until that is
  // closed and stable. This reads them all, mostly without the lock. EBADMSG: one is damaged.
  io::IoResult<std::optional<SegmentExport>> export_segment(base::LeaderEpoch leader_epoch,
                                                            base::Offset from);
  // Returns what a follower below the leader's local start offset needs. This reads a small file.
  std::expected<LogBase, wire::ErrorCode> log_base(base::LeaderEpoch leader_epoch);
  // A leader that may lack records of the bucket serves nothing until one of these two is called.
  // The second empties its log, which must still end at `end`, and continues behind the bucket's
  // records, aborting the transactions that are open there. `done` is called as by repair().
  void end_manifest_wait(base::LeaderEpoch leader_epoch);
  void continue_at(LogBase from, base::LeaderEpoch leader_epoch, base::Offset end,
                   io::Executor& home, std::move_only_function<void(Followed)> done);
  // A client was refused. If the leader waits for its manifest, that is loaded before others.
  void want_manifest();

  // ---- forwarding
  // These count the batches that are with a link's forwarder. Until the last one has returned,
  // later batches take the same way, so that they do not overtake it after a promotion.
  void begin_forwarding() { forwarded_count_.fetch_add(1, std::memory_order_relaxed); }
  void end_forwarding() { forwarded_count_.fetch_sub(1, std::memory_order_release); }
  bool is_forwarding() const { return forwarded_count_.load(std::memory_order_acquire) > 0; }

  // ---- leading
  // The change of the ISR to ask the controller for, once until it was answered.
  std::optional<IsrProposal> take_isr_proposal(base::Instant now);
  void on_isr_answer(const IsrProposal& asked, const IsrAnswer& answer);
  // Time passes for followers that do not fetch. Every so often.
  void check_isr(base::Instant now);
  // What the metadata and the fetches say of followers; empty unless leading.
  std::map<base::BrokerId, Leadership::Progress> followers();

  // Under the lock: everything about the log that the APIs ask for.
  using Bounds = ReplicaBounds;
  Bounds bounds();
  // What clients wrote to and read from this replica since it was opened. Without the lock.
  struct Traffic {
    std::uint64_t produced_bytes = 0;
    std::uint64_t produced_records = 0;  // offsets taken
    std::uint64_t fetched_bytes = 0;     // by consumers; replication is not theirs
  };
  Traffic traffic() const;
  // A consumer is sent so much.
  void note_fetched(std::uint64_t bytes);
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
    if (closed_ != wire::ErrorCode::kNone) return false;
    use(*log_);
    return true;
  }
  // The same for reactors, which wait for nobody: nothing while the log is being cut.
  template <class Use>
  auto try_log(Use use) -> std::optional<std::invoke_result_t<Use, Log&>> {
    base::Lock lock(mutex_);
    if (cutting_) return std::nullopt;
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

 private:
  using Wanted = Waiters::Wanted;
  using Waiter = Waiters::Waiter;
  using Woken = Waiters::Woken;  // to be told, once the lock is released
  // What is to be cut: everything, to go on at `to`; or what stands at or above `to`.
  struct Cut {
    base::Offset to{0};
    bool fully = false;
    const LogBase* log_base = nullptr;  // The emptied log continues behind remote records.
  };

  wire::ErrorCode refusal_locked() const MOLDAU_REQUIRES(mutex_);
  base::Offset own_locked() const MOLDAU_REQUIRES(mutex_);
  base::Offset visible_locked() const MOLDAU_REQUIRES(mutex_);
  base::Offset stable_locked() const MOLDAU_REQUIRES(mutex_);
  Bounds bounds_locked() const MOLDAU_REQUIRES(mutex_);
  void write_locked(std::span<BatchAppend* const> batches, base::WallMs now)
      MOLDAU_REQUIRES(mutex_);
  bool admit_locked(BatchAppend& append, AppendOrigin origin) MOLDAU_REQUIRES(mutex_);
  bool is_early_locked(base::ProducerId producer) const MOLDAU_REQUIRES(mutex_);
  bool admit_transaction_locked(const record::BatchView& batch, BatchAppend& append,
                                AppendOrigin origin) MOLDAU_REQUIRES(mutex_);
  void after_write_locked(std::uint64_t bytes, bool rolled) MOLDAU_REQUIRES(mutex_);
  void sync_for_waiter_locked() MOLDAU_REQUIRES(mutex_);
  wire::ErrorCode check_reader_locked(const ReadRequest& request, ReadAnswer& answer) const
      MOLDAU_REQUIRES(mutex_);
  wire::ErrorCode note_progress_locked(const ReadRequest& request) MOLDAU_REQUIRES(mutex_);
  bool is_throttled_locked(base::BrokerId follower) const MOLDAU_REQUIRES(mutex_);
  void read_locked(const ReadRequest& request, ReadAnswer& answer) MOLDAU_REQUIRES(mutex_);
  bool await_more(Waiter waiter);
  Waiters::Ends ends_locked() const MOLDAU_REQUIRES(mutex_);
  // The log or the replication moved: the high watermark follows, and who waited for it is taken.
  Woken after_change_locked() MOLDAU_REQUIRES(mutex_);

  void become_locked(const PartitionRole& role, base::Instant now, Woken& woken)
      MOLDAU_REQUIRES(mutex_);
  void want_isr_change();
  bool follows_locked(base::LeaderEpoch leader_epoch) const MOLDAU_REQUIRES(mutex_);
  std::expected<Cut, std::string> plan_cut_locked(const LeaderAnswer& answer) const
      MOLDAU_REQUIRES(mutex_);
  Followed take_locked(const LeaderAnswer& answer) MOLDAU_REQUIRES(mutex_);
  Followed judge_cut_locked(const LeaderAnswer& answer, base::Offset leader_end)
      MOLDAU_REQUIRES(mutex_);
  void repair_as(bool leads, LeaderAnswer answer, io::Executor& home,
                 std::move_only_function<void(Followed)> done);
  bool may_cut_locked(const LeaderAnswer& answer, bool leads) const MOLDAU_REQUIRES(mutex_);
  Followed cut_log(const LeaderAnswer& answer, bool leads);
  // Without the lock: while `cutting_`, nobody else touches the log.
  io::IoResult<void> carry_out(const Cut& cut) MOLDAU_UNCHECKED_LOCKS;
  void request_durable_locked() MOLDAU_REQUIRES(mutex_);
  bool is_flushed_by(const Flusher& by) const MOLDAU_REQUIRES(mutex_);
  void work_ended_locked() MOLDAU_REQUIRES(mutex_);

  void await_uncut(base::Lock& lock) MOLDAU_REQUIRES(mutex_);

  bool leads_mirror_locked(base::LeaderEpoch leader_epoch) const MOLDAU_REQUIRES(mutex_);
  std::optional<EpochStart> end_of_epoch_locked(base::LeaderEpoch asked) const
      MOLDAU_REQUIRES(mutex_);
  void refuse_for_mirror_locked(BatchAppend& append, AppendOrigin origin) const
      MOLDAU_REQUIRES(mutex_);
  Followed take_from_source_locked(const LeaderAnswer& answer) MOLDAU_REQUIRES(mutex_);
  Woken suspend_leadership_locked() MOLDAU_REQUIRES(mutex_);
  void abort_orphaned_transactions_locked() MOLDAU_REQUIRES(mutex_);

  bool leads_in_locked(base::LeaderEpoch leader_epoch) const MOLDAU_REQUIRES(mutex_);
  bool awaits_manifest_locked(const PartitionRole& role, base::Instant now) MOLDAU_REQUIRES(mutex_);
  void end_manifest_wait_locked(Woken& woken) MOLDAU_REQUIRES(mutex_);
  std::expected<Cut, std::string> plan_start_locked(const LogBase& from) const
      MOLDAU_REQUIRES(mutex_);
  io::IoResult<void> start_log_at(const LogBase& from) MOLDAU_UNCHECKED_LOCKS;
  void limit_manifest_wait();
  void leave_tiering();

  const Identity identity_;
  const ReplicaServices services_;
  std::atomic<LogDirectory*> directory_;        // written under the lock
  Flusher* flusher_ MOLDAU_GUARDED_BY(mutex_);  // the directory's
  base::Mutex mutex_;
  std::unique_ptr<Log> log_ MOLDAU_GUARDED_BY(mutex_);  // while `cutting_`: only of who cuts it
  TxnGuards guards_ MOLDAU_GUARDED_BY(mutex_);
  std::shared_ptr<const config::TopicConfig> config_ MOLDAU_GUARDED_BY(mutex_);
  base::LeaderEpoch leader_epoch_ MOLDAU_GUARDED_BY(mutex_){-1};
  base::BrokerId leader_ MOLDAU_GUARDED_BY(mutex_){-1};
  bool in_sync_ MOLDAU_GUARDED_BY(mutex_) = false;  // this replica, as the metadata says
  std::optional<Leadership> leading_ MOLDAU_GUARDED_BY(mutex_);  // set while this replica leads
  base::Offset high_watermark_ MOLDAU_GUARDED_BY(mutex_);        // as known while it does not
  base::Offset leader_watermark_ MOLDAU_GUARDED_BY(mutex_){0};   // not cut to what we hold
  std::optional<base::Offset> parted_at_
      MOLDAU_GUARDED_BY(mutex_);  // from the leader's log, by records behind our fetch
  // The other log starts here, inside a batch. This log was emptied to start at that batch.
  std::optional<base::Offset> other_start_ MOLDAU_GUARDED_BY(mutex_);
  std::optional<base::LeaderEpoch> protected_from_ MOLDAU_GUARDED_BY(mutex_);
  ManifestWait manifest_wait_ MOLDAU_GUARDED_BY(mutex_);
  bool has_left_tiering_ MOLDAU_GUARDED_BY(mutex_) = false;
  bool has_reported_untiered_ MOLDAU_GUARDED_BY(mutex_) = false;
  // The epoch of a promotion or a restore, until this leader has aborted the transactions from
  // before it.
  std::optional<base::LeaderEpoch> aborts_before_ MOLDAU_GUARDED_BY(mutex_);
  std::optional<Divergence> divergence_ MOLDAU_GUARDED_BY(mutex_);
  wire::ErrorCode closed_ MOLDAU_GUARDED_BY(mutex_) = wire::ErrorCode::kNone;
  std::uint32_t works_under_way_ MOLDAU_GUARDED_BY(mutex_) = 0;  // flushes and cuts
  io::Executor* quiet_home_ MOLDAU_GUARDED_BY(mutex_) = nullptr;
  io::Executor::Work on_quiet_ MOLDAU_GUARDED_BY(mutex_);
  std::atomic<bool> is_mirror_{false};  // written under the lock
  std::atomic<std::uint64_t> produced_bytes_{0};
  std::atomic<std::uint64_t> produced_records_{0};
  std::atomic<std::uint64_t> fetched_bytes_{0};
  std::atomic<std::uint32_t> forwarded_count_{0};
  Waiters waiters_ MOLDAU_GUARDED_BY(mutex_);
  StalledFollowers stalled_ MOLDAU_GUARDED_BY(mutex_);

  std::optional<base::Offset> held_
      MOLDAU_GUARDED_BY(mutex_);  // not more, while a new directory does not count yet
  bool exchanging_ MOLDAU_GUARDED_BY(mutex_) = false;  // exchange_log() to end_exchange()
  bool cutting_ MOLDAU_GUARDED_BY(mutex_) = false;
  base::Condition cut_ended_;
  Bounds bounds_before_cut_ MOLDAU_GUARDED_BY(mutex_);
  std::optional<LogConfig> config_after_cut_ MOLDAU_GUARDED_BY(mutex_);
  std::optional<std::pair<PartitionRole, base::Instant>> role_after_cut_ MOLDAU_GUARDED_BY(mutex_);
};

}  // namespace broker
