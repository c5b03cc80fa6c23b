#include "broker/group/group_coordinator.h"

#include <utility>
#include <variant>

#include "broker/coordination/core/coordinator_error.h"
#include "broker/group/record_codec.h"
#include "common/base/check.h"

namespace broker::group {

using wire::ErrorCode;

namespace {

// A group cancels its deadlines before it is removed or replaced.
template <class Type>
Type& owner_of(const DeadlineKey& deadline, GroupTable& groups) {
  auto* group = groups.find_as<Type>(deadline.group_id);
  CHECK(group != nullptr);
  return *group;
}

}  // namespace

GroupCoordinator::GroupCoordinator(const Config& config, base::Random random)
    : config_(config),
      random_(random),
      log_(config.batch_bytes_max),
      offsets_(config_, groups_, log_, stats_),
      lifecycle_(config_, groups_, offsets_, log_, deadlines_),
      classic_(config_, random_, groups_, log_, deadlines_, stats_),
      migration_(config_, groups_, offsets_.store(), log_, deadlines_, classic_),
      streams_(config_, groups_, log_, deadlines_, stats_, migration_),
      consumers_(config_, random_, groups_, log_, deadlines_, stats_, migration_),
      classic_members_(config_, random_, log_, deadlines_, consumers_, migration_),
      share_states_(config_, groups_, log_, deadlines_, stats_),
      shares_(config_, groups_, log_, deadlines_, stats_, share_states_) {
  CHECK(config_.offsets_retention_check > base::Duration{});
}

Turn GroupCoordinator::turn_of(base::Instant now, base::WallMs wall_ms, Output& out) const {
  return {.now = now, .wall_ms = wall_ms, .out = out, .topics = topics_};
}

Turn GroupCoordinator::turn_of(const Call& call, Output& out) const {
  return turn_of(call.now, call.wall_ms, out);
}

// ---- records

void GroupCoordinator::replay(base::BytesView key, std::optional<base::BytesView> value) {
  replay(std::nullopt, key, value);
}

void GroupCoordinator::replay_pending(base::ProducerId producer, base::BytesView key,
                                      std::optional<base::BytesView> value) {
  replay(producer, key, value);
}

void GroupCoordinator::replay(std::optional<base::ProducerId> producer, base::BytesView key,
                              std::optional<base::BytesView> value) {
  LogRecord record = decode_record(key, value);
  if (std::holds_alternative<MalformedRecord>(record)) {
    ++malformed_records_;
  } else if (const auto* unknown = std::get_if<UnknownRecord>(&record)) {
    if (unknown->is_later) ++later_records_;
  } else if (auto* offset = std::get_if<OffsetRecord>(&record)) {
    const Group* group = groups_.find(offset->group_id);
    if (offset->value && group != nullptr && group->type() == GroupType::kShare) {
      lifecycle_.displace(offset->group_id);  // A share group has no offsets.
    }
    offsets_.replay(std::move(*offset), producer);
  } else if (producer) {
    return;  // Only offsets take part in transactions.
  } else if (auto* classic = std::get_if<GroupRecord>(&record)) {
    if (classic->value) {
      lifecycle_.displace(classic->group_id);
      groups_.put(std::move(*classic->value)).logged = true;
    } else if (groups_.find_as<ClassicGroup>(classic->group_id) != nullptr) {
      lifecycle_.replay_tombstone(classic->group_id);
    }
  } else if (const auto* streams = std::get_if<StreamsRecord>(&record)) {
    lifecycle_.replay<StreamsGroup>(*streams);
  } else if (const auto* consumer = std::get_if<ConsumerRecord>(&record)) {
    lifecycle_.replay<ConsumerGroup>(*consumer);
  } else if (const auto* share = std::get_if<ShareRecord>(&record)) {
    lifecycle_.replay<ShareGroup>(*share);
  }
}

void GroupCoordinator::replay_end(base::ProducerId producer, bool commit) {
  offsets_.replay_end(producer, commit);
}

void GroupCoordinator::finish_replay(base::Instant now, base::WallMs wall_ms, Output& out) {
  Turn turn = turn_of(now, wall_ms, out);
  if (!config_.has_streams_groups) lifecycle_.displace_streams_groups();
  lifecycle_.delete_displaced(turn);
  streams_.resume(turn);
  classic_.resume(turn);
  consumers_.resume(turn);
  shares_.resume(turn);
  share_states_.resume(turn);
  lifecycle_.schedule_expiry(turn);
}

// ---- requests

ConsumerGroup* GroupCoordinator::find_active_consumer_group(std::string_view group_id) {
  auto* group = groups_.find_as<ConsumerGroup>(group_id);
  return group != nullptr && !group->is_empty() ? group : nullptr;
}

void GroupCoordinator::handle(const Call& call, const wire::JoinGroupRequest& request,
                              Output& out) {
  Turn turn = turn_of(call, out);
  auto joining = validate_join(call, request, config_);
  if (!joining) return turn.answer(call.token, join_error(request.member_id, joining.error()));
  if (ConsumerGroup* group = find_active_consumer_group(request.group_id)) {
    return classic_members_.join(*group, *joining, turn);
  }
  Group* group = groups_.find(request.group_id);
  if (group != nullptr && group->type() != GroupType::kClassic) {
    if (group->type() == GroupType::kShare || !group->is_empty()) {
      return turn.answer(call.token, join_error("", ErrorCode::kInconsistentGroupProtocol));
    }
    group->cancel_deadlines(deadlines_);
    migration_.convert_empty_to_classic(*group, turn);
  }
  classic_.join(*joining, turn);
}

void GroupCoordinator::handle(const Call& call, const wire::SyncGroupRequest& request,
                              Output& out) {
  Turn turn = turn_of(call, out);
  if (const ErrorCode error = validate_sync(call, request); error != ErrorCode::kNone) {
    turn.answer(call.token, wire::SyncGroupResponse{.error_code = error});
  } else if (ConsumerGroup* group = find_active_consumer_group(request.group_id)) {
    classic_members_.sync(*group, call, request, turn);
  } else {
    classic_.sync(call, request, turn);
  }
}

void GroupCoordinator::handle(const Call& call, const wire::HeartbeatRequest& request,
                              Output& out) {
  Turn turn = turn_of(call, out);
  if (request.group_id.empty()) {
    turn.answer(call.token, wire::HeartbeatResponse{.error_code = ErrorCode::kInvalidGroupId});
  } else if (ConsumerGroup* group = find_active_consumer_group(request.group_id)) {
    classic_members_.heartbeat(*group, call, request, turn);
  } else {
    classic_.heartbeat(call, request, turn);
  }
}

void GroupCoordinator::handle(const Call& call, const wire::LeaveGroupRequest& request,
                              Output& out) {
  Turn turn = turn_of(call, out);
  if (request.group_id.empty()) {
    turn.answer(call.token, wire::LeaveGroupResponse{.error_code = ErrorCode::kInvalidGroupId});
  } else if (ConsumerGroup* group = find_active_consumer_group(request.group_id)) {
    classic_members_.leave(*group, call, request, turn);
  } else {
    classic_.leave(call, request, turn);
  }
}

void GroupCoordinator::handle(const Call& call, const CommitOffsets& request, Output& out) {
  Turn turn = turn_of(call, out);
  if (request.member_id == kRepeatCommitId && request.generation < 0 && !request.producer)
    return offsets_.commit_repeats(call, request, turn);
  if (offsets_.commit(call, request, turn)) classic_.on_commit(request, turn);
}

void GroupCoordinator::handle(const Call& call, const FindRepeats& request, Output& out) {
  turn_of(call, out).answer(call.token, offsets_.find_repeats(call, request));
}

void GroupCoordinator::handle(const Call& call, const DescribeGroup& request, Output& out) {
  Turn turn = turn_of(call, out);
  classic_.describe(call, request, turn);
}

void GroupCoordinator::handle(const Call& call, const ConsumerHeartbeat& request, Output& out) {
  Turn turn = turn_of(call, out);
  consumers_.heartbeat(call, request, turn);
}

void GroupCoordinator::handle(const Call& call, const DescribeConsumerGroup& request, Output& out) {
  Turn turn = turn_of(call, out);
  consumers_.describe(call, request, turn);
}

void GroupCoordinator::handle(const Call& call, const ListGroups& request, Output& out) {
  Turn turn = turn_of(call, out);
  lifecycle_.list(call, request, turn);
}

void GroupCoordinator::handle(const Call& call, const DeleteGroup& request, Output& out) {
  Turn turn = turn_of(call, out);
  if (groups_.find_as<ShareGroup>(request.group_id) != nullptr) {
    return share_states_.request(call.token, request.group_id, request, turn);
  }
  lifecycle_.delete_group(call, request, turn);
}

void GroupCoordinator::handle(const Call& call, const StreamsHeartbeat& request, Output& out) {
  Turn turn = turn_of(call, out);
  streams_.heartbeat(call, request, turn);
}

void GroupCoordinator::handle(const Call& call, const StreamsTopicsCreated& request, Output& out) {
  Turn turn = turn_of(call, out);
  streams_.on_topics_created(call, request, turn);
}

void GroupCoordinator::handle(const Call& call, const DescribeStreamsGroup& request, Output& out) {
  Turn turn = turn_of(call, out);
  streams_.describe(call, request, turn);
}

void GroupCoordinator::handle(const Call& call, const FetchOffsets& request, Output& out) {
  Turn turn = turn_of(call, out);
  offsets_.fetch(call, request, turn);
}

void GroupCoordinator::handle(const Call& call, const DeleteOffsets& request, Output& out) {
  Turn turn = turn_of(call, out);
  offsets_.delete_offsets(call, request, turn);
}

void GroupCoordinator::handle(const Call& call, const EndTransaction& request, Output& out) {
  Turn turn = turn_of(call, out);
  offsets_.end_transaction(call, request, turn);
}

void GroupCoordinator::handle(const Call& call, const ShareHeartbeat& request, Output& out) {
  Turn turn = turn_of(call, out);
  shares_.heartbeat(call, request, turn);
}

void GroupCoordinator::handle(const Call& call, const DescribeShareGroup& request, Output& out) {
  Turn turn = turn_of(call, out);
  shares_.describe(call, request, turn);
}

void GroupCoordinator::handle(const Call& call, const ListSharePartitions& request, Output& out) {
  Turn turn = turn_of(call, out);
  shares_.list_partitions(call, request, turn);
}

void GroupCoordinator::handle(const Call& call, const SubscribeShareGroup& request, Output& out) {
  Turn turn = turn_of(call, out);
  share_states_.request(call.token, request.group_id, request, turn);
}

void GroupCoordinator::handle(const Call& call, const ResetShareOffsets& request, Output& out) {
  Turn turn = turn_of(call, out);
  share_states_.request(call.token, request.group_id, request, turn);
}

void GroupCoordinator::handle(const Call& call, const DeleteShareOffsets& request, Output& out) {
  Turn turn = turn_of(call, out);
  share_states_.request(call.token, request.group_id, request, turn);
}

// ---- time and the log

void GroupCoordinator::see_batch_limit(std::size_t bytes) {
  if (bytes <= config_.batch_bytes_max) return;
  config_.batch_bytes_max = bytes;
  log_.set_batch_bytes_max(bytes);
}

std::optional<base::Instant> GroupCoordinator::wake_at() const { return deadlines_.next(); }

void GroupCoordinator::step(base::Instant now, base::WallMs wall_ms, Output& out) {
  Turn turn = turn_of(now, wall_ms, out);
  while (const auto due = deadlines_.pop_due(now)) on_deadline(*due, turn);
}

void GroupCoordinator::on_deadline(const DeadlineKey& due, Turn& turn) {
  switch (due.kind) {
    case DeadlineKind::kSession:
      return classic_.on_session_deadline(owner_of<ClassicGroup>(due, groups_), due.member_id,
                                          turn);
    case DeadlineKind::kJoin:
      return classic_.on_join_deadline(owner_of<ClassicGroup>(due, groups_), turn);
    case DeadlineKind::kSync:
      return classic_.on_sync_deadline(owner_of<ClassicGroup>(due, groups_), turn);
    case DeadlineKind::kStreamsSession:
    case DeadlineKind::kStreamsRevoke:
      return streams_.on_deadline(owner_of<StreamsGroup>(due, groups_), due.member_id, turn);
    case DeadlineKind::kConsumerSession:
    case DeadlineKind::kConsumerRevoke:
    case DeadlineKind::kConsumerJoin:
    case DeadlineKind::kConsumerSync:
      return consumers_.on_deadline(owner_of<ConsumerGroup>(due, groups_), due.member_id, turn);
    case DeadlineKind::kShareSession:
      return shares_.on_deadline(owner_of<ShareGroup>(due, groups_), due.member_id, turn);
    case DeadlineKind::kShareState:
      return share_states_.on_deadline(owner_of<ShareGroup>(due, groups_), turn);
    case DeadlineKind::kOffsetsCheck:
      return lifecycle_.expire(turn);
  }
}

void GroupCoordinator::on_topic_deleted(std::string_view topic, const base::Uuid& topic_id,
                                        base::WallMs wall_ms, Output& out) {
  Turn turn = turn_of({}, wall_ms, out);
  offsets_.on_topic_deleted(topic, topic_id, turn);
  share_states_.on_topic_deleted(topic_id, turn);
}

void GroupCoordinator::on_partitions_created(base::Instant now, base::WallMs wall_ms, Output& out) {
  Turn turn = turn_of(now, wall_ms, out);
  share_states_.resume(turn);
}

void GroupCoordinator::on_order_done(const OrderResult& result, base::Instant now,
                                     base::WallMs wall_ms, Output& out) {
  Turn turn = turn_of(now, wall_ms, out);
  share_states_.on_order_done(result, turn);
}

void GroupCoordinator::on_committed(AppendNumber number, Output& out) {
  log_.on_committed(number, out);
}

void GroupCoordinator::give_up_waiting(AppendNumber number, Output& out) {
  log_.fail_waiting(number, ErrorCode::kRequestTimedOut, out);
  Turn turn = turn_of({}, 0, out);
  share_states_.give_up_waiting(number, turn);
}

void GroupCoordinator::fail(ErrorCode error, Output& out) {
  log_.fail_waiting(log_.last_append(), error, out);
  Turn turn = turn_of({}, 0, out);
  const ErrorCode reported = coordinator_error(error, OtherErrors::kUnchanged);
  groups_.for_each<ClassicGroup>(
      [&](ClassicGroup& group) { ClassicRules::fail_waiting(group, reported, turn); });
  share_states_.fail_all(reported, turn);
}

void GroupCoordinator::check_invariants() const {
  for (const auto& [group_id, group] : groups_) {
    CHECK(group->id == group_id && group->last_append <= log_.last_append());
    group->check_invariants();
  }
  offsets().check_invariants();
  for (const auto& [group_id, group_offsets_] : offsets().groups()) {
    const Group* group = groups_.find(group_id);
    CHECK(group != nullptr && group->logged);
  }
}

}  // namespace broker::group
