#include "broker/replica/recopy.h"

#include <algorithm>

#include "broker/replica/replica_state.h"
#include "common/base/mutant.h"

namespace broker {
namespace {

// An unclean election begins this generation without a write to the leader's disk.
std::int64_t generation_of(base::LeaderEpoch leader_epoch) {
  return std::int64_t{leader_epoch.value()} << 20;
}

bool has_other_generation(const ReplicaState& state, std::int64_t generation,
                          const FollowerCopy& follower) {
  if (follower.terms.generation == generation || MUTANT("recopy-ignores-generations")) return false;
  const base::LeaderEpoch unclean = state.role().protected_from.value_or(base::LeaderEpoch(0));
  const bool may_lead = state.leadership()->may_lead(follower.id);
  // Such a follower has been in step with a leader since that election.
  const bool is_current = may_lead || follower.last_epoch >= unclean;
  if (is_current && std::max(follower.terms.generation, generation_of(unclean)) == generation)
    return false;
  // A replica that may be elected gives up only records of a link's source.
  return !may_lead || state.role().is_mirror || follower.last_epoch < state.role().promoted_epoch;
}

// A log that was elected uncleanly while it was being copied has a `removed_end` beyond its end, so
// the records must also have been committed. Then no replica that may be elected is emptied.
bool has_missed_removal(const Leadership& led, const CopyTerms& terms,
                        const FollowerCopy& follower) {
  if (follower.end >= terms.removed_end || MUTANT("recopy-ignores-removals")) return false;
  if (follower.terms.stamp == terms.stamp) return false;
  if (follower.terms.stamp != 0 && MUTANT("recopy-takes-any-stamp")) return false;
  return follower.end < led.high_watermark() ||
         (follower.end < led.epoch_start() && !led.may_lead(follower.id));
}

// A follower from before a mirror's leader has started over may have other records in the same
// epochs. If it ends at the log's start, it may still have the producers of another branch.
bool needs_generation(const ReplicaState& state, const LeaderCompaction& log,
                      const FollowerCopy& follower) {
  if (log.is_compacted) return true;
  if (follower.terms.generation >= log.generation) return false;
  const PartitionRole& role = state.role();
  return role.is_mirror || (role.promoted_epoch && (follower.end == log.log_start ||
                                                    (follower.last_epoch < role.promoted_epoch &&
                                                     !state.leadership()->may_lead(follower.id))));
}

}  // namespace

std::optional<CopyTerms> demand_recopy(const ReplicaState& state, const LeaderCompaction& log,
                                       const FollowerCopy& follower) {
  const base::LeaderEpoch unclean = state.role().protected_from.value_or(base::LeaderEpoch(0));
  const CopyTerms terms{
      .removed_end = log.removed_end,
      .generation = std::max(log.generation, generation_of(unclean)),
      .stamp = (std::int64_t{state.leader_epoch().value()} << 32) | (log.removal_count + 1)};
  if (has_missed_removal(*state.leadership(), terms, follower) ||
      (needs_generation(state, log, follower) &&
       has_other_generation(state, terms.generation, follower))) {
    return terms;
  }
  return std::nullopt;
}

bool may_be_on_abandoned_branch(const ReplicaState& state, base::Offset log_start,
                                const FollowerCopy& follower) {
  const PartitionRole& role = state.role();
  // Any election may leave uncommitted records behind. Those who may lead have dropped them, or the
  // log start offset could not have passed them.
  if (follower.last_epoch && follower.last_epoch < state.leader_epoch() &&
      follower.end == log_start && !state.leadership()->may_lead(follower.id)) {
    return true;
  }
  // A former leader of a mirror may have skipped to an offset that its successor never heard of.
  const bool may_have_skipped = role.is_mirror || role.promoted_epoch;
  if (role.protected_from <= base::LeaderEpoch(0) && !may_have_skipped) return false;
  const bool shares_nothing =
      follower.last_epoch ? follower.end == log_start && follower.last_epoch < role.protected_from
                          : follower.end > log_start;
  if (!shares_nothing) return false;
  // In a resync, the followers stay in the ISR while their leader goes back.
  return !state.leadership()->may_lead(follower.id) ||
         ((role.is_mirror || role.promoted_epoch) && follower.end > state.high_watermark());
}

bool keeps_tombstones(const ReplicaState& state, bool waits_for_offline) {
  if (MUTANT("cleaner-waits-for-no-follower")) return false;
  const ReplicaSet& set = state.role().set;
  const auto is_awaited = [&](base::BrokerId id) {
    return std::ranges::count(set.isr, id) == 0 && (waits_for_offline || state.is_live(id));
  };
  return set.replicas.empty() || std::ranges::any_of(set.replicas, is_awaited);
}

std::int64_t next_generation(std::int64_t generation, base::LeaderEpoch leader_epoch) {
  return std::max(generation, generation_of(leader_epoch)) + 1;
}

}  // namespace broker
