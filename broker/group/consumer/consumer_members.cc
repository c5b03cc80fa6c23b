// Members of consumer groups that leave, miss a deadline or are replayed.
#include <algorithm>
#include <utility>

#include "broker/group/consumer/consumer_beat.h"
#include "broker/group/consumer/consumer_expression.h"
#include "broker/group/consumer/consumer_rules.h"
#include "broker/group/limits.h"
#include "common/base/check.h"
#include "common/base/mutant.h"

namespace broker::group {

using wire::ErrorCode;

namespace {

constexpr std::int16_t kClientMakesIdSince = 1;

}  // namespace

std::optional<BeatRefusal> invalid_beat(std::int16_t version,
                                        const wire::ConsumerGroupHeartbeatRequest& request,
                                        const Config& config) {
  auto invalid = [](std::string message) {
    return BeatRefusal{ErrorCode::kInvalidRequest, std::move(message)};
  };
  const bool joins = request.member_epoch == kJoinEpoch;
  const auto is_empty = [](const auto& field) { return field && field->empty(); };
  if (request.group_id.empty()) return invalid("GroupId can't be empty.");
  if (request.member_id.empty() && (version >= kClientMakesIdSince || !joins)) {
    return invalid("MemberId can't be empty.");
  }
  if (is_empty(request.instance_id)) return invalid("InstanceId can't be empty.");
  if (is_empty(request.rack_id)) return invalid("RackId can't be empty.");
  if (request.member_epoch < kStaticLeaveEpoch) return invalid("MemberEpoch is invalid.");
  if (request.member_epoch == kStaticLeaveEpoch && !request.instance_id) {
    return invalid("InstanceId can't be null.");
  }
  if (joins) {
    if (request.rebalance_timeout_ms < 0) {
      return invalid("RebalanceTimeoutMs must be provided in first request.");
    }
    if (!request.topic_partitions || !request.topic_partitions->empty()) {
      return invalid("TopicPartitions must be empty when (re-)joining.");
    }
    const bool has_names = request.subscribed_topic_names.has_value();
    if (!has_names && !request.subscribed_topic_regex) {
      return invalid("Either SubscribedTopicNames or SubscribedTopicRegex must be given.");
    }
  }
  if (request.subscribed_topic_names &&
      request.subscribed_topic_names->size() > kSubscribedTopicsMax) {
    return invalid("SubscribedTopicNames has too many names.");
  }
  if (request.server_assignor) {
    const auto assignor = find_assignor(*request.server_assignor);
    if (!assignor || std::ranges::find(config.consumer_assignors, *assignor) ==
                         config.consumer_assignors.end()) {
      return BeatRefusal{ErrorCode::kUnsupportedAssignor,
                         "ServerAssignor " + *request.server_assignor + " is not supported."};
    }
  }
  if (request.subscribed_topic_regex) {
    if (const auto error = expression_error(*request.subscribed_topic_regex)) {
      return BeatRefusal{ErrorCode::kInvalidRegularExpression,
                         "SubscribedTopicRegex cannot be used: " + *error + "."};
    }
  }
  return std::nullopt;
}

void ConsumerRules::leave(const Call& call, const wire::ConsumerGroupHeartbeatRequest& request,
                          Turn& turn) {
  auto say = [&](ErrorCode error) {
    turn.answer(call.token, wire::ConsumerGroupHeartbeatResponse{.error_code = error});
  };
  auto* group = groups_.find_as<ConsumerGroup>(request.group_id);
  if (group == nullptr) return say(ErrorCode::kGroupIdNotFound);
  const ErrorCode error = group->check_member(request.member_id, request.instance_id);
  if (error != ErrorCode::kNone) return say(error);
  const ConsumerMember* found = group->find(request.member_id);
  AppendNumber after;
  if (request.member_epoch == kStaticLeaveEpoch) {
    std::vector<Record> records;
    // It keeps its place, and its session goes on: it may be back within it.
    ConsumerMember gone = *found;
    gone.previous_epoch = gone.epoch;
    gone.epoch = kStaticLeaveEpoch;
    gone.state = ConsumerMemberState::kStable;
    gone.revoking.clear();
    deadlines_.cancel({DeadlineKind::kConsumerRevoke, group->id, gone.id});
    change(*group, gone.id, current_of(gone), records);
    log_.append_in_parts(*group, std::move(records), turn);
    after = group->last_append;
  } else {
    after = remove_members(*group, {found->id}, turn);
  }
  log_.answer_after(after, call.token,
                    wire::ConsumerGroupHeartbeatResponse{.member_id = request.member_id,
                                                         .member_epoch = request.member_epoch,
                                                         .assignment = std::nullopt},
                    turn);
}

// All of it but its share in the group's epoch.
void ConsumerRules::drop_member(ConsumerGroup& group, const std::string& member_id,
                                std::vector<Record>& records) {
  group.cancel_member_deadlines(member_id, deadlines_);
  change(group, member_id, ConsumerRecord::Current{}, records);
  change(group, member_id, ConsumerRecord::TargetMember{}, records);
  change(group, member_id, ConsumerRecord::MemberMetadata{}, records);
}

AppendNumber ConsumerRules::remove_members(ConsumerGroup& group,
                                           const std::vector<std::string>& member_ids, Turn& turn) {
  std::vector<Record> records;
  for (const std::string& member_id : member_ids) {
    const auto expression = group.find(member_id)->expression;
    drop_member(group, member_id, records);
    if (expression && !group.uses_expression(*expression)) {
      change(group, *expression, ConsumerRecord::Expression{}, records);
    }
  }
  if (const Group* classic = migration_.downgrade(group, records, /*is_settled=*/false, turn)) {
    return classic->last_append;
  }
  const wire::ConsumerGroupMetadataValue next{.epoch = group.epoch + 1,
                                              .metadata_hash = group.metadata_hash};
  change(group, "", next, records);
  log_.append_in_parts(group, std::move(records), turn);
  return group.last_append;
}

void ConsumerRules::on_deadline(ConsumerGroup& group, const std::string& member_id, Turn& turn) {
  CHECK(group.find(member_id) != nullptr);
  if (MUTANT("consumer-keeps-the-dead")) return;
  ++stats_.members_expired;
  remove_members(group, {member_id}, turn);
}

void ConsumerRules::resume(Turn& turn) {
  groups_.for_each<ConsumerGroup>([&](const ConsumerGroup& group) { resume(group, turn); });
}

void ConsumerRules::resume(const ConsumerGroup& group, Turn& turn) {
  const base::Duration timeout = config_.consumer_sessions
                                     ? config_.consumer_sessions->timeout_of(group.id)
                                     : config_.consumer_session_timeout;
  for (const auto& [member_id, member] : group.members) {
    const base::Duration session =
        member.classic ? std::chrono::milliseconds(std::max(member.classic->session_timeout_ms, 0))
                       : timeout;
    deadlines_.set({DeadlineKind::kConsumerSession, group.id, member_id}, turn.now + session);
    if (member.state != ConsumerMemberState::kUnrevoked || member.classic) continue;
    deadlines_.set({DeadlineKind::kConsumerRevoke, group.id, member_id},
                   turn.now + std::chrono::milliseconds(std::max(member.rebalance_timeout_ms, 0)));
  }
}

}  // namespace broker::group
