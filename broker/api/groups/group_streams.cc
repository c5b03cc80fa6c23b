// StreamsGroupHeartbeat 0-1 and StreamsGroupDescribe 0-1 (KIP-1071). The group's coordinator
// decides both. When it orders internal topics, they are created here with the member's permissions
// and quota, and the coordinator is told the result. The response does not wait for that.
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "broker/api/admin/config_entries.h"
#include "broker/api/groups/group_ask.h"
#include "broker/api/handlers.h"
#include "broker/api/security/permissions.h"
#include "broker/group/streams/assign/topology.h"
#include "broker/group/streams/streams_limits.h"
#include "broker/hosting/hosting.h"
#include "broker/link/topic_creation.h"
#include "broker/membership/controller_client.h"
#include "common/base/level.h"
#include "common/base/text.h"
#include "common/config/streams_group_config.h"
#include "common/meta/features.h"
#include "common/wire/msg/streams_group_describe_request.h"
#include "common/wire/msg/streams_group_describe_response.h"
#include "common/wire/msg/streams_group_heartbeat_request.h"
#include "common/wire/msg/streams_group_heartbeat_response.h"

namespace broker::api {
namespace {

using wire::ErrorCode;

constexpr std::chrono::seconds kStreamsCreateTimeout{10};
static_assert(kStreamsCreateTimeout < group::kTopicOrderTimeout);

group::StreamsSettings streams_settings_of(config::StreamsGroupConfig config) {
  using std::chrono::milliseconds;
  return {.session_timeout = milliseconds(config.session_timeout_ms),
          .heartbeat_interval = milliseconds(config.heartbeat_interval_ms),
          .assignment_interval = milliseconds(config.assignment_interval_ms),
          .initial_rebalance_delay = milliseconds(config.initial_rebalance_delay_ms),
          .task_offset_interval = milliseconds(config.task_offset_interval_ms),
          .assignor = {.standby_replicas = config.standby_replicas,
                       .warmup_replicas = config.warmup_replicas,
                       .acceptable_recovery_lag = config.acceptable_recovery_lag,
                       .rack_aware_tags = std::move(config.rack_aware_tags)}};
}

// A status names only the first few topics.
std::string first_few_topics(std::vector<std::string> items) {
  constexpr std::size_t kNamedMax = 3;
  if (items.size() <= kNamedMax) return base::join(items, ", ");
  const std::size_t more = items.size() - kNamedMax;
  items.resize(kNamedMax);
  return base::join(items, ", ") + " and " + std::to_string(more) + " more";
}

// Returns why the member may not create the topics now, or nothing after charging its quota.
std::optional<std::string> refusal_to_create(const Caller& caller,
                                             const group::CreateStreamsTopics& order,
                                             base::Instant now) {
  const Quota& quota = caller.quota(auth::QuotaKind::kMutation);
  if (quota && quota.bucket->take_tokens(0, quota.limit, now) > base::Duration()) {
    return "The member has exceeded its controller_mutation_rate.";
  }
  const Permit may(caller, *permission_of("CreateTopics"));
  std::vector<std::string> denied;
  double partitions = 0;
  for (const auto& topic : order.topics) {
    if (!may.topic_or_cluster(topic.name)) denied.push_back(topic.name);
    partitions += topic.partitions;
  }
  if (!denied.empty()) {
    return "Unauthorized to CREATE on topics " + first_few_topics(std::move(denied)) + ".";
  }
  // The controller rejects a larger request, and a rejected request is not charged.
  if (quota && partitions <= group::kPartitionsPerOrderMax) {
    quota.bucket->take_tokens(partitions, quota.limit, now);
  }
  return std::nullopt;
}

proto::CreateTopicsRequest streams_topics_request(const group::CreateStreamsTopics& order) {
  proto::CreateTopicsRequest request;
  for (const auto& topic : order.topics) {
    auto* out = request.add_topics();
    out->set_name(topic.name);
    out->set_partitions(topic.partitions);
    out->set_replication_factor(topic.replication_factor == 0 ? -1 : topic.replication_factor);
    for (const auto& [key, value] : topic.topic_configs) {
      auto* config = out->add_configs();
      config->set_key(key);
      config->set_value(value);
    }
  }
  return request;
}

std::string streams_creation_failure(const proto::CreateTopicsReply& made) {
  std::vector<std::string> failures;
  for (const auto& topic : made.topics()) {
    const auto code = static_cast<ErrorCode>(topic.error().code());
    if (code == ErrorCode::kNone || code == ErrorCode::kTopicAlreadyExists) continue;
    failures.push_back(topic.name() + " (" + topic.error().message() + ")");
  }
  return first_few_topics(std::move(failures));
}

// If the coordinator has moved meanwhile, the new one orders whatever is still missing.
void report_streams_topics(Node& node, io::Executor& home, group::StreamsTopicsCreated result) {
  const std::string group_id = result.group_id;
  node.groups->ask(group_id, {.back = &home}, std::move(result), [](const GroupAnswer&) {});
}

void create_streams_topics(Node& node, io::Executor& home, const group::CreateStreamsTopics& order,
                           group::StreamsTopicsCreated result) {
  create_unless_mirrored(
      node, streams_topics_request(order), Creation::kAutomatic, kStreamsCreateTimeout, home,
      [&node, &home, result = std::move(result)](
          const std::expected<proto::CreateTopicsReply, CallError>& made) mutable {
        result.failure = made ? streams_creation_failure(*made) : made.error().message;
        node.hosting->when_applied(base::Offset(made ? made->offset() : -1), home,
                                   [&node, &home, result = std::move(result)]() mutable {
                                     report_streams_topics(node, home, std::move(result));
                                   });
      });
}

// `caller` is valid until the response has been sent.
void carry_out_streams_order(Node& node, io::Executor& home, const Caller& caller,
                             const std::string& group_id, group::StreamsHeartbeatAnswer& answer) {
  group::StreamsTopicsCreated result{.group_id = group_id, .number = answer.order->number};
  const auto refusal = refusal_to_create(caller, *answer.order, home.now());
  if (!refusal) return create_streams_topics(node, home, *answer.order, std::move(result));
  for (auto& status : *answer.response.status) {
    if (status.status_code ==
        std::to_underlying(group::StreamsStatusCode::kMissingInternalTopics)) {
      status.status_detail += "; " + *refusal;
    }
  }
  result.is_denied = true;
  report_streams_topics(node, home, std::move(result));
}

}  // namespace

void streams_group_heartbeat(Context& context, const wire::StreamsGroupHeartbeatRequest& request,
                             Reply<wire::StreamsGroupHeartbeatResponse> reply) {
  Node& node = context.node;
  const auto image = node.image();
  if (!image->has_streams_groups()) {
    return reply({.error_code = ErrorCode::kUnsupportedVersion,
                  .error_message = meta::disabled_feature_message(base::kStreamsFeature)});
  }
  group::StreamsHeartbeat ask{
      .request = request,
      .settings = streams_settings_of(config::StreamsGroupConfig::resolve(
          image->group_configs(request.group_id), broker_layers(node, *image)))};
  node.groups->ask(
      request.group_id, group_caller(context), std::move(ask),
      [&node, &home = context.reactor.executor, &caller = context.caller,
       group_id = request.group_id, reply = std::move(reply)](GroupAnswer answered) mutable {
        if (!answered) return reply({.error_code = answered.error()});
        auto& answer = std::get<group::StreamsHeartbeatAnswer>(*answered);
        if (answer.order) carry_out_streams_order(node, home, caller, group_id, answer);
        reply(answer.response);
      });
}

void streams_group_describe(Context& context, const wire::StreamsGroupDescribeRequest& request,
                            Reply<wire::StreamsGroupDescribeResponse> reply) {
  auto all = std::make_shared<GroupGather<wire::StreamsGroupDescribeResponse>>(std::move(reply));
  all->response.groups.resize(request.group_ids.size());
  const bool is_enabled = context.node.image()->has_streams_groups();
  const bool with_operations = request.include_authorized_operations;
  // The topology's description for people (KIP-1331) is never stored here.
  constexpr std::int8_t kDescriptionNotStored = 1;
  const std::int8_t description_status =
      request.include_topology_description ? kDescriptionNotStored : std::int8_t{0};
  for (std::size_t i = 0; i < request.group_ids.size(); ++i) {
    const std::string& group_id = request.group_ids[i];
    all->response.groups[i].group_id = group_id;
    if (!is_enabled) {
      all->response.groups[i].error_code = ErrorCode::kUnsupportedVersion;
      all->response.groups[i].error_message = meta::disabled_feature_message(base::kStreamsFeature);
      continue;
    }
    all->wait_for_one();
    context.node.groups->ask(
        group_id, nameless_caller(context), group::DescribeStreamsGroup{.group_id = group_id},
        [all, i, with_operations, description_status, may = context.may](GroupAnswer answer) {
          auto& described = all->response.groups[i];
          if (answer) {
            described = std::get<group::DescribedStreamsGroup>(*std::move(answer)).group;
          } else {
            described.error_code = answer.error();
          }
          if (described.error_code == ErrorCode::kNone) {
            described.topology_description_status = description_status;
            if (with_operations) {
              described.authorized_operations = may.group_operations(described.group_id);
            }
          }
          all->one_done();
        });
  }
  all->one_done();
}

}  // namespace broker::api
