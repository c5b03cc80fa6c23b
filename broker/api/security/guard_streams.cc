// The guards of the APIs of Streams groups.
#include <algorithm>
#include <set>
#include <string>
#include <string_view>

#include "broker/api/security/guard.h"
#include "common/meta/image.h"
#include "common/meta/topic_name.h"
#include "common/wire/msg/streams_group_describe_request.h"
#include "common/wire/msg/streams_group_describe_response.h"
#include "common/wire/msg/streams_group_heartbeat_request.h"
#include "common/wire/msg/streams_group_heartbeat_response.h"

namespace broker::api {
namespace {

template <class Subtopology>
std::set<std::string_view> topics_in_topology(const std::vector<Subtopology>& subtopologies) {
  std::set<std::string_view> names;
  for (const Subtopology& each : subtopologies) {
    names.insert(each.source_topics.begin(), each.source_topics.end());
    names.insert(each.repartition_sink_topics.begin(), each.repartition_sink_topics.end());
    for (const auto& topic : each.repartition_source_topics) names.insert(topic.name);
    for (const auto& topic : each.state_changelog_topics) names.insert(topic.name);
  }
  return names;
}

// Returns why no topology may use a topic of this name, or nothing.
std::optional<std::string> why_not_in_topology(std::string_view name) {
  if (meta::is_internal_topic(name)) {
    return "A topology cannot use the internal topic " + std::string(name) + ".";
  }
  if (!meta::why_bad_topic_name(name)) return std::nullopt;
  constexpr std::size_t kQuotedBytesMax = 1'000;
  if (name.size() > kQuotedBytesMax) return "A topic name in the topology is too long.";
  return "The topology uses \"" + std::string(name) + "\", which is not a valid topic name.";
}

}  // namespace

bool guard(Context& context, wire::StreamsGroupHeartbeatRequest& request,
           Reply<wire::StreamsGroupHeartbeatResponse>& reply) {
  if (!context.may.group(request.group_id)) return deny(reply, kGroupDenied);
  if (!request.topology) return true;
  const auto names = topics_in_topology(request.topology->subtopologies);
  // As in Kafka, the names are checked before they are authorized.
  for (const std::string_view name : names) {
    if (auto why = why_not_in_topology(name)) {
      reply({.error_code = wire::ErrorCode::kStreamsInvalidTopology,
             .error_message = std::move(why)});
      return false;
    }
  }
  const auto allowed = [&](std::string_view name) { return context.may.topic(name); };
  return std::ranges::all_of(names, allowed) || deny(reply, kTopicDenied);
}

bool guard(Context& context, wire::StreamsGroupDescribeRequest& request,
           Reply<wire::StreamsGroupDescribeResponse>& reply) {
  if (context.may.everything()) return true;
  reply.amend([may = context.may](wire::StreamsGroupDescribeResponse& response) {
    const auto is_seen = [&](std::string_view name) { return may.see_topic(name); };
    for (auto& group : response.groups) {
      if (!group.topology || !group.topology->subtopologies) continue;
      if (std::ranges::all_of(topics_in_topology(*group.topology->subtopologies), is_seen))
        continue;
      group = {
          .error_code = kTopicDenied,
          .error_message = "The group uses a topic that this client is not authorized to describe.",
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

}  // namespace broker::api
