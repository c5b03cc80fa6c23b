#include "broker/replica/replica_state.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/base/check.h"
#include "common/base/mutant.h"

namespace broker {
namespace {

// A leader waits at least this long to learn whether the bucket has more than its log.
constexpr base::Duration kManifestWait = std::chrono::seconds(10);

// After an unclean election, every leader may lack records of the bucket until one of them has
// appended. From then on the log's lineage wins.
bool follows_known_loss(const PartitionRole& role, const LogFacts& log) {
  const bool is_unclean =
      role.protected_from > base::LeaderEpoch(0) && log.epoch_at(log.end - 1) < role.protected_from;
  return is_unclean || (role.restored_epoch && log.end == base::Offset(0));
}

}  // namespace

ReplicaState::Transition ReplicaState::on_role(PartitionRole role, const LogFacts& log,
                                               base::Instant now) {
  auto* truncating = as<Truncating>();
  const PartitionRole& newest = truncating ? truncating->next : role_;
  if (as<Closed>() || role.set.leader_epoch < newest.set.leader_epoch) return {};
  live_ = std::exchange(role.live, nullptr);
  if (!truncating) return enter(std::move(role), log, now);
  truncating->next = std::move(role);
  return {};
}

ReplicaState::Transition ReplicaState::enter(PartitionRole role, const LogFacts& log,
                                             base::Instant now) {
  const PartitionRole before = std::exchange(role_, std::move(role));
  const bool is_new_epoch = leader_epoch() > before.set.leader_epoch;
  Transition transition{.follows_unclean_election = before.protected_from != role_.protected_from};
  if (transition.follows_unclean_election && standing_ == Standing::kCurrent && log.is_tiered &&
      log.is_empty && follows_known_loss(role_, log)) {
    standing_ = Standing::kUnknown;
  }
  Leadership* led = leadership();
  const bool is_leader = role_.leader == self_ || (led && MUTANT("node-leads-on-when-replaced"));
  if (led && is_leader && !is_new_epoch) {
    transition.changes_isr = role_.set.isr != led->set().isr;
    led->on_metadata(role_.set);
    led->on_live(live_);
    return transition;
  }
  leave_state();
  transition.changes_leadership = is_new_epoch || led != nullptr;
  transition.changes_mirroring = before.is_mirror != role_.is_mirror;
  if (is_new_epoch) {
    copying_.other_start.reset();
    copying_.shown_epoch.reset();
    copying_.compared_until = base::Offset(0);
  }
  if (!is_leader && role_.leader.value() < 0) {
    state_.emplace<Offline>();
  } else if (!is_leader) {
    state_.emplace<Following>();
    skipped_in_.reset();  // The leader may have running transactions of earlier epochs.
    if (role_.is_current && std::ranges::count(role_.set.isr, self_) > 0 &&
        handover_.trust != LogTrust::kConfirmed) {
      // Until records are appended, a replica that is still away may continue this log.
      const bool has_all = role_.set.isr.size() == role_.set.replicas.size();
      handover_.trust = has_all ? LogTrust::kConfirmed : LogTrust::kUnconfirmed;
    }
  } else if (!may_lack_remote_records(log)) {
    lead(log, now);
    transition.changes_leadership = true;
  } else if (is_new_epoch || !as<AwaitingManifest>()) {
    // An idle log is empty once it is uploaded, even if a leader has served it since the loss.
    const bool was_served = standing_ == Standing::kCurrent && log.end > base::Offset(0);
    const bool is_behind = standing_ == Standing::kBehind ||
                           (log.is_empty && !was_served && follows_known_loss(role_, log));
    state_.emplace<AwaitingManifest>(
        AwaitingManifest{.until = is_behind ? std::nullopt : std::optional(now + kManifestWait)});
  }
  return transition;
}

// Followers cannot confirm a restarted leader, because their volumes may have gone back too.
bool ReplicaState::may_lack_remote_records(const LogFacts& log) const {
  if (!log.is_tiered || had_manifest_in_ == leader_epoch()) return false;
  if (MUTANT("tier-leads-without-manifest")) return false;
  const bool is_new = leader_epoch() == base::LeaderEpoch(0) && log.end == base::Offset(0);
  if (standing_ == Standing::kUnknown && !is_new && !MUTANT("tier-trusts-a-restarted-log"))
    return true;
  return standing_ == Standing::kBehind || follows_known_loss(role_, log);
}

void ReplicaState::lead(const LogFacts& log, base::Instant now) {
  standing_ = Standing::kCurrent;
  Leadership begun({.self = self_,
                    .lag_max = lag_max_,
                    .min_in_sync = log.min_in_sync,
                    .is_promoted = role_.promoted_epoch == leader_epoch(),
                    .handover = handover_},
                   role_.set, live_, log.end, high_watermark_, now);
  begun.require_start(log.start);
  copying_.divergence.reset();
  if (role_.is_mirror) {
    state_.emplace<LeadingMirror>(LeadingMirror{std::move(begun)});
  } else {
    state_.emplace<Leading>(Leading{std::move(begun)});
  }
}

void ReplicaState::leave_state() {
  high_watermark_ = high_watermark();
  if (const Leadership* led = leadership()) handover_.trust = led->trust();
}

void ReplicaState::on_copied() {
  if (role_.is_current && std::ranges::count(role_.set.isr, self_) > 0)
    handover_.trust = LogTrust::kConfirmed;
}

void ReplicaState::on_live(std::shared_ptr<const LiveBrokers> live) {
  live_ = std::move(live);
  if (Leadership* led = leadership()) led->on_live(live_);
}

ReplicaState::Transition ReplicaState::on_manifest(const LogFacts& log, base::Instant now) {
  if (!as<AwaitingManifest>()) return {};
  had_manifest_in_ = leader_epoch();
  return enter(role_, log, now);
}

ReplicaState::Transition ReplicaState::hold_for_manifest() {
  if (!is_named_leader(leader_epoch()) || !is_isr_settled()) return {};
  standing_ = Standing::kBehind;
  had_manifest_in_.reset();
  if (auto* wait = as<AwaitingManifest>()) {
    wait->until.reset();
    return {};
  }
  role_.set = leadership()->set();
  leave_state();
  state_.emplace<AwaitingManifest>(AwaitingManifest{});
  return {.changes_leadership = true};
}

bool ReplicaState::may_truncate(const TruncationRequest& request) const {
  if (as<Following>()) return request.leader_epoch == leader_epoch();
  if (!is_named_leader(request.leader_epoch)) return false;
  if (!as<LeadingMirror>() && !std::holds_alternative<SkipsRemote>(request.reason)) return false;
  return is_isr_settled();
}

// A new Leadership would not know of members that the controller may yet add to the ISR.
bool ReplicaState::is_isr_settled() const {
  const Leadership* led = leadership();
  return !led || (!led->under_way() && led->maximal_isr().size() == led->set().isr.size());
}

// A high watermark never falls within one Leadership, and what the followers have reported is void
// after a truncation. So a leader begins a new Leadership in the same epoch afterwards.
void ReplicaState::begin_truncation() {
  CHECK(as<Following>() || is_named_leader(leader_epoch()));
  Truncating truncating{.next = role_};
  if (const Leadership* led = leadership()) truncating.next.set = led->set();
  if (const auto* wait = as<AwaitingManifest>()) truncating.interrupted = *wait;
  leave_state();
  state_.emplace<Truncating>(std::move(truncating));
}

ReplicaState::Transition ReplicaState::end_truncation(const TruncationReason& reason,
                                                      std::optional<Truncation> done,
                                                      const LogFacts& log, base::Instant now) {
  if (!is_truncating()) return {};
  high_watermark_ = std::min(done && done->empties ? done->to : high_watermark_, log.end);
  if (auto* closed = as<Closed>()) {
    closed->is_truncating = false;
    return {};
  }
  if (done && role_.leader == self_ && std::holds_alternative<SkipsRemote>(reason)) {
    had_manifest_in_ = skipped_in_ = leader_epoch();
    // The log had lost records, so another replica may have even more than the bucket.
    if (handover_.trust == LogTrust::kUnconfirmed && role_.restored_epoch != leader_epoch())
      handover_.trust = LogTrust::kRecovered;
  }
  // The follower may be elected before it has heard where the leader's local log starts.
  if (done && done->is_remote) standing_ = Standing::kBehind;
  Truncating ended = std::move(*as<Truncating>());
  if (ended.interrupted) state_.emplace<AwaitingManifest>(*ended.interrupted);
  return enter(std::move(ended.next), log, now);
}

void ReplicaState::close(wire::ErrorCode why) {
  if (as<Closed>()) return;
  leave_state();
  copying_.divergence.reset();
  state_.emplace<Closed>(Closed{why, is_truncating()});
}

Leadership* ReplicaState::leadership() {
  if (auto* leading = as<Leading>()) return &leading->leadership;
  auto* mirror = as<LeadingMirror>();
  return mirror ? &mirror->leadership : nullptr;
}

const Leadership* ReplicaState::leadership() const {
  if (const auto* leading = as<Leading>()) return &leading->leadership;
  const auto* mirror = as<LeadingMirror>();
  return mirror ? &mirror->leadership : nullptr;
}

bool ReplicaState::is_truncating() const {
  const auto* closed = as<Closed>();
  return closed ? closed->is_truncating : as<Truncating>() != nullptr;
}

wire::ErrorCode ReplicaState::closed() const {
  const auto* closed = as<Closed>();
  return closed ? closed->why : wire::ErrorCode::kNone;
}

bool ReplicaState::is_named_leader(base::LeaderEpoch leader_epoch) const {
  return leader_epoch == role_.set.leader_epoch && (leadership() || as<AwaitingManifest>());
}

base::Offset ReplicaState::high_watermark() const {
  const Leadership* led = leadership();
  return led ? led->high_watermark() : high_watermark_;
}

std::optional<base::LeaderEpoch> ReplicaState::foreign_before() const {
  if (role_.is_mirror) return std::nullopt;
  return std::max({role_.promoted_epoch, role_.restored_epoch, skipped_in_});
}

}  // namespace broker
