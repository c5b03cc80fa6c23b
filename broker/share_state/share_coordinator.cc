#include "broker/share_state/share_coordinator.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "broker/coordination/core/coordinator_error.h"
#include "broker/share_state/state_batches.h"
#include "common/base/check.h"

namespace broker::share_state {
namespace {

using wire::ErrorCode;

// This is an upper bound for a record batch with one empty snapshot, without the group's ID.
constexpr std::size_t kSnapshotFixedBytes = 200;

Result invalid_request(std::string why) {
  return {.error = {.code = ErrorCode::kInvalidRequest, .message = std::move(why)}};
}

State without_batches(const State& state) {
  return {.state_epoch = state.state_epoch,
          .leader_epoch = state.leader_epoch,
          .start = state.start,
          .complete_count = state.complete_count,
          .last_record_epoch = state.last_record_epoch,
          .removed_count = state.removed_count};
}

// Returns the last offset that the state describes, or -1.
base::Offset last_offset_of(const State& state) {
  base::Offset last = state.start.value_or(base::Offset(0)) - 1;
  for (const StateBatch& batch : state.batches) last = std::max(last, batch.last);
  return last;
}

State summary_of(const Snapshot& current) {
  State summary = without_batches(current.state);
  summary.is_followed = current.state.is_followed;
  if (current.is_unread) summary.leader_epoch = base::LeaderEpoch(kAnyEpoch);
  return summary;
}

bool is_deposed(const State& asked, const State& stored) {
  return asked.leader_epoch.value() != kAnyEpoch && asked.leader_epoch < stored.leader_epoch;
}

wire::Error not_committed_in_time() {
  return {.code = ErrorCode::kCoordinatorNotAvailable,
          .message = "a write to __share_group_state was not committed in time"};
}

bool is_used_from(const State& state, std::optional<base::Offset> start) {
  return !state.is_followed &&
         (state.start > start || (!state.batches.empty() && state.batches.back().last >= start));
}

// The new state epoch makes the leader load the state again.
void advance_start(State& state, const State& asked) {
  state.state_epoch = asked.state_epoch;
  state.start = asked.start;
  state.batches = merge(state.batches, {}, asked.start);
  std::int64_t finished = 0;
  for (const StateBatch& batch : state.batches) {
    if (batch.state == DeliveryState::kAcknowledged || batch.state == DeliveryState::kArchived)
      finished += batch.last - batch.first + 1;
  }
  state.complete_count = static_cast<std::int32_t>(std::min<std::int64_t>(finished, INT32_MAX));
}

}  // namespace

void ShareCoordinator::replay(base::BytesView key, std::optional<base::BytesView> value) {
  LogRecord record = decode_record(key, value);
  State& logged = record.value.state;
  const auto found = states_.find(record.key);
  // A log that has only one snapshot of each state needs no sweep.
  if (record.kind != LogRecord::Kind::kSnapshot || found != states_.end()) ++records_since_sweep_;
  switch (record.kind) {
    case LogRecord::Kind::kSnapshot:
      logged.batches = merge({}, logged.batches, logged.start);
      states_.insert_or_assign(std::move(record.key), Stored{.current = std::move(record.value)});
      return;
    case LogRecord::Kind::kUpdate: {
      // If its snapshot was pruned, a later one or a tombstone follows.
      if (found == states_.end()) return;
      State& state = found->second.current.state;
      state.leader_epoch = std::max(state.leader_epoch, logged.leader_epoch);
      if (logged.start) state.start = logged.start;
      state.complete_count = logged.complete_count;
      state.last_record_epoch = logged.last_record_epoch;
      state.removed_count = std::max(state.removed_count, logged.removed_count);
      state.batches = merge(state.batches, logged.batches, state.start);
      found->second.current.is_unread = false;
      ++found->second.update_count;
      return;
    }
    case LogRecord::Kind::kTombstone:
      states_.erase(record.key);
      return;
    case LogRecord::Kind::kMalformed:
      ++malformed_records_;
      return;
    case LogRecord::Kind::kOfLaterRelease:
      ++later_records_;
      return;
  }
}

// ---- requests

void ShareCoordinator::handle(const Call& call, Request request, Output& out) {
  Reply reply{.token = call.token, .response = decide(call, request, out)};
  // Without a state, any of the appends may have been its tombstone.
  const auto found = states_.find(request.key);
  const AppendNumber after = found == states_.end() ? last_append_ : found->second.last_append;
  if (after > std::max(committed_, given_up_)) {
    waiting_.emplace(after, std::move(reply));
    return;
  }
  if (after > committed_) reply.response = {.error = not_committed_in_time()};
  out.reply.push_back(std::move(reply));
}

Result ShareCoordinator::decide(const Call& call, Request& request, Output& out) {
  if (request.key.partition < 0) return invalid_request("the partition is negative");
  if (request.key.group.size() > INT16_MAX) return invalid_request("the group ID is too long");
  const bool is_of_leader =
      request.operation == Operation::kRead || request.operation == Operation::kWrite;
  const auto found = states_.find(request.key);
  Stored* stored = found == states_.end() || !call.partition_exists ? nullptr : &found->second;
  if (is_of_leader && stored == nullptr) {
    return invalid_request("the share partition is not initialized");
  }
  if (!call.partition_exists) return {.error = {.code = ErrorCode::kUnknownTopicOrPartition}};
  switch (request.operation) {
    case Operation::kInitialize:
      return initialize(call, request, out);
    case Operation::kRead:
      return read(call, request, *stored, out);
    case Operation::kWrite:
      return write(call, request, *stored, out);
    case Operation::kDelete:
      if (stored == nullptr) return {};
      states_.erase(found);
      append(encode_tombstone(request.key), call.wall_ms, out);
      return {};
    case Operation::kSummarize:
      if (stored != nullptr) return {.state = summary_of(stored->current)};
      return {.state = {.state_epoch = 0, .leader_epoch = base::LeaderEpoch(0)}};
  }
  return invalid_request("the operation is unknown");
}

Result ShareCoordinator::initialize(const Call& call, const Request& request, Output& out) {
  const State& asked = request.state;
  if (!fits(request.key, {})) return invalid_request("the group ID is too long");
  const auto [at, is_new] = states_.try_emplace(request.key);
  Snapshot& current = at->second.current;
  if (is_new) {
    current.epoch = -1;
  } else if (const State epoch{.state_epoch = current.state.state_epoch};
             request.keeps_existing && !asked.is_followed) {
    return {.state = epoch};
  } else if (asked.state_epoch != kAnyEpoch && asked.state_epoch < epoch.state_epoch) {
    return fenced(ErrorCode::kFencedStateEpoch, epoch);
  } else if (request.keeps_existing && is_used_from(current.state, asked.start)) {
    if (current.state.start >= asked.start) return {.state = epoch};
    advance_start(current.state, asked);
    save_snapshot(request.key, at->second, call.wall_ms, out);
    return {.state = {.state_epoch = asked.state_epoch}};
  }
  current.state = {.state_epoch = asked.state_epoch,
                   .leader_epoch = base::LeaderEpoch(0),
                   .start = asked.start,
                   .complete_count = asked.start ? 0 : -1};
  if (asked.start == kEarliestStart) {
    current.state.start = base::Offset(0);
    current.state.last_record_epoch = kAtLogStart;
  }
  current.state.is_followed = asked.is_followed;
  current.created_ms = call.wall_ms;
  current.is_unread = true;
  save_snapshot(request.key, at->second, call.wall_ms, out);
  return {.state = {.state_epoch = asked.state_epoch}};
}

Result ShareCoordinator::read(const Call& call, const Request& request, Stored& stored,
                              Output& out) {
  State& state = stored.current.state;
  if (is_deposed(request.state, state)) {
    return fenced(ErrorCode::kFencedLeaderEpoch, {.leader_epoch = state.leader_epoch});
  }
  // The record is written even if the epoch is the same, so that a coordinator which has been
  // replaced without knowing it cannot hand out an old state.
  state.leader_epoch = std::max(state.leader_epoch, request.state.leader_epoch);
  save(request.key, stored, without_batches(state), call.wall_ms, out);
  return {.state = state};
}

Result ShareCoordinator::write(const Call& call, Request& request, Stored& stored, Output& out) {
  State& state = stored.current.state;
  State& change = request.state;
  if (is_deposed(change, state)) return fenced(ErrorCode::kFencedLeaderEpoch, {});
  // A group that was deleted and created again may have the same or a lower epoch than the one that
  // the leader remembers.
  if (change.state_epoch != kAnyEpoch &&
      (change.state_epoch != state.state_epoch || stored.current.is_unread)) {
    return fenced(ErrorCode::kFencedStateEpoch, {});
  }
  if (!std::ranges::all_of(change.batches, is_valid)) {
    return invalid_request("a state batch has impossible offsets, or an impossible state or count");
  }
  if (!request.replaces && last_offset_of(change) < last_offset_of(state)) {
    change.last_record_epoch = state.last_record_epoch;
  }
  if (!request.replaces && change.start && change.start < state.start) {
    // The write is late, and the records below the stored start are finished.
    change.start = state.start;
    change.complete_count = state.complete_count;
  }
  const auto start = change.start || request.replaces ? change.start : state.start;
  const auto too_many = [] { return invalid_request("the state has too many batches to store"); };
  if (change.batches.size() > limits::kBatchesMax) return too_many();
  change.batches = merge({}, change.batches, start);
  auto batches = request.replaces ? change.batches : merge(state.batches, change.batches, start);
  if (!fits(request.key, batches) || !fits(request.key, change.batches)) return too_many();
  const bool is_first_use =
      (start > state.start || !batches.empty()) && std::exchange(state.is_followed, false);
  state.start = start;
  state.complete_count = change.complete_count;
  state.last_record_epoch = change.last_record_epoch;
  state.removed_count = std::max(state.removed_count, change.removed_count);
  state.batches = std::move(batches);
  change.leader_epoch = state.leader_epoch;
  ++stats_.writes;
  if (request.replaces || is_first_use) {
    save_snapshot(request.key, stored, call.wall_ms, out);
  } else {
    save(request.key, stored, change, call.wall_ms, out);
  }
  return {};
}

Result ShareCoordinator::fenced(ErrorCode code, State stored_epochs) {
  ++stats_.fenced;
  return {.error = {.code = code}, .state = std::move(stored_epochs)};
}

// ---- appending

void ShareCoordinator::save(const Key& key, Stored& stored, const State& change,
                            base::WallMs wall_ms, Output& out) {
  stored.current.is_unread = false;
  if (stored.update_count >= config_.updates_per_snapshot &&
      fits(key, stored.current.state.batches)) {
    stored.current.created_ms = wall_ms;
    return save_snapshot(key, stored, wall_ms, out);
  }
  append(encode_update(key, stored.current.epoch, change), wall_ms, out);
  ++stored.update_count;
  stored.last_append = last_append_;
}

void ShareCoordinator::save_snapshot(const Key& key, Stored& stored, base::WallMs wall_ms,
                                     Output& out) {
  stored.current.epoch = stored.current.epoch == INT32_MAX ? 0 : stored.current.epoch + 1;
  append(encode_snapshot(key, stored.current, wall_ms), wall_ms, out);
  stored.update_count = 0;
  stored.last_append = last_append_;
  ++stats_.snapshots;
}

void ShareCoordinator::append(Record record, base::WallMs wall_ms, Output& out) {
  last_append_ = last_append_ + 1;
  ++records_since_sweep_;
  out.append.push_back(
      {.number = last_append_, .timestamp_ms = wall_ms, .record = std::move(record)});
}

bool ShareCoordinator::fits(const Key& key, const std::vector<StateBatch>& batches) const {
  return batches.size() <= limits::kBatchesMax &&
         kSnapshotFixedBytes + key.group.size() + encoded_size(batches) <= config_.batch_bytes_max;
}

// ---- commits

void ShareCoordinator::on_committed(AppendNumber number, Output& out) {
  CHECK(number <= last_append_);
  committed_ = std::max(committed_, number);
  release(committed_, {}, out);
  if (!sweep_end_ || *sweep_end_ > committed_) return;
  sweep_end_.reset();
  out.sweep_committed = true;
  ++stats_.prunes;
}

void ShareCoordinator::give_up_waiting(AppendNumber number, Output& out) {
  given_up_ = std::max(given_up_, number);
  release(number, not_committed_in_time(), out);
}

void ShareCoordinator::fail(ErrorCode append_error, Output& out) {
  release(last_append_,
          {.code = coordinator_error(append_error, OtherErrors::kUnknownServerError),
           .message = "a write to __share_group_state failed with " +
                      std::string(wire::name(append_error))},
          out);
}

void ShareCoordinator::release(AppendNumber through, const wire::Error& error, Output& out) {
  while (!waiting_.empty() && waiting_.begin()->first <= through) {
    Reply& reply = out.reply.emplace_back(std::move(waiting_.begin()->second));
    if (error.code != ErrorCode::kNone) reply.response = {.error = error};
    waiting_.erase(waiting_.begin());
  }
}

// ---- sweeps

bool ShareCoordinator::is_sweep_urgent() const {
  return !is_postponed_ &&
         records_since_sweep_ >=
             limits::kRecordsBetweenSweeps + limits::kRecordsBetweenSweepsPerState * states_.size();
}

std::optional<base::Instant> ShareCoordinator::wake_at() const {
  if (sweep_end_ || (states_.empty() && records_since_sweep_ == 0)) return std::nullopt;
  return is_sweep_urgent() ? next_sweep_ - config_.sweep_interval : next_sweep_;
}

void ShareCoordinator::postpone_sweep(base::Instant now) {
  next_sweep_ = now + config_.sweep_interval;
  is_postponed_ = true;
}

void ShareCoordinator::step(base::Instant now, base::WallMs wall_ms, const PartitionExists& exists,
                            Output& out) {
  if (const auto due = wake_at(); !due || *due > now) return;
  bool all_fit = true;
  for (auto at = states_.begin(); at != states_.end();) {
    // The first sweep spares the state of a missing topic, which may be on its way into the
    // metadata of a cluster that takes over another's data.
    const bool is_orphan = !exists(at->first);
    if (std::exchange(at->second.was_orphan, is_orphan) && is_orphan) {
      append(encode_tombstone(at->first), wall_ms, out);
      at = states_.erase(at);
      continue;
    }
    all_fit = all_fit && fits(at->first, at->second.current.state.batches);
    ++at;
  }
  // If the topic's limit was lowered below the size of a snapshot, the old records are needed.
  if (!all_fit) return postpone_sweep(now);
  next_sweep_ = now + config_.sweep_interval;
  is_postponed_ = false;
  if (records_since_sweep_ == 0) return;
  for (auto& [key, stored] : states_) save_snapshot(key, stored, wall_ms, out);
  records_since_sweep_ = 0;
  out.sweep_began = true;
  sweep_end_ = last_append_;
  on_committed(committed_, out);  // Without any state, there may be nothing to wait for.
}

}  // namespace broker::share_state
