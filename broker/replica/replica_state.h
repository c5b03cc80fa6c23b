// The state of one replica, and every transition between its states. This is a core: the partition
// owns it, uses it under its lock, and carries out the Transition that each event returns.
//
//   Event               In these states                 Leads to
//   on_role()           all but Truncating and Closed   the state for the role
//                       Truncating                      no change; the role waits there
//   on_manifest()       AwaitingManifest                Leading or LeadingMirror
//   hold_for_manifest() those of a leader               AwaitingManifest, without a limit
//   begin_truncation()  those that may_truncate()       Truncating
//   end_truncation()    Truncating                      the state for the newest role
//   close()             all                             Closed, which is final
//
// The state for a role is Offline if the role names no leader, and Following if it names another
// broker. A leader is AwaitingManifest while it may lack records of the bucket, and otherwise
// Leading or LeadingMirror. In states that the table does not list, an event changes nothing.
//
// The leader epoch never falls, and the high watermark falls only in a truncation.
#pragma once

#include <memory>
#include <optional>
#include <variant>

#include "broker/replica/leadership.h"
#include "broker/replica/role.h"
#include "broker/replica/truncation.h"
#include "common/wire/error_code.h"

namespace broker {

class ReplicaState {
 public:
  struct Offline {};
  struct Following {};
  // The replica serves nothing, because its first append would discard records of the bucket.
  struct AwaitingManifest {
    std::optional<base::Instant> until;  // From then on, it may lead without a manifest.
    bool is_wanted = false;              // A client was refused.
  };
  struct Leading {
    Leadership leadership;
    bool has_aborted_foreign = false;  // It has ended the transactions from foreign_before().
  };
  // The replica stores the batches of a cluster link's source, and takes no others.
  struct LeadingMirror {
    Leadership leadership;
    std::optional<base::Offset> rewind_to{};     // A truncation to this offset needs the bucket.
    std::optional<base::Offset> discard_from{};  // See TierState.
  };
  // A worker thread uses the log without the lock, so nobody else may touch it.
  struct Truncating {
    PartitionRole next;
    std::optional<AwaitingManifest> interrupted;  // This wait goes on if the truncation fails.
  };
  struct Closed {
    wire::ErrorCode why;
    bool is_truncating = false;  // The worker thread has not given the log back yet.
  };
  using Variant = std::variant<Offline, Following, AwaitingManifest, Leading, LeadingMirror,
                               Truncating, Closed>;

  struct Transition {
    // There is a new leader epoch, or the replica has begun or ceased to lead.
    bool changes_leadership = false;
    bool changes_mirroring = false;  // The topic has begun or ceased to be a mirror.
    bool changes_isr = false;        // The leadership goes on with another ISR.
    bool follows_unclean_election = false;
  };

  // A replica learns these while it copies another log.
  struct Copying {
    base::Offset leader_watermark{0};  // This is not limited to what the replica has.
    // The other log starts here, inside a batch. This log was emptied to start at that batch.
    std::optional<base::Offset> other_start;
    std::optional<EpochEnd> shown_epoch;  // The leader is told of it before a truncation.
    base::Offset compared_until{0};       // Below it, the log has the same copies as this leader's.
    std::optional<Divergence> divergence;  // The follower refuses to truncate committed records.
  };

  ReplicaState(base::BrokerId self, base::Duration lag_max, base::Offset high_watermark,
               HandoverTerms handover = {})
      : self_(self),
        lag_max_(lag_max),
        high_watermark_(high_watermark),
        handover_(handover),
        standing_(handover.trust == LogTrust::kConfirmed ? Standing::kCurrent
                                                         : Standing::kUnknown) {}

  // A role with an older leader epoch changes nothing. `log` is not used while the log is
  // truncated.
  Transition on_role(PartitionRole role, const LogFacts& log, base::Instant now);
  void on_live(std::shared_ptr<const LiveBrokers> live);
  bool is_live(base::BrokerId id) const { return live_ != nullptr && live_->contains(id); }
  // The manifest has nothing that the log lacks, or the replica waits for it no longer.
  Transition on_manifest(const LogFacts& log, base::Instant now);
  // The bucket has, or may have, records that the log lacks. The wait goes on in later epochs.
  Transition hold_for_manifest();
  // A follower and the leader of a mirror may truncate for any reason, and other leaders only to
  // skip remote records. No leader may while its ISR is changing.
  bool may_truncate(const TruncationRequest& request) const;
  void begin_truncation();
  // `done` is unset if the truncation has failed.
  Transition end_truncation(const TruncationReason& reason, std::optional<Truncation> done,
                            const LogFacts& log, base::Instant now);
  void close(wire::ErrorCode why);
  // The follower has appended records of its leader.
  void on_copied();
  // A serving leader has found that its local log continues this one.
  void on_agreed() { standing_ = Standing::kCurrent; }
  // A follower has learned that these records are committed.
  void on_committed(base::Offset end) { high_watermark_ = std::max(high_watermark_, end); }

  const Variant& variant() const { return state_; }
  // These return null in any other state.
  template <class State>
  State* as() {
    return std::get_if<State>(&state_);
  }
  template <class State>
  const State* as() const {
    return std::get_if<State>(&state_);
  }
  Leadership* leadership();
  const Leadership* leadership() const;

  bool is_truncating() const;
  // Returns why the replica is closed, or kNone.
  wire::ErrorCode closed() const;
  // Returns whether the replica leads in this epoch, or only awaits its manifest before it does.
  bool is_named_leader(base::LeaderEpoch leader_epoch) const;
  const PartitionRole& role() const { return role_; }
  base::LeaderEpoch leader_epoch() const { return role_.set.leader_epoch; }
  base::Offset high_watermark() const;
  // Records of earlier epochs come from a link's source or from the bucket, so their transactions
  // have no coordinator here.
  std::optional<base::LeaderEpoch> foreign_before() const;
  Copying& copying() { return copying_; }

 private:
  // This says how the log compares with the bucket. Any start may be one from a volume snapshot.
  enum class Standing : std::uint8_t { kUnknown, kBehind, kCurrent };

  bool is_isr_settled() const;
  Transition enter(PartitionRole role, const LogFacts& log, base::Instant now);
  bool may_lack_remote_records(const LogFacts& log) const;
  void lead(const LogFacts& log, base::Instant now);
  // This takes over what a Leadership has learned, before the state changes.
  void leave_state();

  const base::BrokerId self_;
  const base::Duration lag_max_;
  Variant state_;
  PartitionRole role_{.set = {.leader_epoch = base::LeaderEpoch(-1)}};  // Its `live` is null.
  std::shared_ptr<const LiveBrokers> live_;
  // A Leadership has its own copies of these two.
  base::Offset high_watermark_;
  HandoverTerms handover_;
  Standing standing_;
  // In these epochs the replica last ended a wait for a manifest, and last skipped remote records
  // as the leader.
  std::optional<base::LeaderEpoch> had_manifest_in_;
  std::optional<base::LeaderEpoch> skipped_in_;
  Copying copying_;
};

}  // namespace broker
