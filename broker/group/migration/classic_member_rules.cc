#include "broker/group/migration/classic_member_rules.h"

#include <algorithm>
#include <utility>

#include "broker/group/limits.h"
#include "common/base/check.h"
#include "common/base/mutant.h"

namespace broker::group {

using wire::ErrorCode;

namespace {

constexpr std::string_view kProtocolType = "consumer";

std::int32_t to_ms(base::Duration duration) {
  return static_cast<std::int32_t>(duration / std::chrono::milliseconds(1));
}

ConsumerMember::Classic classic_of(std::vector<Protocol> protocols, base::Duration session) {
  ConsumerMember::Classic out{.session_timeout_ms = to_ms(session), .supported_protocols = {}};
  for (Protocol& each : protocols) {
    out.supported_protocols.push_back({std::move(each.name), std::move(each.metadata)});
  }
  return out;
}

// What a JoinGroup says, in the words of the consumer protocol.
wire::ConsumerGroupHeartbeatRequest in_other_words(const wire::JoinGroupRequest& request,
                                                   base::Duration rebalance_timeout,
                                                   const Subscription& subscription,
                                                   const Topics& topics) {
  wire::ConsumerGroupHeartbeatRequest out{.group_id = request.group_id,
                                          .member_id = request.member_id,
                                          .member_epoch = kJoinEpoch,
                                          .instance_id = request.group_instance_id,
                                          .rack_id = subscription.rack,
                                          .rebalance_timeout_ms = to_ms(rebalance_timeout),
                                          .subscribed_topic_names = subscription.topics,
                                          .subscribed_topic_regex = ""};
  out.topic_partitions.emplace();
  for (const PartitionId& at : with_ids(subscription.owned, topics)) {
    out.topic_partitions->push_back({.topic_id = at.topic_id, .partitions = {at.partition}});
  }
  return out;
}

// Of SyncGroup and Heartbeat alike.
template <class Request>
ErrorCode check_classic(const ConsumerGroup& group, const Request& request) {
  const ErrorCode error = group.check_member(request.member_id, request.group_instance_id);
  if (error != ErrorCode::kNone) return error;
  const ConsumerMember* member = group.find(request.member_id);
  const bool is_classic = member->classic && !member->classic->supported_protocols.empty();
  if (!is_classic) return ErrorCode::kUnknownMemberId;
  return request.generation_id == member->epoch ? ErrorCode::kNone : ErrorCode::kIllegalGeneration;
}

// `reachable`: the epoch that it could have now.
ErrorCode check_sync(const wire::SyncGroupRequest& request, const ConsumerGroup& group,
                     std::int32_t reachable) {
  if (const auto error = check_classic(group, request); error != ErrorCode::kNone) return error;
  const ConsumerMember& member = *group.find(request.member_id);
  const std::string& protocol = member.classic->supported_protocols.front().name;
  if (request.protocol_type.value_or(std::string(kProtocolType)) != kProtocolType ||
      request.protocol_name.value_or(protocol) != protocol) {
    return ErrorCode::kInconsistentGroupProtocol;
  }
  // Who has to give back has joined already: it hears what it may keep.
  const bool is_behind = reachable > member.epoch;
  return is_behind && member.state != ConsumerMemberState::kUnrevoked
             ? ErrorCode::kRebalanceInProgress
             : ErrorCode::kNone;
}

base::Bytes assignment_for(const ConsumerMember& member, const Topics& topics) {
  Partitions owned;
  for (const auto& [at, epoch_] : member.owned) owned.insert(at);
  const auto said = read_subscription(member.classic->supported_protocols.front().metadata);
  return write_assignment(said ? said->version : std::int16_t{0}, with_names(owned, topics));
}

// Adds the ID of the member that `leaver` names to `member_ids`.
ErrorCode find_leaver(const ConsumerGroup& group,
                      const wire::LeaveGroupResponse::MemberResponse& leaver,
                      std::vector<std::string>& member_ids) {
  const auto& instance_id = leaver.group_instance_id;
  const ConsumerMember* member =
      instance_id ? group.find_static(*instance_id) : group.find(leaver.member_id);
  if (member == nullptr) return ErrorCode::kUnknownMemberId;
  // An administrator names a static member by its instance ID alone.
  const bool is_named = !instance_id || !leaver.member_id.empty();
  if (is_named && member->id != leaver.member_id) return ErrorCode::kFencedInstanceId;
  if (std::ranges::find(member_ids, member->id) == member_ids.end())
    member_ids.push_back(member->id);
  return ErrorCode::kNone;
}

}  // namespace

void ClassicMemberRules::join(ConsumerGroup& group, Joining& joining, Turn& turn) {
  const wire::JoinGroupRequest& request = joining.request;
  const Token token = joining.call.token;
  CHECK(turn.topics != nullptr);
  auto refuse = [&](ErrorCode error) { turn.answer(token, join_error(request.member_id, error)); };
  const ConsumerMember* instance =
      joining.instance_id() ? group.find_static(*joining.instance_id()) : nullptr;
  const ConsumerMember* known = group.find(request.member_id);
  const bool is_known = instance != nullptr || known != nullptr;
  const auto size_max =
      std::min(static_cast<std::size_t>(config_.consumer_group_size_max), kMembersMax);
  if (!is_known && group.members.size() >= size_max) {
    return turn.answer(token, join_error("", ErrorCode::kGroupMaxSizeReached));
  }
  if (!is_known && config_.migration == Migration::kDisabled) {
    return refuse(ErrorCode::kInconsistentGroupProtocol);
  }
  std::vector<std::string> names;
  for (const Protocol& each : joining.protocols) names.push_back(each.name);
  const auto subscription =
      names.empty() ? std::nullopt : read_subscription(joining.protocols.front().metadata);
  if (request.protocol_type != kProtocolType || !group.supports_classic(names) || !subscription ||
      subscription->topics.size() > kSubscribedTopicsMax) {
    return refuse(ErrorCode::kInconsistentGroupProtocol);
  }
  ConsumerHeartbeat ask{
      .request = in_other_words(request, joining.rebalance_timeout, *subscription, *turn.topics),
      .topics = turn.topics};
  if (joining.has_member_id()) {
    if (joining.instance_id()) {
      const ErrorCode error = group.check_member(request.member_id, joining.instance_id());
      if (error != ErrorCode::kNone) return refuse(error);
    }
    // It was sent away and has not heard: what it still owns may be others' by now. It has to give
    // that up before it is a member again.
    if (!is_known && !subscription->owned.empty()) return refuse(ErrorCode::kUnknownMemberId);
  } else {
    // Nothing has to remember a dynamic member's id: with any id it is a new member.
    ask.request.member_id =
        new_member_id(group, joining.instance_id().value_or(joining.call.client_id));
    if (joining.call.version >= kMemberIdRequiredSince && !joining.instance_id()) {
      return turn.answer(token, join_error(ask.request.member_id, ErrorCode::kMemberIdRequired));
    }
  }
  const bool replaces_consumer = instance != nullptr && !instance->classic;
  Beat beat{.call = joining.call, .ask = ask, .turn = turn};
  beat.member_id = ask.request.member_id;
  beat.classic = classic_of(std::move(joining.protocols), joining.session_timeout);
  if (!consumers_.fits_member(beat, known)) return refuse(ErrorCode::kMessageTooLarge);
  consumers_.decide(group, beat);

  answer_joined(group, beat, joining, replaces_consumer);
}

// The last member of the consumer protocol may just have been replaced.
void ClassicMemberRules::answer_joined(ConsumerGroup& group, Beat& beat, const Joining& joining,
                                       bool replaces_consumer) {
  Turn& turn = beat.turn;
  const ConsumerMember member = *group.find(beat.member_id);
  deadlines_.cancel({DeadlineKind::kConsumerJoin, group.id, member.id});
  const bool is_settled = !beat.raises_epoch && group.state_name() == "Stable";
  const Group* converted =
      replaces_consumer ? migration_.downgrade(group, beat.records, is_settled, turn) : nullptr;
  if (converted == nullptr) {
    if (!beat.records.empty()) log_.append_in_parts(group, std::move(beat.records), turn);
    deadlines_.set({DeadlineKind::kConsumerSession, group.id, member.id},
                   turn.now + joining.session_timeout);
    deadlines_.set({DeadlineKind::kConsumerSync, group.id, member.id},
                   turn.now + joining.rebalance_timeout);
  }
  log_.answer_after(
      converted != nullptr ? converted->last_append : group.last_append, joining.call.token,
      wire::JoinGroupResponse{.generation_id = member.epoch,
                              .protocol_type = std::string(kProtocolType),
                              .protocol_name = member.classic->supported_protocols.front().name,
                              .member_id = member.id,
                              .members = {}},
      turn);
}

void ClassicMemberRules::sync(ConsumerGroup& group, const Call& call,
                              const wire::SyncGroupRequest& request, Turn& turn) {
  const ErrorCode error = check_sync(
      request, group, group.reachable_epoch(config_.consumer_assignment_interval, turn.now));
  const ConsumerMember* member = group.find(request.member_id);
  if (error == ErrorCode::kRebalanceInProgress) ask_to_join(group, *member, turn);
  if (error != ErrorCode::kNone)
    return turn.answer(call.token, wire::SyncGroupResponse{.error_code = error});
  deadlines_.cancel({DeadlineKind::kConsumerSync, group.id, member->id});
  deadlines_.set({DeadlineKind::kConsumerSession, group.id, member->id},
                 turn.now + std::chrono::milliseconds(member->classic->session_timeout_ms));
  CHECK(turn.topics != nullptr);
  log_.answer_after(group.last_append, call.token,
                    wire::SyncGroupResponse{.protocol_type = request.protocol_type,
                                            .protocol_name = request.protocol_name,
                                            .assignment = assignment_for(*member, *turn.topics)},
                    turn);
}

ErrorCode ClassicMemberRules::heartbeat_result(ConsumerGroup& group,
                                               const wire::HeartbeatRequest& request, Turn& turn) {
  const ErrorCode error = check_classic(group, request);
  if (error != ErrorCode::kNone) return error;
  const ConsumerMember& member = *group.find(request.member_id);
  deadlines_.set({DeadlineKind::kConsumerSession, group.id, member.id},
                 turn.now + std::chrono::milliseconds(member.classic->session_timeout_ms));
  // It joins again when the group's target has moved on or may do so, when it has to give back, and
  // when all that it waited for is free.
  const bool may_get_the_rest =
      member.state == ConsumerMemberState::kUnreleased && !group.waits_for_others(member);
  const bool must_join =
      member.epoch < group.reachable_epoch(config_.consumer_assignment_interval, turn.now) ||
      member.state == ConsumerMemberState::kUnrevoked || may_get_the_rest;
  if (!must_join || MUTANT("classic-is-never-asked-to-join")) return ErrorCode::kNone;
  ask_to_join(group, member, turn);
  return ErrorCode::kRebalanceInProgress;
}

// It has its rebalance timeout for it, from the first time that it was told.
void ClassicMemberRules::ask_to_join(const ConsumerGroup& group, const ConsumerMember& member,
                                     Turn& turn) {
  const DeadlineKey join{DeadlineKind::kConsumerJoin, group.id, member.id};
  if (deadlines_.is_set(join)) return;
  deadlines_.set(join,
                 turn.now + std::chrono::milliseconds(std::max(member.rebalance_timeout_ms, 0)));
}

void ClassicMemberRules::heartbeat(ConsumerGroup& group, const Call& call,
                                   const wire::HeartbeatRequest& request, Turn& turn) {
  turn.answer(call.token,
              wire::HeartbeatResponse{.error_code = heartbeat_result(group, request, turn)});
}

void ClassicMemberRules::leave(ConsumerGroup& group, const Call& call,
                               const wire::LeaveGroupRequest& request, Turn& turn) {
  wire::LeaveGroupResponse response = unknown_leavers(call, request);
  std::vector<std::string> member_ids;
  for (auto& leaver : response.members) leaver.error_code = find_leaver(group, leaver, member_ids);
  const AppendNumber after =
      member_ids.empty() ? group.last_append : consumers_.remove_members(group, member_ids, turn);
  log_.answer_after(after, call.token, in_version(call, std::move(response)), turn);
}

std::string ClassicMemberRules::new_member_id(const ConsumerGroup& group, std::string_view prefix) {
  for (;;) {
    std::string id = random_member_id(prefix, random_);
    if (group.find(id) == nullptr) return id;
  }
}

}  // namespace broker::group
