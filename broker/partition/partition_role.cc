// What the metadata makes of a replica, and what a leader asks to have changed.
#include <algorithm>
#include <utility>

#include "broker/partition/partition.h"
#include "common/base/mutant.h"

namespace broker {

using wire::ErrorCode;

void Partition::become(PartitionRole role, base::Instant now) {
  Woken woken;
  {
    base::Lock lock(mutex_);
    if (closed_ != ErrorCode::kNone) return;
    if (cutting_) {
      role_after_cut_.emplace(std::move(role), now);
      return;
    }
    become_locked(role, now, woken);
  }
  Waiters::tell(std::move(woken));
  leave_tiering();
}

void Partition::become_locked(const PartitionRole& role, base::Instant now, Woken& woken) {
  if (role.set.leader_epoch < leader_epoch_) return;
  const bool is_new_epoch = role.set.leader_epoch > leader_epoch_;
  in_sync_ = std::ranges::find(role.set.isr, services_.self) != role.set.isr.end();
  has_left_tiering_ = role.has_left_tiering;
  // An unclean leader may take records out of the manifest.
  if (std::exchange(protected_from_, role.protected_from) != role.protected_from) {
    log_->set_copied(std::nullopt);
  }
  const bool waits = awaits_manifest_locked(role, now);
  const bool leads = (role.leader == services_.self && !waits) ||
                     (leading_.has_value() && MUTANT("node-leads-on-when-replaced"));
  if (!is_new_epoch && leads == leading_.has_value()) {
    leader_ = role.leader;
    if (!leading_) return;
    // A follower that has left the ISR joins again only when its fetches read the partition.
    if (role.set.isr != leading_->set().isr) waiters_.take_followers(woken);
    leading_->on_metadata(role.set);
    leading_->on_live(role.live);
  } else {
    high_watermark_ = visible_locked();
    leader_epoch_ = role.set.leader_epoch;
    leader_ = role.leader;
    leading_.reset();
    guards_.break_everything();
    parted_at_.reset();
    if (is_new_epoch) other_start_.reset();
    const bool was_mirror = is_mirror_.exchange(role.is_mirror, std::memory_order_acq_rel);
    aborts_before_ =
        role.is_mirror
            ? std::nullopt
            : std::max({role.promoted_epoch, role.restored_epoch, manifest_wait_.continued_in});
    if (leads) divergence_.reset();
    if (leads && !role.is_mirror) {
      log_->assign_epoch(leader_epoch_, log_->end_offset());
    } else {
      log_->drop_empty_epochs();
    }
    if (leads) {
      leading_.emplace(Leadership::Options{.self = services_.self,
                                           .lag_max = services_.lag_max,
                                           .min_in_sync = config_->min_insync_replicas,
                                           .is_promoted = role.promoted_epoch == leader_epoch_},
                       role.set, role.live, log_->end_offset(), high_watermark_, now);
      leading_->require_start(log_->start_offset());
    }
    // Who reads is to see the new epoch; who waits for a commit goes on with a leader that stays.
    waiters_.take(woken, ErrorCode::kNotLeaderOrFollower, [](const Waiter& waiter) {
      return waiter.wanted != Wanted::kCommitted && waiter.wanted != Wanted::kDurable;
    });
    // When a topic begins or ceases to be a mirror, other records may get the offsets in question.
    if (!leads || was_mirror != role.is_mirror) {
      waiters_.take(woken, ErrorCode::kNotLeaderOrFollower,
                    [](const Waiter& waiter) { return waiter.wanted == Wanted::kCommitted; });
    }
    abort_orphaned_transactions_locked();
  }
  std::ranges::move(after_change_locked(), std::back_inserter(woken));
}

void Partition::set_live(std::shared_ptr<const LiveBrokers> live) {
  Woken woken;
  {
    base::Lock lock(mutex_);
    if (role_after_cut_) role_after_cut_->first.live = live;
    if (manifest_wait_.role) manifest_wait_.role->live = live;
    if (!leading_ || closed_ != ErrorCode::kNone) return;
    leading_->on_live(std::move(live));
    woken = after_change_locked();
  }
  Waiters::tell(std::move(woken));
}

// ---- the in-sync set

void Partition::want_isr_change() {
  if (services_.isr_change_wanted) services_.isr_change_wanted(shared_from_this());
}

std::optional<IsrProposal> Partition::take_isr_proposal(base::Instant now) {
  base::Lock lock(mutex_);
  if (!leading_ || closed_ != ErrorCode::kNone) return std::nullopt;
  leading_->on_time(now);
  return leading_->propose();
}

void Partition::on_isr_answer(const IsrProposal& asked, const IsrAnswer& answer) {
  Woken woken;
  bool wants_change = false;
  {
    base::Lock lock(mutex_);
    if (!leading_ || closed_ != ErrorCode::kNone) return;
    leading_->on_answer(asked, answer);
    woken = after_change_locked();
    wants_change = answer.kind == IsrAnswer::Kind::kDone && leading_->wants_change();
  }
  Waiters::tell(std::move(woken));
  if (wants_change) want_isr_change();
}

void Partition::check_isr(base::Instant now) {
  limit_manifest_wait();
  leave_tiering();
  Woken woken;
  bool wants_change = false;
  {
    base::Lock lock(mutex_);
    if (!leading_ || closed_ != ErrorCode::kNone) return;
    leading_->on_time(now);
    abort_orphaned_transactions_locked();
    woken = after_change_locked();
    wants_change = leading_->wants_change();
  }
  Waiters::tell(std::move(woken));
  if (wants_change) want_isr_change();
}

std::map<base::BrokerId, Leadership::Progress> Partition::followers() {
  base::Lock lock(mutex_);
  return leading_ ? leading_->followers() : std::map<base::BrokerId, Leadership::Progress>();
}

}  // namespace broker
