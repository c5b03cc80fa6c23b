// StreamsGroupHeartbeat 0-1. One heartbeat updates the topology, the member, the group epoch, the
// target and the member's tasks, in this order. Every prefix of its records is a valid state.
#include <string>
#include <utility>

#include "broker/group/streams/assign/task_assignor.h"
#include "broker/group/streams/streams_reconcile.h"
#include "broker/group/streams/streams_response.h"
#include "broker/group/streams/streams_rules.h"
#include "common/base/mutant.h"
#include "common/base/text.h"

namespace broker::group {
namespace {

// Kafka stores the first of these configs. The others are stored only if they have been changed.
StreamsGroup::AssignmentConfigs assignment_configs_of(const TaskAssignorOptions& options) {
  StreamsGroup::AssignmentConfigs configs{
      {"num.standby.replicas", std::to_string(options.standby_replicas)}};
  if (options.warmup_replicas != TaskAssignorOptions().warmup_replicas) {
    configs.push_back({"num.warmup.replicas", std::to_string(options.warmup_replicas)});
  }
  if (!options.rack_aware_tags.empty()) {
    configs.push_back({"rack.aware.assignment.tags",
                       bounded_streams_message(base::join(options.rack_aware_tags, ","))});
  }
  return configs;
}

// Returns whether the member needs a new target although the present one is of the group epoch.
bool has_outdated_target(const StreamsGroup& group, const StreamsBeat& beat) {
  if (group.epoch != group.target_epoch) return false;
  const auto share = group.target.find(beat.request.member_id);
  // A crash can lose the records that followed the member's own.
  if (share == group.target.end()) return true;
  const TaskOffsets* offsets = group.reported_offsets.of(beat.request.member_id);
  return offsets != nullptr && !MUTANT("streams-warmup-never-ends") &&
         has_caught_up_warmup(share->second.warmup, *offsets,
                              beat.settings.assignor.acceptable_recovery_lag);
}

TaskTarget compute_task_target(const StreamsGroup& group, const TaskAssignorOptions& options) {
  std::vector<TaskMember> members;
  members.reserve(group.members.size());
  for (const auto& [member_id, member] : group.members) {
    TaskMember& view = members.emplace_back();
    view.id = member_id;
    view.process_id = member.metadata.process_id;
    for (const auto& [key, value] : member.metadata.client_tags) view.tags[key] = value;
    view.previous = &group.target_for(member_id);
    view.offsets = group.reported_offsets.of(member_id);
  }
  if (group.topology->is_ready()) {
    return assign_tasks(group.topology->configured().tasks, members, options);
  }
  return assign_tasks(TopologyTasks(), members, options);
}

}  // namespace

void StreamsRules::heartbeat(const Call& call, const StreamsHeartbeat& ask, Turn& turn) {
  StreamsBeat beat{.call = call,
                   .request = ask.request,
                   .topics = *ask.topics,
                   .settings = ask.settings ? *ask.settings : config_.streams,
                   .turn = turn};
  const auto refuse = [&](StreamsRefusal why) {
    StreamsHeartbeatAnswer answer;
    answer.response.error_code = why.error;
    answer.response.error_message = bounded_streams_message(std::move(why.message));
    turn.answer(call.token, std::move(answer));
  };
  if (auto parsed = beat.parse(); !parsed) return refuse(std::move(parsed.error()));
  if (auto why = beat.joins() ? refusal_to_join(beat) : refusal_to_stay(beat)) {
    return refuse(*std::move(why));
  }
  StreamsGroup& group =
      beat.joins() ? group_to_join(beat) : *groups_.find_as<StreamsGroup>(ask.request.group_id);
  if (ask.request.shutdown_application && !group.shutdown_requested_by) {
    group.shutdown_requested_by = ask.request.member_id;
  }
  if (ask.request.member_epoch < kJoinEpoch) return leave(group, beat);

  update_member(group, beat);
  group.reported_offsets.update(ask.request, group.topology->configured().tasks);
  group.pacer.set_interval(beat.settings.assignment_interval);
  raise_epoch(group, beat);
  make_target(group, beat);
  reconcile(group, beat);
  log_.append_in_parts(group, std::move(beat.records), turn);
  deadlines_.set({DeadlineKind::kStreamsSession, group.id, ask.request.member_id},
                 turn.now + beat.settings.session_timeout);
  respond(group, beat);
}

// Creates the group or converts an empty classic one, and stores the member's topology if it is
// new.
StreamsGroup& StreamsRules::group_to_join(StreamsBeat& beat) {
  const std::string& group_id = beat.request.group_id;
  auto* group = groups_.find_as<StreamsGroup>(group_id);
  if (group == nullptr) {
    migration_.end_empty_classic(group_id, beat.records);
    group = &groups_.put(StreamsGroup(group_id));
  }
  const auto& present = group->topology;
  // While others run, only a member with a stale topology is admitted with a different one.
  const bool may_replace = !group->has_running_member(beat.request.member_id);
  if (!present || (may_replace && !present->is_same_as(*beat.topology))) {
    // The tasks that static members have left behind belong to the old topology.
    while (present && !group->members.empty()) {
      drop_member(*group, group->members.begin()->first, beat.records);
    }
    change(*group, "", beat.topology, beat.records);
    beat.raises_epoch = true;
  }
  if (group->is_empty()) {
    group->initial_delay_until = beat.turn.now + beat.settings.initial_rebalance_delay;
  }
  // The application has shut down as it was asked to, and this member starts it again.
  if (!group->has_running_member()) group->shutdown_requested_by.reset();
  refresh_topology(*group, beat.topics);
  return *group;
}

void StreamsRules::raise_epoch(StreamsGroup& group, StreamsBeat& beat) {
  const GroupTopology& topology = *group.topology;
  wire::StreamsGroupMetadataValue next{
      .epoch = group.epoch,
      .metadata_hash = topology.metadata_hash(),
      .validated_topology_epoch =
          topology.is_ready() ? topology.stored().epoch : StreamsGroup::kNotValidated,
      .last_assignment_configs = assignment_configs_of(beat.settings.assignor)};
  const bool is_due =
      beat.raises_epoch || next != group.metadata_record() || has_outdated_target(group, beat);
  if (!is_due) return;
  ++next.epoch;
  change(group, "", std::move(next), beat.records);
  group.pacer.on_epoch_raised(beat.turn.now);
}

void StreamsRules::make_target(StreamsGroup& group, StreamsBeat& beat) {
  const base::Instant now = beat.turn.now;
  if (group.initial_delay_until && now < *group.initial_delay_until) return;
  group.initial_delay_until.reset();
  if (group.reachable_epoch(beat.settings.assignment_interval, now) == group.target_epoch) return;
  std::size_t placed_count = 0;
  for (const auto& [member_id, share] : compute_task_target(group, beat.settings.assignor)) {
    placed_count += share.active.size() + share.standby.size() + share.warmup.size();
    const auto known = group.target.find(member_id);
    if (known != group.target.end() && known->second == share) continue;
    change(group, member_id, target_record_of(share), beat.records);
  }
  change(group, "",
         wire::StreamsGroupTargetAssignmentMetadataValue{.assignment_epoch = group.epoch,
                                                         .assignment_timestamp = beat.turn.wall_ms},
         beat.records);
  group.pacer.on_target_computed(now, placed_count);
  ++stats_.rebalances;
  ++stats_.streams_rebalances;
}

void StreamsRules::reconcile(StreamsGroup& group, StreamsBeat& beat) {
  const StreamsMember& member = *group.find(beat.request.member_id);
  if (beat.joins() || beat.request.member_epoch != member.epoch) beat.sends_tasks = true;
  if (const auto next = reconcile_tasks(group, member, beat.reported)) {
    if (next->owned != member.owned) beat.sends_tasks = true;
    change(group, member.id, next->current_record(), beat.records);
    schedule_revocation(group, member, beat.turn);
  }
  // Tasks also change within an epoch. A client reports its tasks again after a lost response.
  if (beat.reported && *beat.reported != without_epochs(member.owned)) beat.sends_tasks = true;
}

void StreamsRules::respond(StreamsGroup& group, StreamsBeat& beat) {
  StreamsHeartbeatAnswer answer{.response = streams_response(group, beat, config_)};
  // The topics are created with the member's permissions, so they must be those of its own
  // topology.
  const StreamsMember& member = *group.find(beat.request.member_id);
  if (member.metadata.topology_epoch >= group.topology->stored().epoch) {
    answer.order = group.topology->order_missing_topics(last_order_ + 1, beat.turn.now);
  }
  if (answer.order) last_order_ = answer.order->number;
  log_.answer_after(group.last_append, beat.call.token, std::move(answer), beat.turn);
}

void StreamsRules::on_topics_created(const Call& call, const StreamsTopicsCreated& result,
                                     Turn& turn) {
  if (result.is_denied || !result.failure.empty()) ++stats_.streams_topic_creation_failures;
  auto* group = groups_.find_as<StreamsGroup>(result.group_id);
  if (group != nullptr && group->topology) group->topology->on_topics_created(result, turn.now);
  turn.answer(call.token, StreamsTopicsNoted{});
}

void StreamsRules::change(StreamsGroup& group, std::string member_id, StreamsRecord::Value value,
                          std::vector<Record>& records) {
  const StreamsRecord record{
      .group_id = group.id, .name = std::move(member_id), .value = std::move(value)};
  group.apply(record);
  group.logged = true;
  records.push_back(encode_streams(record));
}

}  // namespace broker::group
