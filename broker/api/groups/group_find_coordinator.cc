// FindCoordinator, versions 0-6, says which broker coordinates a group (type 0), a transactional ID
// (type 1) or, from version 6, a share partition (type 2). From version 4 it takes many keys.
#include <utility>

#include "broker/api/groups/group_ask.h"
#include "broker/api/handlers.h"
#include "broker/coordination/share_coordinators.h"
#include "broker/coordination/txn_coordinators.h"
#include "broker/share_state/coordinator_key.h"
#include "common/wire/msg/find_coordinator_request.h"
#include "common/wire/msg/find_coordinator_response.h"

namespace broker::api {
namespace {

using wire::ErrorCode;
using Coordinator = wire::FindCoordinatorResponse::Coordinator;

constexpr std::int16_t kBatchSince = 4;
constexpr std::int16_t kShareSince = 6;
enum Kind : std::int8_t { kGroup = 0, kTransaction = 1, kShare = 2 };

void refuse_key(Coordinator& to, ErrorCode error, std::string_view message) {
  to.node_id = -1;
  to.host = "";
  to.port = -1;
  to.error_code = error;
  to.error_message = message.empty() ? std::string(default_message(error)) : std::string(message);
}

// Why there is no looking for a coordinator of this kind.
wire::Error check_kind(std::int8_t kind, std::int16_t version) {
  switch (kind) {
    case kGroup:
    case kTransaction:
      return {};
    case kShare:
      if (version < kShareSince) break;
      return {};
    default:
      break;
  }
  return {.code = ErrorCode::kInvalidRequest, .message = "unknown coordinator type"};
}

void place(const Node& node, std::string_view listener, const auto& found, Coordinator& to) {
  if (found.error != ErrorCode::kNone) return refuse_key(to, found.error, found.message);
  const auto image = node.image();
  const meta::Broker* broker = image->broker(found.broker);
  const meta::Listener* address = broker == nullptr ? nullptr : broker->listener(listener);
  if (address == nullptr) {
    return refuse_key(
        to, ErrorCode::kCoordinatorNotAvailable,
        "the coordinator has no listener with the name of the one that the client connected to");
  }
  to.node_id = found.broker.value();
  to.host = address->host;
  to.port = address->port;
}

// Versions below 4 have room for one.
wire::FindCoordinatorResponse single(const wire::FindCoordinatorResponse& batch) {
  const Coordinator& only = batch.coordinators.front();
  return {.error_code = only.error_code,
          .error_message = only.error_message,
          .node_id = only.node_id,
          .host = only.host,
          .port = only.port,
          .coordinators = {}};
}

}  // namespace

void find_coordinator(Context& context, const wire::FindCoordinatorRequest& request,
                      Reply<wire::FindCoordinatorResponse> reply) {
  const bool is_batch = context.version >= kBatchSince;
  const std::vector<std::string> keys =
      is_batch ? request.coordinator_keys : std::vector{request.key};
  struct Pending {
    Reply<wire::FindCoordinatorResponse> reply;
    wire::FindCoordinatorResponse response;
    std::size_t missing = 1;
    bool is_batch;
    void one_done() {
      if (--missing == 0) reply(is_batch ? response : single(response));
    }
  };
  auto all = std::make_shared<Pending>(
      Pending{.reply = std::move(reply), .response = {}, .is_batch = is_batch});
  all->response.coordinators.resize(keys.size());
  const wire::Error error = check_kind(request.key_type, context.version);
  for (std::size_t i = 0; i < keys.size(); ++i) {
    Coordinator& to = all->response.coordinators[i];
    to.key = keys[i];
    if (error.code != ErrorCode::kNone) {
      refuse_key(to, error.code, error.message);
      continue;
    }
    ++all->missing;
    auto done = [all, i, &node = context.node,
                 listener = std::string(context.listener)](const auto& found) {
      place(node, listener, found, all->response.coordinators[i]);
      all->one_done();
    };
    if (request.key_type == kTransaction) {
      context.node.transactions->find(keys[i], context.reactor.executor, std::move(done));
    } else if (request.key_type == kGroup) {
      context.node.groups->find(keys[i], context.reactor.executor, std::move(done));
    } else if (const auto key = share_state::parse_coordinator_key(keys[i])) {
      context.node.share_coordinators->find(*key, context.reactor.executor, std::move(done));
    } else {
      done(CoordinatorPlace{.error = ErrorCode::kInvalidRequest,
                            .message = "the key does not have the form group:topic ID:partition"});
    }
  }
  all->one_done();
}

}  // namespace broker::api
