#include "broker/group/share/share_rules.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "broker/group/epochs/topics_hash.h"
#include "broker/group/limits.h"
#include "broker/group/partition_of.h"
#include "broker/group/share/share_assignor.h"
#include "broker/group/share/share_codec.h"
#include "common/base/mutant.h"

namespace broker::group {

using wire::ErrorCode;

namespace {

// The share coordinator usually initializes partitions within this time.
constexpr std::chrono::milliseconds kInitializingHeartbeatInterval{100};

wire::Error invalid_share_heartbeat(const wire::ShareGroupHeartbeatRequest& request) {
  const auto invalid = [](std::string message) {
    return wire::Error{ErrorCode::kInvalidRequest, std::move(message)};
  };
  if (request.member_id.empty() || utf16_length(request.member_id) > kShareMemberIdLengthMax) {
    return invalid("MemberId must have 1 to 36 characters.");
  }
  if (request.group_id.empty()) return invalid("GroupId must not be empty.");
  if (request.rack_id && request.rack_id->empty()) return invalid("RackId must not be empty.");
  if (request.member_epoch < kLeaveEpoch) return invalid("MemberEpoch must be at least -1.");
  const std::size_t count =
      request.subscribed_topic_names ? request.subscribed_topic_names->size() : 0;
  if (request.member_epoch == kJoinEpoch && count == 0) {
    return invalid("A member that joins must name its topics in SubscribedTopicNames.");
  }
  if (count > kSubscribedTopicsMax) return invalid("SubscribedTopicNames has too many names.");
  return {};
}

// Returns the member's identity and subscription after the request, or nothing if they stay.
std::optional<ShareMember> updated_share_member(const ShareMember* known, const Call& call,
                                                const wire::ShareGroupHeartbeatRequest& request) {
  const auto& names = request.subscribed_topic_names;
  const bool has_same_identity = known != nullptr && known->client_id == call.client_id &&
                                 known->client_host == call.client_host &&
                                 (!request.rack_id || request.rack_id == known->rack);
  if (has_same_identity && !names) return std::nullopt;
  ShareMember next{.id = request.member_id,
                   .rack = request.rack_id,
                   .client_id = call.client_id,
                   .client_host = call.client_host};
  if (known != nullptr && !next.rack) next.rack = known->rack;
  if (names) {
    next.topics = {names->begin(), names->end()};
  } else if (known != nullptr) {
    next.topics = known->topics;
  }
  if (has_same_identity && next.topics == known->topics) return std::nullopt;
  return next;
}

// Moves the member to the target, and returns whether its partitions changed.
bool take_share_target(ShareGroup& group, const ShareMember& member, std::vector<Record>& records) {
  if (member.epoch == group.target_epoch) return false;
  using Value = wire::ShareGroupCurrentMemberAssignmentValue;
  const Partitions& target = group.target_for(member.id);
  const bool has_changed = target != member.assigned;
  group.change(member.id,
               Value{.member_epoch = group.target_epoch,
                     .previous_member_epoch = member.epoch,
                     .assigned_partitions = by_topic_id<Value::TopicPartitions>(target)},
               records);
  return has_changed;
}

wire::ShareGroupDescribeResponse::Member described_share_member(const ShareMember& member,
                                                                const Topics& topics) {
  using Message = wire::ShareGroupDescribeResponse;
  Message::Member described{.member_id = member.id,
                            .rack_id = member.rack,
                            .member_epoch = member.epoch,
                            .client_id = member.client_id,
                            .client_host = member.client_host,
                            .subscribed_topic_names = {member.topics.begin(), member.topics.end()}};
  for (auto& topic : by_topic_id<Message::TopicPartitions>(member.assigned)) {
    auto name = topics.name_of(topic.topic_id);
    if (!name) continue;
    topic.topic_name = *std::move(name);
    described.assignment.topic_partitions.push_back(std::move(topic));
  }
  return described;
}

}  // namespace

void ShareRules::heartbeat(const Call& call, const ShareHeartbeat& ask, Turn& turn) {
  using Message = wire::ShareGroupHeartbeatResponse;
  const auto& request = ask.request;
  const Topics& topics = *turn.topics;
  if (wire::Error error = check_heartbeat(call, request, topics); error.code != ErrorCode::kNone) {
    return turn.answer(
        call.token, Message{.error_code = error.code, .error_message = std::move(error.message)});
  }
  auto* existing = groups_.find_as<ShareGroup>(request.group_id);
  ShareGroup& group = existing != nullptr ? *existing : groups_.put(ShareGroup(request.group_id));
  Message response{.member_id = request.member_id, .member_epoch = kLeaveEpoch};
  if (request.member_epoch == kLeaveEpoch) {
    remove_member(group, request.member_id, turn);
    return log_.answer_after(group.last_append, call.token, std::move(response), turn);
  }

  std::vector<Record> records;
  const MemberChange change = update_member(group, call, request, records);
  const auto hash = group.plan_next_epoch(change.has_other_topics, topics, turn.now, [&] {
    return topics_hash(group.subscribed_topics(), /*with_racks=*/false, topics);
  });
  if (hash) {
    group.change("",
                 wire::ShareGroupMetadataValue{.epoch = group.epoch + 1, .metadata_hash = *hash},
                 records);
  }
  group.pacer.set_interval(ask.timing.assignment_interval);
  // A member must not keep a topic that it has dropped, so that target does not wait.
  const bool is_due =
      change.has_dropped_topics ||
      group.reachable_epoch(ask.timing.assignment_interval, turn.now) == group.epoch;
  if (group.target_epoch != group.epoch && is_due) compute_target(group, records, turn);
  const ShareMember& member = *group.find(request.member_id);
  // A member in its previous epoch has missed the response with its assignment.
  const bool tells_all = request.subscribed_topic_names || request.member_epoch != member.epoch;
  const bool has_other_partitions = take_share_target(group, member, records);
  states_.on_heartbeat(group, change.has_other_topics, std::move(records), turn);

  deadlines_.set({DeadlineKind::kShareSession, group.id, member.id},
                 turn.now + ask.timing.session_timeout);
  response.member_epoch = member.epoch;
  response.heartbeat_interval_ms = static_cast<std::int32_t>(
      next_heartbeat_in(group, member, ask.timing, turn.now) / std::chrono::milliseconds(1));
  if (tells_all || has_other_partitions) {
    response.assignment.emplace().topic_partitions =
        by_topic_id<Message::TopicPartitions>(member.assigned);
  }
  log_.answer_after(group.last_append, call.token, std::move(response), turn);
}

// Everything that can be refused is refused before anything changes.
wire::Error ShareRules::check_heartbeat(const Call& call,
                                        const wire::ShareGroupHeartbeatRequest& request,
                                        const Topics& topics) const {
  if (auto error = invalid_share_heartbeat(request); error.code != ErrorCode::kNone) return error;
  const bool joins = request.member_epoch == kJoinEpoch;
  if (auto error = check_share_group(groups_, request.group_id, /*may_create=*/joins);
      error.code != ErrorCode::kNone) {
    return error;
  }
  const auto* group = groups_.find_as<ShareGroup>(request.group_id);
  const ShareMember* known = group != nullptr ? group->find(request.member_id) : nullptr;
  const auto size_max =
      std::min(static_cast<std::size_t>(config_.share_group_size_max), kMembersMax);
  const bool is_full = group != nullptr && group->members.size() >= size_max;
  if (known == nullptr && is_full && request.member_epoch != kLeaveEpoch) {
    return {ErrorCode::kGroupMaxSizeReached,
            "The share group already has " + std::to_string(size_max) +
                " members, which is the limit of group.share.max.size."};
  }
  if (known == nullptr && !joins) {
    return {ErrorCode::kUnknownMemberId,
            "Member " + request.member_id + " is not a member of the group."};
  }
  if (request.member_epoch == kLeaveEpoch) return {};
  if (!joins && match_epoch(*known, request.member_epoch) == EpochMatch::kFenced) {
    return {ErrorCode::kFencedMemberEpoch,
            "The member's current epoch is " + std::to_string(known->epoch) + "."};
  }
  if (known == nullptr && states_.must_stay_empty(request.group_id)) {
    return {ErrorCode::kCoordinatorLoadInProgress,
            "The offsets of the group are being changed or deleted."};
  }
  const auto next = updated_share_member(known, call, request);
  if (!next) return {};
  if (!log_.fits(encode_share({request.group_id, next->id, member_metadata_of(*next)}))) {
    return {ErrorCode::kInvalidRequest, "The subscription is too large."};
  }
  return states_.check_room(request.group_id, {next->topics.begin(), next->topics.end()}, topics);
}

ShareRules::MemberChange ShareRules::update_member(ShareGroup& group, const Call& call,
                                                   const wire::ShareGroupHeartbeatRequest& request,
                                                   std::vector<Record>& records) {
  const ShareMember* known = group.find(request.member_id);
  const auto next = updated_share_member(known, call, request);
  if (!next) return {};
  const MemberChange change{
      .has_other_topics = known == nullptr || known->topics != next->topics,
      .has_dropped_topics =
          known != nullptr && !std::ranges::includes(next->topics, known->topics)};
  group.change(next->id, member_metadata_of(*next), records);
  return change;
}

void ShareRules::compute_target(ShareGroup& group, std::vector<Record>& records, Turn& turn) {
  AssignablePartitions assignable;
  std::map<std::string_view, base::Uuid> ids;
  for (const std::string_view name : group.subscribed_topics()) {
    const auto topic = turn.topics->find(name);
    const auto shared = topic ? group.shared_topics.find(topic->id) : group.shared_topics.end();
    if (shared == group.shared_topics.end()) continue;
    const auto& initialized = shared->second.initialized;
    ids[name] = topic->id;
    // After the controllers were restored, a topic may have fewer partitions than before.
    assignable[topic->id] = {initialized.lower_bound(0),
                             initialized.lower_bound(topic->partitions)};
  }
  std::vector<ShareSubscriber> subscribers;
  for (const auto& [member_id, member] : group.members) {
    ShareSubscriber& subscriber = subscribers.emplace_back();
    subscriber.current = group.target_for(member_id);
    for (const std::string& name : member.topics) {
      if (const auto id = ids.find(name); id != ids.end()) subscriber.topics.push_back(id->second);
    }
  }
  const std::vector<Partitions> shares = assign_shares(subscribers, assignable);
  auto share = shares.begin();
  std::size_t placed_count = 0;
  for (const auto& [member_id, member_] : group.members) {
    using Value = wire::ShareGroupTargetAssignmentMemberValue;
    const Partitions& partitions = *share++;
    placed_count += partitions.size();
    if (group.target.contains(member_id) && group.target_for(member_id) == partitions) continue;
    group.change(member_id, Value{by_topic_id<Value::TopicPartition>(partitions)}, records);
  }
  group.change("",
               wire::ShareGroupTargetAssignmentMetadataValue{.assignment_epoch = group.epoch,
                                                             .assignment_timestamp = turn.wall_ms},
               records);
  group.pacer.on_target_computed(turn.now, placed_count);
  ++stats_.share_rebalances;
}

base::Duration ShareRules::next_heartbeat_in(const ShareGroup& group, const ShareMember& member,
                                             const ShareTiming& timing, base::Instant now) const {
  const HeartbeatTiming pace{.normal_interval = timing.heartbeat_interval,
                             .fast_interval = config_.consumer_hurried_interval,
                             .fast_members_max = config_.consumer_hurried_members,
                             .fast_for_all = config_.consumer_hurry_of_all,
                             .fast_for_lagging = config_.consumer_hurry_of_late,
                             .default_assignment_interval = timing.assignment_interval};
  const bool awaits_state =
      member.assigned.empty() && std::ranges::any_of(group.shared_topics, [&](const auto& each) {
        return !each.second.initializing.empty() && member.topics.contains(each.second.name);
      });
  if (awaits_state && group.state_failures == 0) {
    return std::min<base::Duration>(kInitializingHeartbeatInterval, timing.heartbeat_interval);
  }
  const MemberProgress progress = awaits_state                  ? MemberProgress::kLagging
                                  : member.epoch == group.epoch ? MemberProgress::kDone
                                                                : MemberProgress::kAwaitsTarget;
  return group.pacer.heartbeat_interval(pace, group.members.size(), progress, now);
}

void ShareRules::remove_member(ShareGroup& group, const std::string& member_id, Turn& turn) {
  deadlines_.cancel({DeadlineKind::kShareSession, group.id, member_id});
  std::vector<Record> records;
  group.change(member_id, ShareRecord::Current{}, records);
  group.change(member_id, ShareRecord::TargetMember{}, records);
  group.change(member_id, ShareRecord::MemberMetadata{}, records);
  const auto hash = topics_hash(group.subscribed_topics(), /*with_racks=*/false, *turn.topics);
  group.change("", wire::ShareGroupMetadataValue{.epoch = group.epoch + 1, .metadata_hash = hash},
               records);
  group.pacer.on_epoch_raised(turn.now);
  log_.append_in_parts(group, std::move(records), turn);
}

void ShareRules::on_deadline(ShareGroup& group, const std::string& member_id, Turn& turn) {
  if (MUTANT("share-group-keeps-the-dead")) return;
  ++stats_.members_expired;
  remove_member(group, member_id, turn);
}

void ShareRules::resume(Turn& turn) {
  groups_.for_each<ShareGroup>([&](const ShareGroup& group) {
    for (const auto& [member_id, member_] : group.members) {
      deadlines_.set({DeadlineKind::kShareSession, group.id, member_id},
                     turn.now + config_.share_sessions.timeout_of(group.id));
    }
  });
}

void ShareRules::describe(const Call& call, const DescribeShareGroup& request, Turn& turn) {
  DescribedShareGroup response;
  auto& described = response.group;
  described.group_id = request.group_id;
  if (request.group_id.empty()) {
    described.error_code = ErrorCode::kInvalidGroupId;
    return turn.answer(call.token, std::move(response));
  }
  const auto* group = groups_.find_as<ShareGroup>(request.group_id);
  if (group == nullptr) {
    wire::Error error = check_share_group(groups_, request.group_id, /*may_create=*/false);
    described.error_code = error.code;
    described.error_message = std::move(error.message);
    return log_.answer_after(log_.last_append(), call.token, std::move(response), turn);
  }
  described.group_state = group->state_name();
  described.group_epoch = group->epoch;
  described.assignment_epoch = group->target_epoch;
  described.assignor_name = "simple";
  for (const auto& [id_, member] : group->members) {
    described.members.push_back(described_share_member(member, *turn.topics));
  }
  log_.answer_after(group->last_append, call.token, std::move(response), turn);
}

void ShareRules::list_partitions(const Call& call, const ListSharePartitions& request, Turn& turn) {
  SharePartitionsListed response;
  const auto* group = groups_.find_as<ShareGroup>(request.group_id);
  if (group == nullptr) {
    return log_.answer_after(log_.last_append(), call.token, std::move(response), turn);
  }
  for (const auto& [topic_id, topic] : group->shared_topics) {
    for (const std::int32_t index : topic.initialized)
      response.partitions.insert({topic_id, index});
  }
  log_.answer_after(group->last_append, call.token, std::move(response), turn);
}

}  // namespace broker::group
