// DescribeQuorum, versions 0-2 (KIP-595, KIP-836, KIP-853); AddRaftVoter, 0-1, and RemoveRaftVoter.
// The quorum is that of our controllers. Its log has no topic, but this is how Kafka's tools name
// it.
#include <algorithm>

#include "broker/api/handlers.h"
#include "broker/api/proto_values.h"
#include "broker/hosting/hosting.h"
#include "common/control/quorum_description.h"
#include "common/meta/apply.h"
#include "common/wire/msg/add_raft_voter_request.h"
#include "common/wire/msg/add_raft_voter_response.h"
#include "common/wire/msg/describe_quorum_request.h"
#include "common/wire/msg/describe_quorum_response.h"
#include "common/wire/msg/remove_raft_voter_request.h"
#include "common/wire/msg/remove_raft_voter_response.h"

namespace broker::api {
namespace {

using wire::ErrorCode;

constexpr base::Duration kDescribeTimeout = std::chrono::seconds(10);

// What makes a request one for another cluster.
bool is_foreign(const Context& context, const std::optional<std::string>& cluster_id) {
  return cluster_id && *cluster_id != context.node.cluster_id;
}

// Both changes of the voters are answered alike.
template <class ProtoReply, class Response>
auto answer_change(Context& context, Reply<Response> reply) {
  return [&node = context.node, &home = context.reactor.executor,
          reply = std::move(reply)](std::expected<ProtoReply, CallError> made) mutable {
    Response response;
    const CallError failed = whole_error(made);
    if (failed.code != ErrorCode::kNone) {
      response.error_code = failed.code;
      response.error_message = failed.message;
      return reply(response);
    }
    node.hosting->when_applied(
        base::Offset(made->offset()), home,
        [response = std::move(response), reply = std::move(reply)]() mutable { reply(response); });
  };
}

template <class Response>
void refuse(Reply<Response> reply, ErrorCode code, std::string message) {
  Response response;
  response.error_code = code;
  response.error_message = std::move(message);
  reply(response);
}

}  // namespace

void describe_quorum(Context& context, const wire::DescribeQuorumRequest& request,
                     Reply<wire::DescribeQuorumResponse> reply) {
  if (!control::is_metadata_log(request)) {
    wire::DescribeQuorumResponse response;
    control::refuse_topics(request, response);
    return reply(response);
  }
  context.node.controller->call(
      proto::methods::kDescribeQuorum, {}, kDescribeTimeout, context.reactor.executor,
      [&clock = context.node.clock, reply = std::move(reply)](
          std::expected<proto::DescribeQuorumReply, CallError> found) mutable {
        wire::DescribeQuorumResponse response;
        const CallError failed = whole_error(found);
        if (failed.code != ErrorCode::kNone) {
          response.error_code = failed.code;
          response.error_message = failed.message;
          return reply(response);
        }
        control::describe(*found, clock.wall_ms(), response);
        reply(response);
      });
}

void add_raft_voter(Context& context, const wire::AddRaftVoterRequest& request,
                    Reply<wire::AddRaftVoterResponse> reply) {
  if (is_foreign(context, request.cluster_id)) {
    return refuse(std::move(reply), ErrorCode::kInconsistentClusterId,
                  "the cluster ID does not match; this cluster's ID is " + context.node.cluster_id);
  }
  if (request.listeners.empty()) {
    return refuse(std::move(reply), ErrorCode::kInvalidRequest, "the voter has no listener");
  }
  proto::AddVoterRequest call;
  call.set_id(request.voter_id);
  call.set_host(request.listeners.front().host);
  call.set_port(request.listeners.front().port);
  context.node.controller->call(proto::methods::kAddVoter, call, timeout_of(request.timeout_ms),
                                context.reactor.executor,
                                answer_change<proto::AddVoterReply>(context, std::move(reply)));
}

void remove_raft_voter(Context& context, const wire::RemoveRaftVoterRequest& request,
                       Reply<wire::RemoveRaftVoterResponse> reply) {
  constexpr std::int32_t kTimeoutMs = 30'000;
  if (is_foreign(context, request.cluster_id)) {
    return refuse(std::move(reply), ErrorCode::kInconsistentClusterId,
                  "the cluster ID does not match; this cluster's ID is " + context.node.cluster_id);
  }
  proto::RemoveVoterRequest call;
  call.set_id(request.voter_id);
  if (!request.voter_directory_id.is_zero()) {
    meta::to_proto(request.voter_directory_id, call.mutable_directory());
  }
  context.node.controller->call(proto::methods::kRemoveVoter, call, timeout_of(kTimeoutMs),
                                context.reactor.executor,
                                answer_change<proto::RemoveVoterReply>(context, std::move(reply)));
}

}  // namespace broker::api
