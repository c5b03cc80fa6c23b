// ShareGroupHeartbeat 1, ShareGroupDescribe 1, AlterShareGroupOffsets 0, DeleteShareGroupOffsets 0
// (KIP-932) and MoldauShareSubscribe 0-1. These handlers resolve topic names and configs, and hand
// the rest to the group's coordinator.
#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "broker/api/admin/config_entries.h"
#include "broker/api/groups/group_ask.h"
#include "broker/api/handlers.h"
#include "common/base/level.h"
#include "common/base/timer_wheel.h"
#include "common/config/share_group_config.h"
#include "common/meta/features.h"
#include "common/wire/msg/alter_share_group_offsets_request.h"
#include "common/wire/msg/alter_share_group_offsets_response.h"
#include "common/wire/msg/delete_share_group_offsets_request.h"
#include "common/wire/msg/delete_share_group_offsets_response.h"
#include "common/wire/msg/moldau_share_subscribe_request.h"
#include "common/wire/msg/moldau_share_subscribe_response.h"
#include "common/wire/msg/share_group_describe_request.h"
#include "common/wire/msg/share_group_describe_response.h"
#include "common/wire/msg/share_group_heartbeat_request.h"
#include "common/wire/msg/share_group_heartbeat_response.h"

namespace broker::api {
namespace {

using wire::ErrorCode;

wire::Error share_groups_off() {
  return {ErrorCode::kUnsupportedVersion, meta::disabled_feature_message(base::kShareFeature)};
}

wire::Error check_share_request(const meta::Image& image, const std::string& group_id) {
  if (!image.has_share_groups()) return share_groups_off();
  return {group_id.empty() ? ErrorCode::kInvalidGroupId : ErrorCode::kNone, ""};
}

// `Result` is a response or a part of one.
template <class Result>
Result with_share_error(const wire::Error& error, Result result = {}) {
  result.error_code = error.code;
  result.error_message.reset();
  if (error.code != ErrorCode::kNone) result.error_message = std::string(error.text());
  return result;
}

group::ShareStateChanged share_change_in(GroupAnswer answer) {
  if (!answer) return {.error = {.code = answer.error()}};
  return std::get<group::ShareStateChanged>(*std::move(answer));
}

wire::Error first_error_of_topic(const group::ShareStateChanged& changed, const base::Uuid& id) {
  const auto found = changed.partition_errors.lower_bound({id, 0});
  const bool has_error = found != changed.partition_errors.end() && found->first.topic_id == id;
  return has_error ? found->second : wire::Error{};
}

// A MoldauShareSubscribe that is answered by the coordinator or by its timeout, whichever is first.
struct PendingSubscription {
  explicit PendingSubscription(Reply<wire::MoldauShareSubscribeResponse> to)
      : reply(std::move(to)) {}

  void respond(const wire::MoldauShareSubscribeResponse& response) {
    timeout.cancel();
    if (!std::exchange(is_answered, true)) reply(response);
  }

  Reply<wire::MoldauShareSubscribeResponse> reply;
  base::Timer timeout;
  bool is_answered = false;
};

}  // namespace

void share_group_heartbeat(Context& context, const wire::ShareGroupHeartbeatRequest& request,
                           Reply<wire::ShareGroupHeartbeatResponse> reply) {
  using ShareResponse = wire::ShareGroupHeartbeatResponse;
  const auto image = context.node.image();
  if (!image->has_share_groups()) return reply(with_share_error<ShareResponse>(share_groups_off()));
  // An empty ID would otherwise get NOT_COORDINATOR, on which clients try again.
  if (request.group_id.empty()) {
    return reply(with_share_error<ShareResponse>(
        {ErrorCode::kInvalidRequest, "GroupId must not be empty."}));
  }
  const auto config = config::ShareGroupConfig::resolve(image->group_configs(request.group_id),
                                                        broker_layers(context.node, *image));
  using std::chrono::milliseconds;
  const group::ShareTiming timing{
      .session_timeout = milliseconds(config.session_timeout_ms),
      .heartbeat_interval = milliseconds(config.heartbeat_interval_ms),
      .assignment_interval = milliseconds(config.assignment_interval_ms)};
  context.node.groups->ask(request.group_id, group_caller(context),
                           group::ShareHeartbeat{.request = request, .timing = timing},
                           [reply = std::move(reply)](GroupAnswer answer) mutable {
                             if (answer) return reply(std::get<ShareResponse>(*answer));
                             reply(ShareResponse{.error_code = answer.error()});
                           });
}

void share_group_describe(Context& context, const wire::ShareGroupDescribeRequest& request,
                          Reply<wire::ShareGroupDescribeResponse> reply) {
  using Described = wire::ShareGroupDescribeResponse::DescribedGroup;
  auto all = std::make_shared<GroupGather<wire::ShareGroupDescribeResponse>>(std::move(reply));
  all->response.groups.resize(request.group_ids.size());
  const bool with_operations = request.include_authorized_operations;
  const auto image = context.node.image();
  for (std::size_t i = 0; i < request.group_ids.size(); ++i) {
    const std::string& group_id = request.group_ids[i];
    const wire::Error error = check_share_request(*image, group_id);
    all->response.groups[i] = with_share_error(error, Described{.group_id = group_id});
    if (error.code != ErrorCode::kNone) continue;
    all->wait_for_one();
    context.node.groups->ask(
        group_id, nameless_caller(context), group::DescribeShareGroup{group_id},
        [all, i, with_operations, may = context.may](GroupAnswer answer) {
          Described& described = all->response.groups[i];
          if (answer) {
            described = std::get<group::DescribedShareGroup>(*std::move(answer)).group;
          } else {
            described.error_code = answer.error();
          }
          if (with_operations && described.error_code == ErrorCode::kNone) {
            described.authorized_operations = may.group_operations(described.group_id);
          }
          all->one_done();
        });
  }
  all->one_done();
}

void alter_share_group_offsets(Context& context, const wire::AlterShareGroupOffsetsRequest& request,
                               Reply<wire::AlterShareGroupOffsetsResponse> reply) {
  using ShareResponse = wire::AlterShareGroupOffsetsResponse;
  const auto image = context.node.image();
  const wire::Error refusal = check_share_request(*image, request.group_id);
  if (refusal.code != ErrorCode::kNone) return reply(with_share_error<ShareResponse>(refusal));
  ShareResponse response;
  group::ResetShareOffsets reset{.group_id = request.group_id};
  reset.is_followed = request.moldau_is_followed && image->level() >= base::kLossLevel;
  reset.keeps_progress = reset.is_followed && request.moldau_keeps_progress;
  for (const auto& asked : request.topics) {
    const meta::Topic* topic = image->topic(asked.topic_name);
    auto& result = response.responses.emplace_back();
    result.topic_name = asked.topic_name;
    if (topic != nullptr) result.topic_id = topic->id;
    for (const auto& each : asked.partitions) {
      auto& partition = result.partitions.emplace_back();
      partition.partition_index = each.partition_index;
      if (image->partition(asked.topic_name, each.partition_index) == nullptr) {
        partition = with_share_error({.code = ErrorCode::kUnknownTopicOrPartition}, partition);
      } else {
        reset.start_offsets[{result.topic_id, each.partition_index}] = each.start_offset;
      }
    }
  }
  context.node.groups->ask(
      request.group_id, nameless_caller(context), std::move(reset),
      [reply = std::move(reply), response = std::move(response)](GroupAnswer answer) mutable {
        const group::ShareStateChanged changed = share_change_in(std::move(answer));
        if (changed.error.code != ErrorCode::kNone) {
          return reply(with_share_error<ShareResponse>(changed.error));
        }
        for (auto& topic : response.responses) {
          for (auto& partition : topic.partitions) {
            const auto error =
                changed.partition_errors.find({topic.topic_id, partition.partition_index});
            if (error == changed.partition_errors.end()) continue;
            partition = with_share_error(error->second, partition);
          }
        }
        reply(response);
      });
}

void delete_share_group_offsets(Context& context,
                                const wire::DeleteShareGroupOffsetsRequest& request,
                                Reply<wire::DeleteShareGroupOffsetsResponse> reply) {
  using ShareResponse = wire::DeleteShareGroupOffsetsResponse;
  const auto image = context.node.image();
  const wire::Error refusal = check_share_request(*image, request.group_id);
  if (refusal.code != ErrorCode::kNone) return reply(with_share_error<ShareResponse>(refusal));
  ShareResponse response;
  group::DeleteShareOffsets deletion{.group_id = request.group_id};
  for (const auto& asked : request.topics) {
    auto& result = response.responses.emplace_back();
    result.topic_name = asked.topic_name;
    if (const meta::Topic* topic = image->topic(asked.topic_name)) {
      result.topic_id = topic->id;
      deletion.topic_ids.insert(topic->id);
    } else {
      result = with_share_error({.code = ErrorCode::kUnknownTopicOrPartition}, result);
    }
  }
  context.node.groups->ask(
      request.group_id, nameless_caller(context), std::move(deletion),
      [reply = std::move(reply), response = std::move(response)](GroupAnswer answer) mutable {
        const group::ShareStateChanged changed = share_change_in(std::move(answer));
        if (changed.error.code != ErrorCode::kNone) {
          return reply(with_share_error<ShareResponse>(changed.error));
        }
        for (auto& topic : response.responses) {
          if (topic.error_code != ErrorCode::kNone) continue;
          topic = with_share_error(first_error_of_topic(changed, topic.topic_id), topic);
          // Kafka names no ID for a topic without offsets.
          if (topic.error_code == ErrorCode::kUnknownTopicOrPartition) topic.topic_id = {};
        }
        reply(response);
      });
}

void moldau_share_subscribe(Context& context, const wire::MoldauShareSubscribeRequest& request,
                            Reply<wire::MoldauShareSubscribeResponse> reply) {
  using ShareResponse = wire::MoldauShareSubscribeResponse;
  const auto image = context.node.image();
  const wire::Error refusal = check_share_request(*image, request.group_id);
  if (refusal.code != ErrorCode::kNone) return reply(with_share_error<ShareResponse>(refusal));
  const meta::Topic* topic = image->topic(request.topic_name);
  if (topic == nullptr) {
    return reply(with_share_error<ShareResponse>({.code = ErrorCode::kUnknownTopicOrPartition}));
  }
  if (request.reads_existing && image->level() < base::kLossLevel) {
    return reply(with_share_error<ShareResponse>(
        {ErrorCode::kUnsupportedVersion,
         "Asking for the existing records needs feature version 11. Until the upgrade is "
         "finalized, set the group's config share.auto.offset.reset=earliest."}));
  }
  // The coordinator always answers, and its callback keeps the timer alive until then.
  const auto pending = std::make_shared<PendingSubscription>(std::move(reply));
  pending->timeout.on_fire([waiting = pending.get()] {
    waiting->respond(with_share_error<ShareResponse>(
        {ErrorCode::kCoordinatorNotAvailable,
         "The share coordinator has not initialized the topic's partitions in time."}));
  });
  io::Executor& executor = context.reactor.executor;
  executor.timers().set(pending->timeout, executor.now() + std::chrono::milliseconds(
                                                               std::max(request.timeout_ms, 0)));
  const ShareResponse success{
      .topic_id = topic->id,
      .partition_count = static_cast<std::int32_t>(topic->partitions.size())};
  context.node.groups->ask(
      request.group_id, nameless_caller(context),
      group::SubscribeShareGroup{.group_id = request.group_id,
                                 .topic_id = topic->id,
                                 .reads_existing = request.reads_existing},
      [pending, success](GroupAnswer answer) {
        const group::ShareStateChanged changed = share_change_in(std::move(answer));
        const wire::Error error = changed.error.code != ErrorCode::kNone
                                      ? changed.error
                                      : first_error_of_topic(changed, success.topic_id);
        pending->respond(with_share_error(error, success));
      });
}

}  // namespace broker::api
