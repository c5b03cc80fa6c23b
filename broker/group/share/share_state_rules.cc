#include "broker/group/share/share_state_rules.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "broker/group/limits.h"
#include "broker/group/share/awaited_topics.h"
#include "common/base/backoff.h"
#include "common/base/check.h"
#include "common/base/mutant.h"

namespace broker::group {

using wire::ErrorCode;

namespace {

using StateChange = ShareStateRules::Change;

constexpr std::chrono::milliseconds kShareStateRetryMin{100};
constexpr std::size_t kQuotedIdBytesMax = 1'000;
// A reset does not raise the group epoch further than this, so that the epoch cannot overflow.
constexpr std::int32_t kAdoptedStateEpochMax = 1 << 30;

Response failed_state_change(const StateChange& change, wire::Error error) {
  if (std::holds_alternative<DeleteGroup>(change)) return GroupDeleted{.error = error.code};
  return ShareStateChanged{.error = std::move(error)};
}

// Returns the topics that the change initializes.
std::set<base::Uuid> topics_to_initialize(const StateChange& change) {
  if (const auto* subscribe = std::get_if<SubscribeShareGroup>(&change))
    return {subscribe->topic_id};
  std::set<base::Uuid> ids;
  if (const auto* reset = std::get_if<ResetShareOffsets>(&change)) {
    for (const auto& [at, start_] : reset->start_offsets) ids.insert(at.topic_id);
  }
  return ids;
}

bool is_same_subscription(const StateChange& first, const StateChange& second) {
  const auto* a = std::get_if<SubscribeShareGroup>(&first);
  const auto* b = std::get_if<SubscribeShareGroup>(&second);
  return a != nullptr && b != nullptr && a->topic_id == b->topic_id;
}

// Changes `shared` as the request intends, and returns the order for it.
ShareStateWork plan_state_change(const StateChange& change, const Topics& topics,
                                 SharedTopics& shared,
                                 std::map<PartitionId, wire::Error>& refused) {
  ShareStateWork work;
  if (const auto* subscribe = std::get_if<SubscribeShareGroup>(&change)) {
    const TopicShape topic = *find_by_id(topics, subscribe->topic_id);
    add_topic(shared, topic);
    SharedTopic& known = shared.at(topic.id);
    if (subscribe->reads_existing && known.first_added > 0) known.first_added = ~known.first_added;
    for (std::int32_t i = 0; i < topic.partitions; ++i)
      work.to_initialize[{topic.id, i}] = known.start_of(i);
  } else if (const auto* reset = std::get_if<ResetShareOffsets>(&change)) {
    work.keeps_existing = reset->keeps_progress;
    work.is_followed = reset->is_followed;
    work.to_initialize = reset->start_offsets;
    for (const auto& [at, start_] : reset->start_offsets) {
      add_partition(shared, *find_by_id(topics, at.topic_id), at.partition);
    }
  } else if (const auto* deletion = std::get_if<DeleteShareOffsets>(&change)) {
    for (const base::Uuid& topic_id : deletion->topic_ids) {
      if (shared.contains(topic_id)) {
        order_deletion(shared, topic_id, topics, work);
      } else {
        refused[{topic_id, 0}] = {ErrorCode::kUnknownTopicOrPartition,
                                  "The group has no offsets for this topic."};
      }
    }
  } else if (!MUTANT("share-group-leaves-its-state")) {
    for (const auto& [topic_id, topic_] : shared) order_deletion(shared, topic_id, topics, work);
  }
  return work;
}

void store_shared_topics(ShareGroup& group, SharedTopics& next, const Turn& turn,
                         std::vector<Record>& records) {
  trim_gone(next);
  if (next == group.shared_topics) return;
  group.change("", state_metadata_of(next, turn.topics->level()), records);
}

}  // namespace

wire::Error check_share_group(const GroupTable& groups, const std::string& group_id,
                              bool may_create) {
  // A message with the longest ID would not fit a response.
  const auto subject = [&] {
    return group_id.size() <= kQuotedIdBytesMax ? "Group " + group_id : "The group";
  };
  if (const Group* group = groups.find(group_id)) {
    if (group->type() == GroupType::kShare) return {};
    return {ErrorCode::kGroupIdNotFound, subject() + " is not a share group."};
  }
  if (!may_create) return {ErrorCode::kGroupIdNotFound, subject() + " does not exist."};
  if (groups.is_full()) return {ErrorCode::kCoordinatorNotAvailable, "There are too many groups."};
  return {};
}

// ---- requests

void ShareStateRules::request(Token token, const std::string& group_id, Change change, Turn& turn) {
  const auto found = running_.find(group_id);
  if (found == running_.end()) return start(group_id, {token, std::move(change)}, turn);
  Running& running = found->second;
  if (running.tokens.size() + running.queue.size() >= kWaitingShareRequestsMax) {
    return turn.answer(token,
                       failed_state_change(change, {ErrorCode::kCoordinatorLoadInProgress,
                                                    "Too many requests wait for the group."}));
  }
  // The order under way covers the same partitions unless the topic has grown since.
  if (running.change && is_same_subscription(*running.change, change)) {
    const auto topic = find_by_id(*turn.topics, std::get<SubscribeShareGroup>(change).topic_id);
    if (topic && std::cmp_equal(topic->partitions, running.work.to_initialize.size())) {
      return running.tokens.push_back(token);
    }
  }
  running.queue.push_back({token, std::move(change)});
}

wire::Error ShareStateRules::check_change(const std::string& group_id, const Change& change,
                                          const Topics& topics) const {
  const bool subscribes = std::holds_alternative<SubscribeShareGroup>(change);
  const bool may_create = subscribes || std::holds_alternative<ResetShareOffsets>(change);
  if (auto error = check_share_group(groups_, group_id, may_create);
      error.code != ErrorCode::kNone) {
    return error;
  }
  const auto* group = groups_.find_as<ShareGroup>(group_id);
  // A cluster link may set the starts in a topic that no member reads.
  const auto* reset = std::get_if<ResetShareOffsets>(&change);
  const bool is_followed = reset != nullptr && reset->is_followed;
  const bool has_members = group != nullptr && !group->is_empty();
  if (has_members && !subscribes && !is_followed) return {ErrorCode::kNonEmptyGroup, ""};
  std::set<std::string> names;
  for (const base::Uuid& topic_id : topics_to_initialize(change)) {
    auto name = topics.name_of(topic_id);
    if (!name) return {ErrorCode::kUnknownTopicOrPartition, "A topic has just been deleted."};
    if (has_members && is_followed && group->is_subscribed_to(*name))
      return {ErrorCode::kNonEmptyGroup, ""};
    if (group != nullptr && group->shared_topics.contains(topic_id) &&
        group->shared_topics.at(topic_id).is_deleting) {
      return {ErrorCode::kCoordinatorLoadInProgress,
              "The group's earlier offsets for topic " + *name + " are still being deleted."};
    }
    names.insert(*std::move(name));
  }
  return check_room(group_id, {names.begin(), names.end()}, topics);
}

wire::Error ShareStateRules::check_room(const std::string& group_id,
                                        const std::set<std::string_view>& names,
                                        const Topics& topics) const {
  static const SharedTopics kNoTopics;
  const auto* group = groups_.find_as<ShareGroup>(group_id);
  SharedTopicsBudget budget(group != nullptr ? group->shared_topics : kNoTopics, group_id,
                            config_.batch_bytes_max);
  for (const std::string_view name : names) {
    const auto topic = topics.find(name);
    if (!topic || budget.reserve(*topic)) continue;
    return {ErrorCode::kInvalidRequest,
            "The share group would have too many partitions with topic " + topic->name +
                ". Delete its offsets for topics that it no longer reads, or use another group."};
  }
  return {};
}

void ShareStateRules::start(const std::string& group_id, Request request, Turn& turn) {
  const Topics& topics = *turn.topics;
  if (auto error = check_change(group_id, request.change, topics); error.code != ErrorCode::kNone) {
    return log_.answer_after(log_.last_append(), request.token,
                             failed_state_change(request.change, std::move(error)), turn);
  }
  std::vector<Record> records;
  auto* group = groups_.find_as<ShareGroup>(group_id);
  if (group == nullptr) {
    group = &groups_.put(ShareGroup(group_id));
    group->change("", wire::ShareGroupMetadataValue{.epoch = group->epoch}, records);
  }
  Running running{.change = std::move(request.change), .tokens = {request.token}};
  SharedTopics next = current_topics(*group, topics);
  running.work = plan_state_change(*running.change, topics, next, running.refused);
  // A higher state epoch fences the leaders that still have the earlier state.
  if (std::holds_alternative<ResetShareOffsets>(*running.change) && !running.work.is_empty())
    group->raise_epoch(records);
  store_shared_topics(*group, next, turn, records);
  log_.append_in_parts(*group, std::move(records), turn);
  if (running.work.is_empty()) return finish(*group, running, {}, turn);
  send(*group, std::move(running), turn);
}

bool ShareStateRules::must_stay_empty(std::string_view group_id) const {
  const auto found = running_.find(group_id);
  if (found == running_.end() || !found->second.change) return false;
  return !std::holds_alternative<SubscribeShareGroup>(*found->second.change);
}

// ---- work that no request waits for

SharedTopics ShareStateRules::current_topics(const ShareGroup& group, const Topics& topics) const {
  SharedTopics next = group.shared_topics;
  drop_missing(next, topics);
  drop_unawaited(next, group);
  SharedTopicsBudget budget(next, group.id, config_.batch_bytes_max);
  for (const TopicShape& topic : find_grown(next, topics)) {
    if (budget.reserve(topic)) add_growth(next, topic);
  }
  return next;
}

void ShareStateRules::on_heartbeat(ShareGroup& group, bool has_other_topics,
                                   std::vector<Record> records, Turn& turn) {
  const Topics& topics = *turn.topics;
  const bool has_news = has_other_topics || group.topics_version_seen != topics.version();
  if (has_news) {
    group.topics_version_seen = topics.version();
    SharedTopics next = current_topics(group, topics);
    SharedTopicsBudget budget(next, group.id, config_.batch_bytes_max);
    std::vector<std::string_view> missing;
    for (const std::string_view name : group.subscribed_topics()) {
      const auto topic = topics.find(name);
      if (topic && budget.reserve(*topic)) add_topic(next, *topic);
      if (!topic) missing.push_back(name);
    }
    add_awaited(next, missing, budget);
    store_shared_topics(group, next, turn, records);
  }
  log_.append_in_parts(group, std::move(records), turn);
  // The share coordinator may have lost the state, as after an unclean election.
  const bool verifies = !group.state_verified_at ||
                        turn.now - *group.state_verified_at >= config_.share_initialize_retry;
  const bool is_pausing =
      deadlines_.is_set({.kind = DeadlineKind::kShareState, .group_id = group.id});
  if (verifies || (has_news && !is_pausing)) start_background(group, verifies, turn);
}

void ShareStateRules::on_deadline(ShareGroup& group, Turn& turn) {
  start_background(group, /*verifies=*/false, turn);
}

void ShareStateRules::start_background(ShareGroup& group, bool verifies, Turn& turn) {
  if (running_.contains(group.id)) return;
  if (verifies) group.state_verified_at = turn.now;
  SharedTopics next = current_topics(group, *turn.topics);
  Running running;
  for (const auto& [topic_id, topic] : next) {
    if (topic.is_deleting) order_deletion(next, topic_id, *turn.topics, running.work);
    for (const std::int32_t index : topic.initializing) {
      running.work.to_initialize[{topic_id, index}] = topic.start_of(index);
    }
    if (!verifies || !group.is_subscribed_to(topic.name)) continue;
    for (const std::int32_t index : topic.initialized) {
      running.work.to_initialize[{topic_id, index}] = kRestoredStartOffset;
    }
  }
  std::vector<Record> records;
  store_shared_topics(group, next, turn, records);
  log_.append_in_parts(group, std::move(records), turn);
  if (!running.work.is_empty()) send(group, std::move(running), turn);
}

void ShareStateRules::schedule_retry(const ShareGroup& group, Turn& turn) {
  const bool has_grown =
      turn.topics != nullptr && !find_grown(group.shared_topics, *turn.topics).empty();
  if (!has_grown && !has_unfinished_work(group.shared_topics)) return;
  const base::Duration pause = group.state_failures == 0
                                   ? base::Duration{}
                                   : base::doubled(kShareStateRetryMin, group.state_failures - 1,
                                                   config_.share_initialize_retry);
  deadlines_.set({.kind = DeadlineKind::kShareState, .group_id = group.id}, turn.now + pause);
}

void ShareStateRules::resume(Turn& turn) {
  groups_.for_each<ShareGroup>([&](const ShareGroup& group) {
    if (!deadlines_.is_set({.kind = DeadlineKind::kShareState, .group_id = group.id}))
      schedule_retry(group, turn);
  });
}

void ShareStateRules::on_topic_deleted(const base::Uuid& topic_id, Turn& turn) {
  groups_.for_each<ShareGroup>([&](ShareGroup& group) {
    if (!group.shared_topics.contains(topic_id)) return;
    SharedTopics next = group.shared_topics;
    mark_gone(next, topic_id);
    std::vector<Record> records;
    store_shared_topics(group, next, turn, records);
    log_.append_in_parts(group, std::move(records), turn);
  });
}

// ---- orders

void ShareStateRules::send(ShareGroup& group, Running running, Turn& turn) {
  deadlines_.cancel({.kind = DeadlineKind::kShareState, .group_id = group.id});
  running.work.state_epoch = group.epoch;
  running.after = group.last_append;
  running.number = log_.order_after(group, running.work, turn);
  running_.insert_or_assign(group.id, std::move(running));
}

void ShareStateRules::on_order_done(const OrderResult& result, Turn& turn) {
  auto entry = running_.extract(result.group_id);
  CHECK(!entry.empty() && entry.mapped().number == result.number);
  Running& running = entry.mapped();
  auto* group = groups_.find_as<ShareGroup>(result.group_id);
  CHECK(group != nullptr);
  if (repeat_fenced_reset(*group, running, result, turn)) return;
  group->state_failures = result.errors.empty() ? 0 : group->state_failures + 1;
  if (!result.errors.empty()) ++stats_.share_state_failures;
  finish(*group, running, result, turn);
  // During an outage, each request in the queue would otherwise add its own timeout.
  const auto outage = std::ranges::find(result.errors, ErrorCode::kCoordinatorNotAvailable,
                                        [](const auto& each) { return each.second.code; });
  if (outage != result.errors.end()) return fail_requests(running, outage->second, turn);
  for (Request& next : running.queue) {
    request(next.token, result.group_id, std::move(next.change), turn);
  }
}

// The stored state epoch is ahead if __consumer_offsets has lost records.
bool ShareStateRules::repeat_fenced_reset(ShareGroup& group, Running& running,
                                          const OrderResult& result, Turn& turn) {
  const auto stored = result.fencing_state_epoch;
  if (!stored || *stored < group.epoch || *stored >= kAdoptedStateEpochMax) return false;
  std::vector<Record> records;
  group.change(
      "", wire::ShareGroupMetadataValue{.epoch = *stored + 1, .metadata_hash = group.metadata_hash},
      records);
  log_.append_in_parts(group, std::move(records), turn);
  send(group, std::move(running), turn);
  return true;
}

// Records the result and responds. The group may be erased.
void ShareStateRules::finish(ShareGroup& group, Running& running, const OrderResult& result,
                             Turn& turn) {
  SharedTopics next = group.shared_topics;
  const bool has_more = apply_result(next, running.work, result);
  const bool deletes_group = running.change && std::holds_alternative<DeleteGroup>(*running.change);
  const bool ends_group = deletes_group && result.errors.empty();
  std::vector<Record> records;
  if (ends_group) {
    records = group.tombstones();
  } else {
    // The epoch comes first, so that no prefix of the records leaves partitions unassigned.
    if (has_more && !group.is_empty()) {
      group.raise_epoch(records);
      group.pacer.on_epoch_raised(turn.now);
    }
    store_shared_topics(group, next, turn, records);
  }
  log_.append_in_parts(group, std::move(records), turn);
  // A subscribed topic whose deletion has ended is initialized at the next heartbeat.
  if (!running.work.to_delete.empty()) group.topics_version_seen = 0;

  running.refused.insert(result.errors.begin(), result.errors.end());
  const Response response =
      deletes_group ? Response(GroupDeleted{ends_group ? ErrorCode::kNone
                                                       : result.errors.begin()->second.code})
                    : Response(ShareStateChanged{.partition_errors = std::move(running.refused)});
  for (const Token token : std::exchange(running.tokens, {})) {
    log_.answer_after(group.last_append, token, response, turn);
  }
  if (!ends_group) return schedule_retry(group, turn);
  group.cancel_deadlines(deadlines_);
  groups_.erase(group.id);
}

void ShareStateRules::fail_requests(Running& running, const wire::Error& error, Turn& turn) {
  for (const Token token : std::exchange(running.tokens, {})) {
    turn.answer(token, failed_state_change(*running.change, error));
  }
  for (const Request& request : std::exchange(running.queue, {})) {
    turn.answer(request.token, failed_state_change(request.change, error));
  }
}

void ShareStateRules::give_up_waiting(AppendNumber number, Turn& turn) {
  for (auto& [id_, running] : running_) {
    if (running.after > number || log_.is_committed(running.after)) continue;
    fail_requests(running, {ErrorCode::kCoordinatorNotAvailable, ""}, turn);
  }
}

void ShareStateRules::fail_all(ErrorCode error, Turn& turn) {
  for (auto& [id_, running] : running_) fail_requests(running, {error, ""}, turn);
}

}  // namespace broker::group
