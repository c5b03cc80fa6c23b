// What a heartbeat may bring about for its whole group: expressions matched again, a new epoch, a
// new target assignment.
#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "broker/group/consumer/consumer_assignor.h"
#include "broker/group/consumer/consumer_beat.h"
#include "broker/group/consumer/consumer_expression.h"
#include "broker/group/consumer/consumer_rules.h"
#include "broker/group/epochs/topics_hash.h"

namespace broker::group {
namespace {

// Of the topics the group reads: which there are, with how many partitions, and where those are as
// far as that matters to anybody.
std::int64_t hash_of(const ConsumerGroup& group, const Topics& topics) {
  std::set<std::string_view> names;

  for (const auto& [name, members_] : group.wishes().topics) names.insert(name);
  for (const auto& [each, members_] : group.wishes().expressions) {
    const auto found = group.expressions.find(each);
    if (found == group.expressions.end()) continue;
    names.insert(found->second.topics.begin(), found->second.topics.end());
  }
  return topics_hash(names, group.wishes().racks > 0, topics);
}

std::vector<AssignmentMember> members_to_serve(const ConsumerGroup& group, const Topics& topics) {
  std::vector<AssignmentMember> out;
  std::map<std::string, std::optional<TopicShape>, std::less<>> shapes;
  for (const auto& [member_id, member] : group.members) {
    AssignmentMember& to = out.emplace_back();
    to.id = member_id;
    to.instance_id = member.instance_id;
    to.rack = member.rack;
    for (const std::string& name : group.topics_of(member)) {
      auto [it, fresh] = shapes.try_emplace(name);
      if (fresh) it->second = topics.find(name);
      if (it->second) to.topics.push_back({it->second->id, it->second->partitions});
    }
    std::ranges::sort(to.topics, {}, &AssignmentTopic::id);
    to.current = group.target_for(member_id);
  }
  return out;
}

}  // namespace

void ConsumerRules::resolve_expressions(ConsumerGroup& group, Beat& beat) {
  const ConsumerMember& member = *group.find(beat.member_id);
  const auto& old = beat.before.expression;
  if (old && old != member.expression && !group.uses_expression(*old)) {
    change(group, *old, ConsumerRecord::Expression{}, beat.records);
  }
  if (!member.expression) return;
  const Topics& topics = *beat.ask.topics;
  ConsumerGroup::Looked& looked = group.looked[*member.expression];
  const auto known = group.expressions.find(*member.expression);
  const bool is_known = known != group.expressions.end();
  const bool may_look =
      looked.version == 0 || beat.turn.now - looked.at >= config_.expression_refresh_min;
  if (is_known && (looked.version == topics.version() || !may_look)) return;
  auto found =
      matching(*member.expression, [&](const auto& visit) { topics.for_each_name(visit); });
  if (is_known && known->second.topics == found) {
    looked = {.version = topics.version(), .at = beat.turn.now};
    return;
  }
  wire::ConsumerGroupRegularExpressionValue value{
      .topics = {},
      .version = static_cast<std::int64_t>(topics.version()),
      .timestamp = beat.turn.wall_ms};
  // All of them fit one record, or those that do.
  std::size_t bytes = 0;
  for (const std::string& name : found) {
    bytes += name.size() + sizeof(std::int32_t);
    if (bytes > config_.batch_bytes_max / 2) break;
    value.topics.push_back(name);
  }
  beat.raises_epoch = true;
  const std::string expression = *member.expression;
  change(group, expression, std::move(value), beat.records);
  group.looked[expression] = {.version = topics.version(), .at = beat.turn.now};
}

void ConsumerRules::raise_epoch(ConsumerGroup& group, Beat& beat) {
  const Topics& topics = *beat.ask.topics;
  const auto hash = group.plan_next_epoch(beat.raises_epoch, topics, beat.turn.now,
                                          [&] { return hash_of(group, topics); });
  if (!hash) return;
  change(group, "",
         wire::ConsumerGroupMetadataValue{.epoch = group.epoch + 1, .metadata_hash = *hash},
         beat.records);
}

void ConsumerRules::make_target(ConsumerGroup& group, Beat& beat) {
  if (group.epoch == group.target_epoch) return;
  // Nobody is to be given, or to keep, what it does not read.
  const bool is_urgent = beat.reads_less;
  const auto reachable = group.reachable_epoch(config_.consumer_assignment_interval, beat.turn.now);
  if (!is_urgent && reachable != group.epoch) return;
  const Topics& topics = *beat.ask.topics;
  const auto preferred = group.preferred_assignor();
  const auto named = preferred ? find_assignor(*preferred) : std::nullopt;
  const Assignor assignor = named.value_or(config_.consumer_assignors.front());
  const auto assigned = assign_partitions(
      assignor, members_to_serve(group, topics),
      [&](const PartitionId& at) { return topics.racks(at.topic_id, at.partition); });
  std::size_t placed_count = 0;
  for (const auto& [member_id, partitions] : assigned) {
    placed_count += partitions.size();
    const auto known = group.target.find(member_id);
    const bool is_same = known != group.target.end() && known->second == partitions;
    if (!is_same) change(group, member_id, target_of(partitions), beat.records);
  }
  change(group, "",
         wire::ConsumerGroupTargetAssignmentMetadataValue{
             .assignment_epoch = group.epoch, .assignment_timestamp = beat.turn.wall_ms},
         beat.records);
  group.pacer.on_target_computed(beat.turn.now, placed_count);
  ++stats_.rebalances;
}

}  // namespace broker::group
