// InitializeShareGroupState, ReadShareGroupState, WriteShareGroupState, DeleteShareGroupState and
// ReadShareGroupStateSummary (83 to 87), with their guards. Other brokers call the share
// coordinator with them. The five messages have one shape, and the same names for the fields that
// they have.
#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/api/security/guard.h"
#include "broker/coordination/gathering.h"
#include "broker/coordination/share_coordinators.h"
#include "broker/share_state/limits.h"
#include "broker/share_state/state_batches.h"
#include "common/wire/msg/delete_share_group_state_request.h"
#include "common/wire/msg/delete_share_group_state_response.h"
#include "common/wire/msg/initialize_share_group_state_request.h"
#include "common/wire/msg/initialize_share_group_state_response.h"
#include "common/wire/msg/read_share_group_state_request.h"
#include "common/wire/msg/read_share_group_state_response.h"
#include "common/wire/msg/read_share_group_state_summary_request.h"
#include "common/wire/msg/read_share_group_state_summary_response.h"
#include "common/wire/msg/write_share_group_state_request.h"
#include "common/wire/msg/write_share_group_state_response.h"

namespace broker::api {
namespace {

// For each partition of a request, this has the index of its result.
using ShareStateIndexes = std::map<std::pair<base::Uuid, std::int32_t>, std::size_t>;

void take_share_state_request(const auto& from, share_state::Request& request) {
  share_state::State& state = request.state;
  if constexpr (requires { from.leader_epoch; }) {
    state.leader_epoch = base::LeaderEpoch(from.leader_epoch);
  }
  if constexpr (requires { from.state_epoch; }) {
    state.state_epoch = from.state_epoch;
    state.start = share_state::start_from_wire(from.start_offset);
  }
  if constexpr (requires { from.is_followed; }) state.is_followed = from.is_followed;
  if constexpr (requires { from.keeps_existing; }) {
    request.keeps_existing = from.keeps_existing;
    if (from.keeps_existing && from.start_offset == share_state::kEarliestStart.value())
      state.start = share_state::kEarliestStart;
  }
  if constexpr (requires { from.state_batches; }) {
    state.complete_count = from.delivery_complete_count;
    state.batches = share_state::batches_from_wire(from.state_batches);
    state.last_record_epoch = base::LeaderEpoch(from.last_record_epoch);
    state.removed_count = from.removed_count;
    request.replaces = from.replaces;
  }
}

void put_share_state_result(const share_state::Result& result, auto& to) {
  const share_state::State& state = result.state;
  if constexpr (requires { to.is_followed; }) to.is_followed = state.is_followed;
  if constexpr (requires { to.stored_state_epoch; }) to.stored_state_epoch = state.state_epoch;
  if constexpr (requires { to.state_batches; }) {
    to.stored_leader_epoch = state.leader_epoch.value();
    to.stored_complete_count = state.complete_count;
    to.last_record_epoch = state.last_record_epoch.value();
    to.removed_count = state.removed_count;
    share_state::batches_to_wire(state.batches, to.state_batches);
  }
  if (result.error.code != wire::ErrorCode::kNone) {
    to.error_code = result.error.code;
    to.error_message = std::string(result.error.text());
    return;
  }
  if constexpr (requires { to.state_epoch; }) {
    to.state_epoch = state.state_epoch;
    to.start_offset = share_state::start_to_wire(state.start);
  }
  if constexpr (requires { to.leader_epoch; }) {
    to.leader_epoch = std::max(0, state.leader_epoch.value());
    to.stored_leader_epoch = state.leader_epoch.value();
    to.delivery_complete_count = state.complete_count;
  }
}

template <class Response>
Response share_state_response(const ShareStateIndexes& indexes,
                              const std::vector<share_state::Result>& results) {
  Response response;
  for (const auto& [partition, index] : indexes) {
    if (response.results.empty() || response.results.back().topic_id != partition.first) {
      response.results.emplace_back().topic_id = partition.first;
    }
    auto& to = response.results.back().partitions.emplace_back();
    to.partition = partition.second;
    put_share_state_result(results[index], to);
  }
  return response;
}

// As in Kafka, a request without a group or with an empty list gets a response without results, and
// a partition that is named twice gets only its last result.
template <class Response>
void serve_share_state(Context& context, share_state::Operation operation, const auto& message,
                       Reply<Response> reply) {
  namespace bounds = share_state::limits;
  std::size_t count = 0;
  for (const auto& topic : message.topics) {
    if (topic.partitions.empty() || message.group_id.empty()) return reply({});
    count += topic.partitions.size();
  }
  const std::size_t bytes = count * (bounds::kRequestBytesPerPartition + message.group_id.size());
  if (bytes > bounds::kRequestBytesMax) {
    return reply.close_connection("a request to the share coordinator has too many partitions");
  }
  io::Executor& here = context.reactor.executor;
  const auto indexes = std::make_shared<ShareStateIndexes>();
  const auto all = std::make_shared<Gathering<share_state::Result>>(
      here, std::vector<share_state::Result>(count),
      [indexes, reply = std::move(reply)](const std::vector<share_state::Result>& results) mutable {
        reply(share_state_response<Response>(*indexes, results));
      });
  std::size_t index = 0;
  for (const auto& topic : message.topics) {
    for (const auto& each : topic.partitions) {
      const auto [at, is_first] = indexes->try_emplace({topic.topic_id, each.partition});
      // Each repeat of a read would keep a copy of the whole state.
      if (!is_first && operation == share_state::Operation::kRead) continue;
      at->second = index++;
      share_state::Request request{.operation = operation,
                                   .key = {message.group_id, topic.topic_id, each.partition}};
      take_share_state_request(each, request);
      context.node.share_coordinators->ask(std::move(request), here, all->place(at->second));
    }
  }
  all->all_asked();
}

template <class Response>
bool guard_share_state(Context& context, const auto& message, Reply<Response>& reply) {
  if (context.caller.is_broker(std::nullopt) || context.may.cluster()) return true;
  Response response;
  for (const auto& topic : message.topics) {
    auto& result = response.results.emplace_back();
    result.topic_id = topic.topic_id;
    for (const auto& each : topic.partitions) {
      set_refusal(result.partitions.emplace_back(), kClusterDenied).partition = each.partition;
    }
  }
  reply(response);
  return false;
}

}  // namespace

bool guard(Context& context, wire::InitializeShareGroupStateRequest& request,
           Reply<wire::InitializeShareGroupStateResponse>& reply) {
  return guard_share_state(context, request, reply);
}
void initialize_share_group_state(Context& context,
                                  const wire::InitializeShareGroupStateRequest& request,
                                  Reply<wire::InitializeShareGroupStateResponse> reply) {
  serve_share_state(context, share_state::Operation::kInitialize, request, std::move(reply));
}

bool guard(Context& context, wire::ReadShareGroupStateRequest& request,
           Reply<wire::ReadShareGroupStateResponse>& reply) {
  return guard_share_state(context, request, reply);
}
void read_share_group_state(Context& context, const wire::ReadShareGroupStateRequest& request,
                            Reply<wire::ReadShareGroupStateResponse> reply) {
  serve_share_state(context, share_state::Operation::kRead, request, std::move(reply));
}

bool guard(Context& context, wire::WriteShareGroupStateRequest& request,
           Reply<wire::WriteShareGroupStateResponse>& reply) {
  return guard_share_state(context, request, reply);
}
void write_share_group_state(Context& context, const wire::WriteShareGroupStateRequest& request,
                             Reply<wire::WriteShareGroupStateResponse> reply) {
  serve_share_state(context, share_state::Operation::kWrite, request, std::move(reply));
}

bool guard(Context& context, wire::DeleteShareGroupStateRequest& request,
           Reply<wire::DeleteShareGroupStateResponse>& reply) {
  return guard_share_state(context, request, reply);
}
void delete_share_group_state(Context& context, const wire::DeleteShareGroupStateRequest& request,
                              Reply<wire::DeleteShareGroupStateResponse> reply) {
  serve_share_state(context, share_state::Operation::kDelete, request, std::move(reply));
}

bool guard(Context& context, wire::ReadShareGroupStateSummaryRequest& request,
           Reply<wire::ReadShareGroupStateSummaryResponse>& reply) {
  return guard_share_state(context, request, reply);
}
void read_share_group_state_summary(Context& context,
                                    const wire::ReadShareGroupStateSummaryRequest& request,
                                    Reply<wire::ReadShareGroupStateSummaryResponse> reply) {
  serve_share_state(context, share_state::Operation::kSummarize, request, std::move(reply));
}

}  // namespace broker::api
