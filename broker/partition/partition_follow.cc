// A replica that follows: appends what its leader answers, and cuts what the leader never had.
#include <algorithm>
#include <utility>

#include "broker/log/directories/log_directory.h"
#include "broker/partition/partition.h"
#include "common/base/check.h"
#include "common/base/diag.h"
#include "common/base/mutant.h"

namespace broker {

using wire::ErrorCode;

namespace {

std::string to_text(base::Offset offset) { return std::to_string(offset.value()); }

// It takes no records, but DeleteRecords frees it only if it hears the leader's log start offset.
bool is_full(LogDirectory* directory) {
  return directory != nullptr && !directory->failed() && directory->health().refuses_growth();
}

// Otherwise what cannot be written would be fetched over and over.
bool can_follow(const Log& log, LogDirectory* directory) {
  if (log.failed()) return false;
  if (is_full(directory)) return true;
  return directory == nullptr || (!directory->failed() && !directory->health().full());
}

Followed failure(std::string why) {
  return {.kind = Followed::Kind::kFailed, .end = base::Offset(-1), .why = std::move(why)};
}

}  // namespace

const base::Uuid& Partition::directory_id() const {
  return directory_.load()->identity().directory_id;
}

bool Partition::follows_locked(base::LeaderEpoch leader_epoch) const {
  return closed_ == ErrorCode::kNone && !cutting_ && !leading_ && leader_.value() >= 0 &&
         leader_epoch == leader_epoch_;
}

FollowState Partition::follow_state() {
  base::Lock lock(mutex_);
  FollowState state;
  state.leader = leader_;
  state.leader_epoch = leader_epoch_;
  state.repairing = cutting_;
  if (!follows_locked(leader_epoch_) || !can_follow(*log_, directory_)) return state;
  state.following = true;
  state.full = is_full(directory_);
  state.throttled = (!in_sync_ || MUTANT("throttle-holds-those-in-sync")) &&
                    config_->follower_throttled.holds(identity_.index, services_.self);
  state.end = log_->end_offset();
  const base::Offset start = log_->start_offset();
  const bool waits = services_.start_moved && !MUTANT("follower-reports-a-start-in-memory");
  state.log_start = waits ? log_->durable_start() : start;
  state.start_is_pending = state.log_start < start;
  state.high_watermark = high_watermark_;
  // What was cut off below the start is held as well as anything.
  state.fetch_offset = std::max(own_locked(), start);
  if (state.fetch_offset > start) {
    state.last_fetched_epoch = log_->epochs().epoch_at(state.fetch_offset - 1);
  }
  if (other_start_ > state.end) state.fetch_offset = state.end = *other_start_;
  return state;
}

std::optional<Divergence> Partition::divergence() {
  base::Lock lock(mutex_);
  return closed_ == ErrorCode::kNone ? divergence_ : std::nullopt;
}

Followed Partition::take_from_leader(const LeaderAnswer& answer) {
  Woken woken;
  Followed followed;
  bool has_diverged = false;
  bool start_moved = false;
  {
    base::Lock lock(mutex_);
    if (!follows_locked(answer.leader_epoch)) return {.kind = Followed::Kind::kStale};
    if (log_->failed()) return failure(log_->failed()->what);
    const auto before = std::exchange(divergence_, std::nullopt);
    followed = take_locked(answer);
    has_diverged = divergence_ && divergence_ != before;
    if (divergence_ && !has_diverged) followed.why.clear();  // it was logged
    start_moved = log_->durable_start() < log_->start_offset();
    woken = after_change_locked();
  }
  Waiters::tell(std::move(woken));
  if (has_diverged && services_.diverged) services_.diverged(shared_from_this());
  if (start_moved && services_.start_moved) services_.start_moved(shared_from_this());
  return followed;
}

Followed Partition::take_locked(const LeaderAnswer& answer) {
  // A full disk still truncates: a former leader's uncommitted records may be what fills it.
  if (is_full(directory_) && !answer.diverging) {
    (void)log_->advance_start(std::min(answer.log_start, log_->end_offset()));
    high_watermark_ = std::max(high_watermark_, log_->start_offset());
    if (answer.copied && !answer.out_of_range) {
      log_->set_copied(std::min(*answer.copied, answer.fetch_offset));
    }
    return failure("");  // it backs off without a warning: the full disk was reported
  }
  // The leader has found no divergence, so each record here is in the bucket or is deleted.
  if (answer.moved_to_tier) return {.kind = Followed::Kind::kNeedsTruncation};
  if (answer.out_of_range) return judge_cut_locked(answer, answer.log_start);
  if (answer.diverging) {
    // Compaction may have removed a whole epoch from the leader's log. This log is then truncated
    // further than the leader's ends, and nothing is lost.
    const auto cut = plan_cut_locked(answer);
    return judge_cut_locked(answer, cut && !config_->compacts ? cut->to : answer.diverging->end);
  }
  const auto accepted = accept_batches(
      answer.records, {.end = log_->end_offset(),
                       .leader_epoch = answer.leader_epoch,
                       .epoch_at =
                           [this](auto at) MOLDAU_REQUIRES(mutex_) {
                             return at < log_->start_offset() ? std::nullopt
                                                              : log_->epochs().epoch_at(at);
                           },
                       .damaged_at = answer.damaged_at});
  if (!accepted) return failure(name().to_string() + ": " + accepted.error());
  parted_at_ = accepted->parted_at;
  if (parted_at_) return judge_cut_locked(answer, *parted_at_);
  Followed followed;
  if (!accepted->batches.empty()) {
    const auto appended = log_->append_as_follower(accepted->batches, services_.clock->wall_ms());
    if (!appended) return failure(appended.error().what);
    after_write_locked(appended->bytes, appended->rolled);
    followed.kind = Followed::Kind::kAppended;
  }
  // No further than the logs are known to agree.
  const base::Offset agreed = std::max(answer.fetch_offset, accepted->agreed);
  const base::Offset known = MUTANT("replica-trusts-watermark")
                                 ? log_->end_offset()
                                 : std::min({answer.high_watermark, agreed, log_->end_offset()});
  high_watermark_ = std::max(high_watermark_, known);
  leader_watermark_ = answer.high_watermark;
  if (answer.copied) log_->set_copied(std::min(*answer.copied, agreed));
  if (answer.log_start > log_->start_offset()) {
    (void)log_->advance_start(std::min(answer.log_start, log_->end_offset()));
    high_watermark_ = std::max(high_watermark_, log_->start_offset());
  }
  followed.end = log_->end_offset();
  return followed;
}

// The leader has nothing of ours from `leader_end` on. Every leader that was elected cleanly has
// all committed records, so one that lacks them has lost data, whatever the cause. This replica may
// then have the only copy.
Followed Partition::judge_cut_locked(const LeaderAnswer& answer, base::Offset leader_end) {
  const Followed truncate{.kind = Followed::Kind::kNeedsTruncation};
  if (!protected_from_ || MUTANT("follower-truncates-committed-records")) return truncate;
  if (leader_end.value() < 0 || high_watermark_ <= std::max(leader_end, log_->start_offset())) {
    return truncate;
  }
  const auto epoch = log_->epochs().epoch_at(high_watermark_ - 1);
  if (!epoch || *epoch < *protected_from_) return truncate;
  divergence_ = {.leader_epoch = answer.leader_epoch,
                 .leader_is_behind = answer.diverging && answer.high_watermark.value() >= 0 &&
                                     answer.high_watermark <= leader_end};
  return failure("the leader lacks the committed records from offset " + to_text(leader_end) +
                 " to " + to_text(high_watermark_ - 1) +
                 ", and no unclean election is on record; this replica keeps them and does not "
                 "truncate its log");
}

// ---- cutting

void Partition::repair(LeaderAnswer answer, io::Executor& home,
                       std::move_only_function<void(Followed)> done) {
  repair_as(false, std::move(answer), home, std::move(done));
}

void Partition::repair_as(bool leads, LeaderAnswer answer, io::Executor& home,
                          std::move_only_function<void(Followed)> done) {
  answer.records = {};
  auto result = std::make_shared<Followed>();
  home.blocking([self = shared_from_this(), answer, leads,
                 result] { *result = self->cut_log(answer, leads); },
                [result, done = std::move(done)]() mutable { done(std::move(*result)); });
}

std::expected<Partition::Cut, std::string> Partition::plan_cut_locked(
    const LeaderAnswer& answer) const {
  if (answer.log_base) return plan_start_locked(*answer.log_base);
  if (answer.out_of_range) {
    if (answer.log_start.value() < 0) return std::unexpected("the leader sent no log start offset");
    return Cut{answer.log_start, true};
  }
  if (!answer.diverging) {
    if (parted_at_) return Cut{*parted_at_, *parted_at_ < log_->start_offset()};
    return std::unexpected("the leader's log does not diverge from this one");
  }
  std::optional<EpochEnd> ours;
  if (const auto found = log_->end_offset_for_epoch(answer.diverging->leader_epoch)) {
    ours = EpochEnd{found->leader_epoch, found->start};
  }
  const base::Offset to = cut_of(*answer.diverging, ours, log_->end_offset(), high_watermark_);
  if (to >= log_->end_offset()) return std::unexpected("there is nothing to truncate");
  if (to.value() < 0) return std::unexpected("the leader sent a negative end offset");
  // Committed records behind the cut may have made the cleaner remove earlier ones with their keys.
  // And if the leader's log was compacted before it was copied, the logs may part before the cut.
  // A follower may learn of that only after the promotion, or after a crash that has left it with
  // an old high watermark.
  const bool drops_mirrored =
      is_mirror() || (aborts_before_ && log_->epochs().epoch_at(to) < aborts_before_);
  if (drops_mirrored && config_->compacts &&
      to < std::max(visible_locked(), answer.high_watermark)) {
    return Cut{std::min(to, log_->start_offset()), true};
  }
  return Cut{to, to < log_->start_offset()};
}

bool Partition::may_cut_locked(const LeaderAnswer& answer, bool leads) const {
  if (!leads) return follows_locked(answer.leader_epoch);
  const bool is_current = answer.log_base ? leads_in_locked(answer.leader_epoch) &&
                                                log_->end_offset() == answer.fetch_offset
                                          : leads_mirror_locked(answer.leader_epoch);
  // A new Leadership would not know of members that the controller may yet add to the ISR.
  return is_current && (!leading_ || (!leading_->under_way() && leading_->maximal_isr().size() ==
                                                                    leading_->set().isr.size()));
}

Followed Partition::cut_log(const LeaderAnswer& answer, bool leads) {
  Cut cut;
  Woken suspended;
  {
    base::Lock lock(mutex_);
    if (exchanging_) return failure(name().to_string() + " is moving to another log directory");
    if (!may_cut_locked(answer, leads)) return {.kind = Followed::Kind::kStale};
    if (log_->failed()) return failure(log_->failed()->what);
    auto planned = plan_cut_locked(answer);
    if (!planned) return failure(name().to_string() + ": " + planned.error());
    cut = *planned;
    // Remote records cannot be truncated here. The log is emptied, and keeps its start offset.
    if (!cut.fully && cut.to < log_->local_start_offset()) cut = {log_->start_offset(), true};
    bounds_before_cut_ = bounds_locked();
    if (leads) suspended = suspend_leadership_locked();
    cutting_ = true;
    ++works_under_way_;
  }
  Waiters::tell(std::move(suspended));
  const auto carried_out = cut.log_base != nullptr ? start_log_at(*cut.log_base) : carry_out(cut);
  Woken woken;
  {
    base::Lock lock(mutex_);
    cutting_ = false;
    work_ended_locked();
    if (cut.fully && carried_out) high_watermark_ = cut.to;
    high_watermark_ = std::min(high_watermark_, log_->end_offset());
    if (leads && answer.log_base && carried_out) {
      manifest_wait_.ended_in = manifest_wait_.continued_in = leader_epoch_;
    }
    // A fetch below the other log's start would be out of range, and would undo this cut.
    const bool is_inside_batch =
        cut.fully && !answer.out_of_range && !answer.diverging && !answer.log_base;
    other_start_ = is_inside_batch ? std::optional(bounds_before_cut_.start) : std::nullopt;
    parted_at_.reset();
    if (config_after_cut_) log_->set_config(*std::exchange(config_after_cut_, std::nullopt));
    if (closed_ == ErrorCode::kNone) {
      if (auto role = std::exchange(role_after_cut_, std::nullopt)) {
        become_locked(role->first, role->second, woken);
      } else {
        woken = after_change_locked();
      }
    }
  }
  cut_ended_.notify_all();
  Waiters::tell(std::move(woken));
  if (!carried_out) return failure(carried_out.error().what);
  return {.kind = Followed::Kind::kRepaired, .end = cut.to};
}

// Nobody else touches the log meanwhile. Recovery must not look for what will be gone: its point
// falls first.
io::IoResult<void> Partition::carry_out(const Cut& cut) {
  const base::WallMs now = services_.clock->wall_ms();
  LogDirectory& directory = *directory_;
  services_.diag->info("replica",
                       cut.fully ? "the log is emptied and starts at the leader's log start offset"
                                 : "the log is truncated where it diverges from the leader's",
                       {{"partition", name().to_string()},
                        {"end", to_text(log_->end_offset())},
                        {"to", to_text(cut.to)},
                        {"high_watermark", to_text(bounds_before_cut_.visible)}});
  const base::Offset point = cut.fully ? base::Offset(0) : std::min(log_->recovery_point(), cut.to);
  directory.note_recovery_point(name(), point);
  if (auto wrote = directory.write_recovery_points(); !wrote) return wrote;
  // After a crash, records that take the place of these must not count as committed.
  if (directory.high_watermark_of(name()) > cut.to) {
    directory.note_high_watermark(name(), cut.to);
    if (auto wrote = directory.write_high_watermarks(); !wrote) return wrote;
  }
  auto done =
      cut.fully ? log_->truncate_fully_and_start_at(cut.to, now) : log_->truncate_to(cut.to, now);
  if (!done || !cut.fully) return done;
  directory.note_start(name(), cut.to);
  if (auto wrote = directory.write_starts(); !wrote) return wrote;
  log_->mark_start_durable(cut.to);
  return {};
}

}  // namespace broker
