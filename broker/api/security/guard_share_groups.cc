// Guards of the APIs that share groups have at the group coordinator.
#include <algorithm>
#include <string>

#include "broker/api/security/guard.h"
#include "common/wire/msg/alter_share_group_offsets_request.h"
#include "common/wire/msg/alter_share_group_offsets_response.h"
#include "common/wire/msg/delete_share_group_offsets_request.h"
#include "common/wire/msg/delete_share_group_offsets_response.h"
#include "common/wire/msg/describe_share_group_offsets_request.h"
#include "common/wire/msg/describe_share_group_offsets_response.h"
#include "common/wire/msg/moldau_share_subscribe_request.h"
#include "common/wire/msg/moldau_share_subscribe_response.h"
#include "common/wire/msg/share_group_describe_request.h"
#include "common/wire/msg/share_group_describe_response.h"
#include "common/wire/msg/share_group_heartbeat_request.h"
#include "common/wire/msg/share_group_heartbeat_response.h"

namespace broker::api {
namespace {

auto by_topic_name(const Permit& may) {
  return [&may](const auto& topic) { return unless(may.topic(topic.topic_name), kTopicDenied); };
}

// `index` is the place of the group in both the request and the response.
void remove_denied_share_offsets(const Permit& may, wire::DescribeShareGroupOffsetsRequest& request,
                                 std::size_t index,
                                 Reply<wire::DescribeShareGroupOffsetsResponse>& reply) {
  auto& topics = request.groups[index].topics;
  if (!topics) {
    return reply.amend([may, index](auto& response) {
      std::erase_if(response.groups[index].topics,
                    [&](const auto& topic) { return !may.see_topic(topic.topic_name); });
    });
  }
  remove_denied(*topics, reply, by_topic_name(may),
                [index](auto& response, const auto& topic, wire::ErrorCode code) {
                  auto& group = response.groups[index];
                  if (group.error_code != wire::ErrorCode::kNone) return;
                  auto& result = group.topics.emplace_back();
                  result.topic_name = topic.topic_name;
                  for (const std::int32_t each : topic.partitions) {
                    auto& partition = set_refusal(result.partitions.emplace_back(), code);
                    partition.partition_index = each;
                    partition.start_offset = -1;
                  }
                });
}

}  // namespace

bool guard(Context& context, wire::ShareGroupHeartbeatRequest& request,
           Reply<wire::ShareGroupHeartbeatResponse>& reply) {
  if (!context.may.group(request.group_id)) return deny(reply, kGroupDenied);
  const auto& names = request.subscribed_topic_names;
  const auto allowed = [&](const std::string& name) { return context.may.topic(name); };
  return !names || std::ranges::all_of(*names, allowed) || deny(reply, kTopicDenied);
}

bool guard(Context& context, wire::ShareGroupDescribeRequest& request,
           Reply<wire::ShareGroupDescribeResponse>& reply) {
  if (context.may.everything()) return true;
  reply.amend([may = context.may](auto& response) {
    const auto hides_nothing = [&](const auto& member) {
      return std::ranges::all_of(member.assignment.topic_partitions, [&](const auto& topic) {
        return may.see_topic(topic.topic_name);
      });
    };
    for (auto& group : response.groups) {
      if (std::ranges::all_of(group.members, hides_nothing)) continue;
      group = {.error_code = kTopicDenied,
               .error_message =
                   "The group consumes a topic that this client is not authorized to describe.",
               .group_id = group.group_id};
    }
  });
  return remove_denied(
      request.group_ids, reply,
      [&](const std::string& id) { return unless(context.may.group(id), kGroupDenied); },
      [](auto& response, const std::string& id, wire::ErrorCode code) {
        set_refusal(response.groups.emplace_back(), code).group_id = id;
      });
}

bool guard(Context& context, wire::DescribeShareGroupOffsetsRequest& request,
           Reply<wire::DescribeShareGroupOffsetsResponse>& reply) {
  if (context.may.everything()) return true;
  remove_denied(
      request.groups, reply,
      [&](const auto& group) { return unless(context.may.group(group.group_id), kGroupDenied); },
      [](auto& response, const auto& group, wire::ErrorCode code) {
        set_refusal(response.groups.emplace_back(), code).group_id = group.group_id;
      });
  for (std::size_t i = 0; i < request.groups.size(); ++i) {
    remove_denied_share_offsets(context.may, request, i, reply);
  }
  return true;
}

bool guard(Context& context, wire::AlterShareGroupOffsetsRequest& request,
           Reply<wire::AlterShareGroupOffsetsResponse>& reply) {
  if (!context.may.group(request.group_id)) return deny(reply, kGroupDenied);
  return remove_denied(request.topics, reply, by_topic_name(context.may),
                       [](auto& response, const auto& topic, wire::ErrorCode code) {
                         if (response.error_code != wire::ErrorCode::kNone) return;
                         auto& result = response.responses.emplace_back();
                         result.topic_name = topic.topic_name;
                         for (const auto& each : topic.partitions) {
                           set_refusal(result.partitions.emplace_back(), code).partition_index =
                               each.partition_index;
                         }
                       });
}

bool guard(Context& context, wire::DeleteShareGroupOffsetsRequest& request,
           Reply<wire::DeleteShareGroupOffsetsResponse>& reply) {
  if (!context.may.group(request.group_id)) return deny(reply, kGroupDenied);
  return remove_denied(request.topics, reply, by_topic_name(context.may),
                       [](auto& response, const auto& topic, wire::ErrorCode code) {
                         if (response.error_code != wire::ErrorCode::kNone) return;
                         set_refusal(response.responses.emplace_back(), code).topic_name =
                             topic.topic_name;
                       });
}

bool guard(Context& context, wire::MoldauShareSubscribeRequest& request,
           Reply<wire::MoldauShareSubscribeResponse>& reply) {
  if (!context.may.group(request.group_id)) return deny(reply, kGroupDenied);
  return context.may.topic(request.topic_name) || deny(reply, kTopicDenied);
}

}  // namespace broker::api
