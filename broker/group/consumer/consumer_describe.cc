// ConsumerGroupDescribe 0-1, for one group.
#include <utility>

#include "broker/group/consumer/consumer_rules.h"

namespace broker::group {
namespace {

using Described = wire::ConsumerGroupDescribeResponse;

// A member's kind.
constexpr std::int8_t kClassicMember = 0;
constexpr std::int8_t kConsumerMember = 1;

Described::Assignment described(const Partitions& partitions, const Topics& topics) {
  Described::Assignment out;
  for (const PartitionId& at : partitions) {
    const bool is_same =
        !out.topic_partitions.empty() && out.topic_partitions.back().topic_id == at.topic_id;
    if (!is_same) {
      // Of a topic that is gone there is no more to be said.
      const auto name = topics.name_of(at.topic_id);
      if (!name) continue;
      auto& topic = out.topic_partitions.emplace_back();
      topic.topic_id = at.topic_id;
      topic.topic_name = *name;
    }
    out.topic_partitions.back().partitions.push_back(at.partition);
  }
  return out;
}

Described::Member described(const ConsumerGroup& group, const ConsumerMember& member,
                            const Topics& topics) {
  Described::Member out{.member_id = member.id,
                        .instance_id = member.instance_id,
                        .rack_id = member.rack,
                        .member_epoch = member.epoch,
                        .client_id = member.client_id,
                        .client_host = member.client_host,
                        .subscribed_topic_names = {member.topics.begin(), member.topics.end()},
                        .subscribed_topic_regex = member.expression,
                        .assignment = {},
                        .target_assignment = {},
                        .member_type = member.classic ? kClassicMember : kConsumerMember};
  Partitions held;  // what it gives back is its own until it has
  for (const auto* part : {&member.owned, &member.revoking}) {
    for (const auto& [at, _] : *part) held.insert(at);
  }
  out.assignment = described(held, topics);
  const auto target = group.target.find(member.id);
  if (target != group.target.end()) out.target_assignment = described(target->second, topics);
  return out;
}

}  // namespace

void ConsumerRules::describe(const Call& call, const DescribeConsumerGroup& request, Turn& turn) {
  const Group* any = groups_.find(request.group_id);
  const auto* group = group_cast<ConsumerGroup>(any);
  DescribedConsumerGroup response;
  response.group.group_id = request.group_id;
  if (group == nullptr) {
    response.group.error_code = wire::ErrorCode::kGroupIdNotFound;
    response.group.error_message = any == nullptr
                                       ? "Group " + request.group_id + " not found."
                                       : "Group " + request.group_id + " is not a consumer group.";
    return log_.answer_after(log_.last_append(), call.token, std::move(response), turn);
  }

  response.group.group_state = group->state_name();
  response.group.group_epoch = group->epoch;
  response.group.assignment_epoch = group->target_epoch;
  response.group.assignor_name =
      group->preferred_assignor().value_or(std::string(name(config_.consumer_assignors.front())));
  for (const auto& [id_, member] : group->members) {
    response.group.members.push_back(described(*group, member, *request.topics));
  }
  log_.answer_after(group->last_append, call.token, std::move(response), turn);
}

}  // namespace broker::group
