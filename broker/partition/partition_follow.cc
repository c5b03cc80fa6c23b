#include "broker/partition/partition_follow.h"

#include <algorithm>
#include <utility>

#include "broker/log/directories/log_directory.h"
#include "broker/partition/locked_partition.h"
#include "common/base/mutant.h"

namespace broker {

namespace {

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

Followed ask_for_truncation(LockedPartition& locked, const LeaderAnswer& answer,
                            TruncationReason reason) {
  const auto lost = first_lost_by_leader(reason, locked.state, locked.facts());
  if (!lost) {
    return {.kind = Followed::Kind::kNeedsTruncation,
            .truncation = {answer.leader_epoch, locked.log->end_offset(), std::move(reason)}};
  }
  locked.state.copying().divergence = {.leader_epoch = answer.leader_epoch,
                                       .leader_is_behind = answer.diverging &&
                                                           answer.high_watermark.value() >= 0 &&
                                                           answer.high_watermark <= *lost};
  return failure("the leader lacks the committed records from offset " +
                 std::to_string(lost->value()) + " to " +
                 std::to_string(locked.state.high_watermark().value() - 1) +
                 ", and no unclean election is on record; this replica keeps them and does not "
                 "truncate its log");
}

void follow_start(LockedPartition& locked, base::Offset start) {
  if (start <= locked.log->start_offset()) return;
  (void)locked.log->advance_start(std::min(start, locked.log->end_offset()));
  locked.state.on_committed(locked.log->start_offset());
}

Followed take_answer(LockedPartition& locked, const LeaderAnswer& answer) {
  Log& log = *locked.log;
  if (answer.recopy) {
    return ask_for_truncation(locked, answer, CopiesAgain{answer.log_start, *answer.recopy});
  }
  // A full disk still truncates: a former leader's uncommitted records may be what fills it.
  if (is_full(locked.partition.directory()) && !answer.diverging) {
    follow_start(locked, answer.log_start);
    if (answer.copied && !answer.out_of_range) {
      log.set_copied(std::min(*answer.copied, answer.fetch_offset));
    }
    return failure("");  // it backs off without a warning: the full disk was reported
  }
  // The leader has found no divergence, so each record here is in the bucket or is deleted. The
  // caller asks the leader for the details.
  if (answer.moved_to_tier) return ask_for_truncation(locked, answer, SkipsRemote{});
  if (answer.out_of_range) return ask_for_truncation(locked, answer, StartsOver{answer.log_start});
  if (answer.diverging) {
    return ask_for_truncation(locked, answer,
                              EpochDiverges{*answer.diverging, answer.high_watermark});
  }
  const auto accepted = locked.accept(answer, answer.leader_epoch);
  if (!accepted) return failure(locked.partition.name().to_string() + ": " + accepted.error());
  if (accepted->parted_at)
    return ask_for_truncation(locked, answer, BatchDiffers{*accepted->parted_at});
  Followed followed = locked.append_copied(*accepted);
  if (followed.kind == Followed::Kind::kFailed) return followed;
  // No further than the logs are known to agree.
  const base::Offset agreed = std::max(answer.fetch_offset, accepted->agreed);
  locked.state.on_committed(MUTANT("replica-trusts-watermark")
                                ? log.end_offset()
                                : std::min({answer.high_watermark, agreed, log.end_offset()}));
  locked.state.copying().leader_watermark = answer.high_watermark;
  if (answer.copied) log.set_copied(std::min(*answer.copied, agreed));
  follow_start(locked, answer.log_start);
  return followed;
}

}  // namespace

FollowState PartitionFollower::follow_state() {
  LockedPartition locked(partition_);
  const PartitionRole& role = locked.state.role();
  FollowState state{.leader = role.leader, .leader_epoch = role.set.leader_epoch};
  LogDirectory* directory = partition_.directory();
  if (!locked.state.as<ReplicaState::Following>() || !can_follow(*locked.log, directory))
    return state;
  const bool is_in_sync =
      std::ranges::find(role.set.isr, locked.services.self) != role.set.isr.end();
  state.following = true;
  state.full = is_full(directory);
  state.has_gap = locked.log->next_gap().has_value();
  state.throttled =
      (!is_in_sync || MUTANT("throttle-holds-those-in-sync")) &&
      locked.config->follower_throttled.holds(partition_.index(), locked.services.self);
  state.end = locked.log->end_offset();
  const base::Offset start = locked.log->start_offset();
  const bool waits = locked.services.start_moved && !MUTANT("follower-reports-a-start-in-memory");
  state.log_start = waits ? locked.log->durable_start() : start;
  state.start_is_pending = state.log_start < start;
  state.high_watermark = locked.state.high_watermark();
  const CompactionMarks& marks = locked.log->compaction().marks;
  state.terms = {marks.removed_end, marks.generation, marks.stamp};
  // What was cut off below the start is held as well as anything.
  state.fetch_offset = std::max(locked.own_end(), start);
  if (state.fetch_offset > start) {
    state.last_fetched_epoch =
        locked.log->epochs().epoch_at(state.fetch_offset - 1).value_or(kBeforeAllEpochs);
  }
  const auto other_start = locked.state.copying().other_start;
  if (other_start > state.end) state.fetch_offset = state.end = *other_start;
  return state;
}

Followed PartitionFollower::take_from_leader(const LeaderAnswer& answer) {
  LockedPartition locked(partition_);
  if (!locked.state.as<ReplicaState::Following>() ||
      answer.leader_epoch != locked.state.leader_epoch()) {
    return {.kind = Followed::Kind::kStale};
  }
  if (locked.log->failed()) return failure(locked.log->failed()->what);
  auto& divergence = locked.state.copying().divergence;
  const auto before = std::exchange(divergence, std::nullopt);
  Followed followed = take_answer(locked, answer);
  locked.later.diverged = divergence && divergence != before;
  if (divergence && divergence == before) followed.why.clear();  // it was logged
  locked.later.start_moved = locked.log->durable_start() < locked.log->start_offset();
  locked.after_change();
  return followed;
}

std::optional<Divergence> PartitionFollower::divergence() {
  return LockedPartition(partition_).state.copying().divergence;
}

std::string PartitionFollower::name() const { return partition_.name().to_string(); }

bool PartitionFollower::await_flushed(base::Offset end, io::Executor& home,
                                      std::shared_ptr<PartitionListener> listener,
                                      std::uint64_t tag) {
  return partition_.await_flushed(end, home, std::move(listener), tag);
}

void PartitionFollower::stop_waiting(const PartitionListener* listener) {
  partition_.stop_waiting(listener);
}

void PartitionFollower::truncate(TruncationRequest request, io::Executor& home,
                                 std::move_only_function<void(Followed)> done) {
  partition_.truncate(std::move(request), home, std::move(done));
}

}  // namespace broker
