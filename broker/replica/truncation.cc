#include "broker/replica/truncation.h"

#include <algorithm>

#include "broker/replica/replica_state.h"
#include "common/base/mutant.h"

namespace broker {
namespace {

using Planned = std::expected<Truncation, std::string>;

struct TruncationPlanner {
  Planned operator()(const StartsOver& reason) const {
    if (reason.start.value() < 0) return std::unexpected("the leader sent no log start offset");
    return Truncation{reason.start, true};
  }

  Planned operator()(const CopiesAgain& reason) const { return (*this)(StartsOver{reason.start}); }

  Planned operator()(const BatchDiffers& reason) const {
    return Truncation{reason.at, reason.at < log.start};
  }

  Planned operator()(const EpochDiverges& reason) const {
    const base::Offset to = cut_of(reason.other, log.end_of_epoch(reason.other.leader_epoch),
                                   log.end, state.high_watermark());
    if (to >= log.end) return std::unexpected("there is nothing to truncate");
    if (to.value() < 0) return std::unexpected("the leader sent a negative end offset");
    // Committed records behind the cut may have made the cleaner remove earlier ones with their
    // keys. And if the leader's log was compacted before it was copied, the logs may part before
    // the cut. A follower may learn of that only after the promotion, or after a crash that has
    // left it with an old high watermark.
    const bool drops_mirrored = state.role().is_mirror || log.epoch_at(to) < state.foreign_before();
    if (drops_mirrored && log.is_compacted &&
        to < std::max(state.high_watermark(), reason.other_high_watermark)) {
      return Truncation{std::min(to, log.start), true};
    }
    return Truncation{to, to < log.start};
  }

  Planned operator()(const SkipsRemote& reason) const {
    const auto* mirror = state.as<ReplicaState::LeadingMirror>();
    const bool rewinds = mirror != nullptr && mirror->rewind_to >= reason.local_start;
    if (reason.start.value() < 0 || reason.local_start < reason.start ||
        (reason.local_start <= log.end && !rewinds)) {
      return std::unexpected("the log ends at offset " + std::to_string(log.end.value()) +
                             " and cannot continue at offset " +
                             std::to_string(reason.local_start.value()));
    }
    const base::LeaderEpoch epoch = state.leader_epoch();
    if (reason.last_epoch > epoch || (state.is_named_leader(epoch) && reason.last_epoch == epoch)) {
      return std::unexpected("the remote records have leader epoch " +
                             std::to_string(reason.last_epoch->value()) +
                             ", and the partition's is only " + std::to_string(epoch.value()));
    }
    return Truncation{reason.local_start, true};
  }

  const ReplicaState& state;
  const LogFacts& log;
};

// Returns the offset from which the leader has none of this log's records, or else -1.
base::Offset end_at_leader(const TruncationReason& reason, const TruncationPlanner& planner) {
  if (const auto* range = std::get_if<StartsOver>(&reason)) return range->start;
  if (const auto* batch = std::get_if<BatchDiffers>(&reason)) return batch->at;
  const auto* epoch = std::get_if<EpochDiverges>(&reason);
  if (epoch == nullptr) return base::Offset(-1);
  // Compaction may have removed a whole epoch from the leader's log. This log is then truncated
  // further than the leader's ends, and nothing is lost.
  const Planned planned = planner(*epoch);
  return planned && !planner.log.is_compacted ? planned->to : epoch->other.end;
}

}  // namespace

std::expected<Truncation, std::string> plan_truncation(const TruncationReason& reason,
                                                       const ReplicaState& state,
                                                       const LogFacts& log) {
  Planned planned = std::visit(TruncationPlanner{state, log}, reason);
  if (!planned || planned->empties) return planned;
  // Lost records at the end of a log would never be copied again.
  const base::Offset to = log.end_of_records ? log.end_of_records(planned->to) : planned->to;
  if (to > log.local_start || (to == log.local_start && to == planned->to)) return Truncation{to};
  const bool is_remote = log.is_tiered && to > log.start && !MUTANT("tier-failback-starts-over");
  if (is_remote && state.leadership()) return Truncation{.to = to, .is_remote = true};
  return Truncation{.to = log.start, .empties = true, .is_remote = is_remote};
}

std::optional<base::Offset> first_lost_by_leader(const TruncationReason& reason,
                                                 const ReplicaState& state, const LogFacts& log) {
  const auto protected_from = state.role().protected_from;
  if (!protected_from || MUTANT("follower-truncates-committed-records")) return std::nullopt;
  const base::Offset end = end_at_leader(reason, {state, log});
  const base::Offset committed = state.high_watermark();
  if (end.value() < 0 || committed <= std::max(end, log.start)) return std::nullopt;
  if (log.epoch_at(committed - 1).value_or(base::LeaderEpoch(0)) < protected_from)
    return std::nullopt;
  return end;
}

}  // namespace broker
