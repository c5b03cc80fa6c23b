// Partition::read(): what a consumer or a follower may have, and what a follower's fetch reports.
#include <algorithm>

#include "broker/partition/locked_partition.h"
#include "common/base/mutant.h"

namespace broker {

using wire::ErrorCode;

namespace {

// A log that was copied after its compaction does not know where in a gap an epoch ended. A
// follower whose log ends in such a gap may have records that a resync has dropped, so it is told
// to copy the log again. This is for earlier releases, whose logs have no generations (recopy.h).
void check_end_of_epoch(Log& log, const ReadRequest& request, ReadAnswer& answer) {
  const auto end = log.end_offset_for_epoch(*request.last_fetched_epoch);
  if (!end || end->start == log.end_offset() || request.from <= answer.local_start) return;
  const auto last = log.read({.from = request.from - 1,
                              .upper_bound = end->start,
                              .bytes_max = 1,
                              .at_least_one_batch = true,
                              .may_block = request.may_block});
  if (!last) {
    answer.error = ErrorCode::kKafkaStorageError;
  } else if (last->cold) {
    answer.cold = last->bytes;
  } else if (last->bytes.length == 0) {
    answer.diverging = EpochStart{end->leader_epoch, answer.log_start};
  }
}

// What stands in the way of any read; without an error, `answer` has the bounds.
ErrorCode check_reader(const LockedPartition& locked, const ReadRequest& request,
                       ReadAnswer& answer) {
  if (locked.state.closed() != ErrorCode::kNone) return locked.state.closed();
  if (request.leader_epoch && *request.leader_epoch != locked.state.leader_epoch() &&
      !(MUTANT("node-serves-stale-epochs") &&
        *request.leader_epoch < locked.state.leader_epoch())) {
    return *request.leader_epoch < locked.state.leader_epoch() ? ErrorCode::kFencedLeaderEpoch
                                                               : ErrorCode::kUnknownLeaderEpoch;
  }
  const bool leads = locked.state.leadership() != nullptr;
  const bool serves_consumers =
      locked.state.as<ReplicaState::Following>() || locked.state.as<ReplicaState::Offline>();
  if (!leads && (request.follower || !request.any_replica || !serves_consumers)) {
    return ErrorCode::kNotLeaderOrFollower;
  }
  // A consumer that was sent here for its rack goes back to the leader, and does not fall behind.
  if (!leads && !request.nearby.empty() &&
      std::ranges::count(locked.state.role().set.isr, locked.services.self) == 0) {
    return ErrorCode::kNotLeaderOrFollower;
  }
  if (!request.follower && (locked.state.role().is_resyncing ||
                            (leads && locked.state.leadership()->awaits_comparison()))) {
    return ErrorCode::kNotLeaderOrFollower;
  }
  answer.log_start = locked.log->start_offset();
  answer.local_start = locked.log->local_start_offset();
  answer.log_end = locked.log->end_offset();
  answer.truncation_count = locked.log->truncations();
  answer.copied = locked.log->copied_offset();
  if (request.last_fetched_epoch && !MUTANT("node-finds-no-divergence")) {
    const auto end = locked.end_of_epoch(*request.last_fetched_epoch);
    if (!end) return leads ? ErrorCode::kOffsetOutOfRange : ErrorCode::kNotLeaderOrFollower;
    if (end->leader_epoch < *request.last_fetched_epoch || end->start < request.from) {
      // A negative epoch in the response would say that nothing diverges.
      answer.diverging = EpochStart{std::max(end->leader_epoch, base::LeaderEpoch(0)), end->start};
      return ErrorCode::kNone;
    }
  }
  // A follower below the log start offset is told this too, so that it empties its log only once.
  if (request.follower && request.from < answer.local_start &&
      answer.log_start < answer.local_start) {
    return ErrorCode::kOffsetMovedToTieredStorage;
  }
  if (request.from < locked.log->start_offset() || request.from > locked.log->end_offset()) {
    // Only the leader knows the range: a client that takes this replica for it would lose its
    // place.
    return leads ? ErrorCode::kOffsetOutOfRange : ErrorCode::kNotLeaderOrFollower;
  }
  const bool is_served = leads || request.from >= answer.local_start;
  return is_served ? ErrorCode::kNone : ErrorCode::kNotLeaderOrFollower;
}

void check_copy(const LockedPartition& locked, const ReadRequest& request, ReadAnswer& answer) {
  const CompactionState& own = locked.log->compaction();
  const FollowerCopy copy{request.follower->id, request.from, request.last_fetched_epoch,
                          *request.follower->terms};
  answer.recopy = demand_recopy(locked.state,
                                {.is_compacted = locked.config->compacts,
                                 .log_start = answer.log_start,
                                 .removed_end = own.marks.removed_end,
                                 .generation = own.marks.generation,
                                 .removal_count = own.removal_count},
                                copy);
  if (answer.recopy || may_be_on_abandoned_branch(locked.state, answer.log_start, copy)) {
    // The follower may have the only copy of what this log has lost.
    if (locked.log->next_gap()) answer.recopy.reset();
    answer.error =
        locked.log->next_gap() ? ErrorCode::kKafkaStorageError : ErrorCode::kOffsetOutOfRange;
  }
}

Leadership::Fetch fetch_of(const ReadRequest& request) {
  return {.id = request.follower->id,
          .epoch = request.follower->epoch,
          .offset = request.from,
          .log_start = request.follower->log_start,
          .has_gap = request.follower->has_gap,
          .awaits_uploads = request.follower->awaits_uploads && request.bytes_max > 1};
}

// The follower may have acknowledged records, or an acknowledged deletion, that we have lost.
void check_excess(LockedPartition& locked, const ReadRequest& request, ReadAnswer& answer) {
  Leadership& led = *locked.state.leadership();
  // Only records with acks=0 are appended during the wait, and they do not count.
  const base::Offset end = led.awaits_comparison() ? led.epoch_start() : locked.log->end_offset();
  const auto protected_from = locked.state.role().protected_from;
  Excess excess = Excess::kNone;
  if (answer.diverging || answer.error == ErrorCode::kOffsetOutOfRange) {
    excess = excess_of({request.last_fetched_epoch, request.from},
                       {locked.log->epochs().epoch_at(end - 1), end}, protected_from);
  }
  const EpochEnd shown = request.follower->epoch_end;
  if (excess == Excess::kNewer && shown.end >= end &&
      shown.leader_epoch == locked.log->epochs().epoch_at(end - 1)) {
    excess = Excess::kContinues;
  }
  const bool has_deleted_more = protected_from && request.follower->log_start > answer.log_start &&
                                request.from >= end && !answer.diverging;
  if (excess == Excess::kNone && has_deleted_more) excess = Excess::kNewer;
  const bool has_waited = led.awaits_comparison();
  const bool refuses = led.on_excess(fetch_of(request), excess, request.follower->now);
  if (has_waited) locked.after_change();  // The time of the fetch may end the wait.
  if (!refuses) return;
  answer.diverging.reset();
  answer.error = ErrorCode::kNotLeaderOrFollower;
  locked.later.isr_change_wanted = true;
}

ErrorCode note_progress(LockedPartition& locked, const ReadRequest& request) {
  const auto taken = locked.state.leadership()->on_fetch(fetch_of(request), request.follower->now);
  switch (taken) {
    case Leadership::Taken::kTaken:
      return ErrorCode::kNone;
    case Leadership::Taken::kNotReplica:
      return ErrorCode::kUnknownLeaderEpoch;  // its metadata is ahead of ours: it asks again
    case Leadership::Taken::kStale:
      return ErrorCode::kNotLeaderOrFollower;
  }
  return ErrorCode::kNone;
}

// Whoever is in sync is waited for by producers: it is never throttled.
bool is_throttled(const LockedPartition& locked, base::BrokerId follower) {
  const ReplicaSet& set = locked.state.leadership()->set();
  const bool is_new =
      locked.config->throttles_new_replicas && std::ranges::count(set.new_replicas, follower) > 0;
  if (!is_new &&
      !locked.config->leader_throttled.holds(locked.partition.index(), locked.services.self))
    return false;
  const auto& isr = set.isr;
  return std::ranges::find(isr, follower) == isr.end() || MUTANT("throttle-holds-those-in-sync");
}

void read_records(LockedPartition& locked, const ReadRequest& request, ReadAnswer& answer) {
  const base::Offset bound = request.follower         ? locked.log->end_offset()
                             : request.read_committed ? answer.last_stable
                                                      : answer.high_watermark;
  if (request.from >= bound && !request.follower && locked.state.leadership())
    locked.sync_for_waiter(/*has_appended=*/false);
  if (request.from >= bound || (request.bytes_max == 0 && !request.at_least_one_batch)) return;
  answer.remote = request.from < answer.local_start;
  if (answer.remote) return;
  std::uint32_t bytes_max = request.bytes_max;
  answer.throttled = request.follower && is_throttled(locked, request.follower->id);
  if (answer.throttled) {
    answer.held_back = request.follower->throttled_bytes_max <= 0;
    if (answer.held_back) return;
    bytes_max = static_cast<std::uint32_t>(
        std::min<std::int64_t>(bytes_max, request.follower->throttled_bytes_max));
  }
  // A batch larger than what is left of the throttle goes all the same, and is made up for.
  auto slice =
      locked.log->read({.from = request.from,
                        .upper_bound = bound,
                        .bytes_max = bytes_max,
                        .at_least_one_batch = request.at_least_one_batch || answer.throttled,
                        .may_block = request.may_block});
  if (!slice) {
    answer.error =
        slice.error().code == ERANGE ? ErrorCode::kOffsetOutOfRange : ErrorCode::kKafkaStorageError;
    return;
  }
  if (slice->cold) {
    answer.cold = slice->bytes;
    return;
  }
  if (slice->bytes.length == 0) return;
  if (request.read_committed && !request.follower) {
    auto aborted = locked.log->aborted_transactions(request.from, slice->end_bound);
    if (!aborted) {
      answer.error = ErrorCode::kKafkaStorageError;
      return;
    }
    answer.aborted = std::move(*aborted);
  }
  answer.slice = std::move(*slice);
}

// A follower on a full disk asks for one byte, and does not mean to advance. One that waits for an
// upload may repeat its offset many times.
bool should_advance(const ReadRequest& request, const Leadership* led) {
  if (!request.follower || !request.follower->is_progress || request.bytes_max <= 1) return false;
  if (!request.follower->awaits_uploads) return true;
  const auto known = led->followers().find(request.follower->id);
  return known == led->followers().end() || !known->second.caught_up_at ||
         request.follower->now - *known->second.caught_up_at > Leadership::kUploadDelayMax;
}

// A follower that compares records acknowledges only those below `from`, but its whole log is
// checked.
const ReadRequest& request_at_end(const ReadRequest& request, std::optional<ReadRequest>& copy) {
  if (!request.follower || request.follower->epoch_end.end <= request.from) return request;
  copy = request;
  copy->from = request.follower->epoch_end.end;
  copy->last_fetched_epoch = request.follower->epoch_end.leader_epoch;
  return *copy;
}

// A follower that only shows where an earlier epoch ends may not have compared its records yet.
bool acknowledges(const ReadRequest& request) {
  if (!request.follower || !request.follower->is_progress) return false;
  const base::Offset shown = request.follower->epoch_end.end;
  return shown < base::Offset(0) || shown >= request.from;
}

}  // namespace

ReadAnswer Partition::read(const ReadRequest& request) {
  ReadAnswer answer;
  LockedPartition locked(*this);
  const Leadership* led = state_.leadership();
  std::optional<ReadRequest> copy;
  const ReadRequest& checked = request_at_end(request, copy);
  answer.error = check_reader(locked, checked, answer);
  if (checked.follower && led && led->trust() != LogTrust::kConfirmed &&
      (answer.error == ErrorCode::kNone || answer.error == ErrorCode::kOffsetOutOfRange)) {
    check_excess(locked, checked, answer);
  }
  const auto goes_on = [&] {
    return answer.error == ErrorCode::kNone && !answer.diverging && !answer.cold;
  };
  if (goes_on() && checked.follower && checked.follower->terms) check_copy(locked, checked, answer);
  if (goes_on() && checked.follower && config_->compacts &&
      checked.last_fetched_epoch > kWithoutEpoch &&
      checked.last_fetched_epoch < state_.role().protected_from &&
      (is_mirror() || checked.from < state_.high_watermark())) {
    check_end_of_epoch(*log_, checked, answer);
    if (answer.error != ErrorCode::kNone &&
        stalled_.note_answer(checked.follower->id, checked.from)) {
      locked.later.stalled_at = checked.from - 1;
    }
  }
  if (goes_on() && copy && request.from < answer.local_start)
    answer.error = ErrorCode::kOffsetOutOfRange;
  if (goes_on() && acknowledges(request)) {
    answer.error = note_progress(locked, request);
    locked.after_change();
    locked.later.isr_change_wanted = led->wants_change();
    const auto& members = led->set().isr;
    answer.is_in_sync = std::ranges::find(members, request.follower->id) != members.end();
  }
  if (led || answer.error == ErrorCode::kNone) {
    answer.high_watermark = state_.high_watermark();
    answer.last_stable = locked.last_stable();
  }
  if (goes_on()) {
    // A follower may have freed any copied segment, and would send the consumer back.
    const bool is_on_followers =
        !config_->remote_storage_enable || (answer.copied && request.from >= *answer.copied);
    if (led && is_on_followers) {
      answer.read_there = led->reader_among(request.nearby, request.from);
    }
    if (!answer.read_there) read_records(locked, request, answer);
    if (should_advance(request, led) &&
        (answer.slice || answer.error == ErrorCode::kKafkaStorageError)) {
      if (stalled_.note_answer(request.follower->id, request.from))
        locked.later.stalled_at = request.from;
    } else if (answer.error == ErrorCode::kKafkaStorageError && stalled_.note_failure()) {
      locked.later.stalled_at = request.from;
    }
  }
  if (!request.follower) PartitionTiers::want_manifest(locked);
  return answer;
}

}  // namespace broker
