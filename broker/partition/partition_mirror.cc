// A replica that leads a mirror: it stores the batches of a cluster link's source with their
// offsets and leader epochs, and ends the source's open transactions once the topic is promoted.
#include <algorithm>
#include <utility>

#include "broker/partition/partition.h"
#include "common/base/mutant.h"
#include "common/record/control.h"

namespace broker {

using wire::ErrorCode;

bool Partition::leads_mirror_locked(base::LeaderEpoch leader_epoch) const {
  return closed_ == ErrorCode::kNone && leading_ && is_mirror() && leader_epoch == leader_epoch_;
}

// The leader of a mirror writes nothing in its own epoch, so its log has no entry for it.
std::optional<EpochStart> Partition::end_of_epoch_locked(base::LeaderEpoch asked) const {
  const auto found = log_->end_offset_for_epoch(asked);
  if (found || !is_mirror() || !leading_ || asked > leader_epoch_) return found;
  return EpochStart{log_->epochs().latest().value_or(asked), log_->end_offset()};
}

// A marker of this cluster's coordinator ends a transaction from before a reverse link took the
// topic over. The source's log says what became of it, so the marker counts as written.
void Partition::refuse_for_mirror_locked(BatchAppend& append, AppendOrigin origin) const {
  if (origin == AppendOrigin::kCoordinator) {
    append.base_offset = append.end_offset = log_->start_offset();
    return;
  }
  append.error = kMirrorIsReadOnly;
  append.message = "topic " + topic() + " is a read-only mirror until it is promoted";
}

bool Partition::await_mirrored(base::Offset end, io::Executor& home,
                               std::shared_ptr<PartitionListener> listener, std::uint64_t tag) {
  base::Lock lock(mutex_);
  Waiter waiter{Wanted::kCommitted, end, &home, std::move(listener), tag};
  if (!leads_mirror_locked(leader_epoch_)) {
    waiter.error = ErrorCode::kNotLeaderOrFollower;
    Waiters::tell({std::move(waiter)});
    return false;
  }
  if (Waiters::is_satisfied(waiter, ends_locked())) return true;
  waiters_.add(std::move(waiter));
  return false;
}

FollowState Partition::mirror_state() {
  base::Lock lock(mutex_);
  FollowState state;
  state.leader_epoch = leader_epoch_;
  state.repairing = cutting_;
  if (!leads_mirror_locked(leader_epoch_)) return state;
  state.following = true;
  state.log_start = log_->start_offset();
  state.high_watermark = visible_locked();
  state.end = log_->end_offset();
  if (state.end > state.log_start) {
    state.last_fetched_epoch = log_->epochs().epoch_at(state.end - 1);
  }
  // The source takes no fetch for an acknowledgement, so the next one need not wait for a sync.
  state.fetch_offset = state.end = std::max(state.end, other_start_.value_or(state.end));
  return state;
}

bool Partition::can_commit() {
  base::Lock lock(mutex_);
  return leading_ && leading_->has_enough_in_sync();
}

Followed Partition::take_from_source(const LeaderAnswer& answer) {
  Woken woken;
  Followed followed;
  bool start_moved = false;
  {
    base::Lock lock(mutex_);
    if (!leads_mirror_locked(answer.leader_epoch)) return {.kind = Followed::Kind::kStale};
    followed = take_from_source_locked(answer);
    if (followed.kind == Followed::Kind::kAppended) sync_for_waiter_locked();
    woken = after_change_locked();
    const base::Offset start = std::min(answer.log_start, visible_locked());
    start_moved = start > log_->start_offset() && log_->advance_start(start).has_value();
  }
  Waiters::tell(std::move(woken));
  if (start_moved && services_.start_moved) services_.start_moved(shared_from_this());
  return followed;
}

Followed Partition::take_from_source_locked(const LeaderAnswer& answer) {
  // Followers stop at a batch of a later epoch than their leader's.
  const base::LeaderEpoch epoch_max = MUTANT("link-keeps-source-epochs-too-high")
                                          ? base::LeaderEpoch(INT32_MAX)
                                          : base::LeaderEpoch(leader_epoch_.value() - 1);
  const auto epoch_at = [this](base::Offset at) MOLDAU_REQUIRES(mutex_) {
    return at < log_->start_offset() ? std::nullopt : log_->epochs().epoch_at(at);
  };
  const auto accepted = accept_batches(
      answer.records, {.end = log_->end_offset(), .leader_epoch = epoch_max, .epoch_at = epoch_at});
  if (!accepted) return {.kind = Followed::Kind::kInvalid, .why = accepted.error()};
  if (accepted->parted_at) {
    parted_at_ = accepted->parted_at;
    return {.kind = Followed::Kind::kNeedsTruncation, .end = *parted_at_};
  }
  if (accepted->batches.empty()) return {.end = log_->end_offset()};
  const auto appended = log_->append_as_follower(accepted->batches, services_.clock->wall_ms());
  if (!appended) return {.kind = Followed::Kind::kFailed, .why = appended.error().what};
  after_write_locked(appended->bytes, appended->rolled);
  return {.kind = Followed::Kind::kAppended, .end = log_->end_offset(), .bytes = appended->bytes};
}

void Partition::repair_mirror(LeaderAnswer answer, io::Executor& home,
                              std::move_only_function<void(Followed)> done) {
  repair_as(true, std::move(answer), home, std::move(done));
}

// A high watermark never falls within one Leadership, and what the followers have reported is void
// after a cut. So the replica begins a new one in the same epoch when the cut has ended.
Partition::Woken Partition::suspend_leadership_locked() {
  if (manifest_wait_.role) {
    role_after_cut_.emplace(*manifest_wait_.role, services_.clock->now());
    return {};
  }
  role_after_cut_.emplace(PartitionRole{.leader = leader_,
                                        .set = leading_->set(),
                                        .live = leading_->live(),
                                        .protected_from = protected_from_,
                                        .is_mirror = is_mirror(),
                                        .has_left_tiering = has_left_tiering_},
                          services_.clock->now());
  high_watermark_ = visible_locked();
  leading_.reset();
  Woken woken;
  waiters_.take(woken, ErrorCode::kNotLeaderOrFollower,
                [](const Waiter& waiter) { return waiter.wanted != Wanted::kDurable; });
  return woken;
}

// Every leader of a promoted topic looks, because an earlier one may have died before its markers
// were committed. A transaction whose records are all deleted can be aborted whoever owns it.
// The same goes for a restored topic. Only stable records are copied to the bucket, so a
// transaction that is open among the remote records has lost its marker too.
void Partition::abort_orphaned_transactions_locked() {
  if (!leading_ || is_mirror() || MUTANT("link-leaves-transactions-open")) return;
  const base::Offset local_start = log_->local_start_offset();
  const auto is_remote = [&, has_remote = local_start > log_->start_offset()](const auto& first) {
    return has_remote && first && *first < local_start;
  };
  if (!aborts_before_ && !is_remote(log_->producers().first_unstable_offset())) return;
  const base::WallMs now = services_.clock->wall_ms();
  std::vector<base::Bytes> markers;
  for (const ProducerEntry* entry : log_->producers().with_open_transactions()) {
    const base::Offset last = entry->last_data_offset();
    const bool is_foreign = aborts_before_ && (last < log_->start_offset() ||
                                               log_->epochs().epoch_at(last) < aborts_before_);
    if (!is_foreign && !is_remote(entry->current_txn_first_offset)) continue;
    markers.push_back(record::build_end_txn_marker(
        {.commit = false, .coordinator_epoch = std::max(entry->coordinator_epoch, 0)},
        entry->producer_id, entry->producer_epoch, now));
  }
  if (!markers.empty()) {
    const std::vector<base::MutableBytes> batches(markers.begin(), markers.end());
    const auto appended = log_->append(batches, leader_epoch_, now);
    if (!appended) return;  // check_isr() tries again.
    after_write_locked(appended->bytes, appended->rolled);
    sync_for_waiter_locked();
  }
  aborts_before_.reset();
}

}  // namespace broker
