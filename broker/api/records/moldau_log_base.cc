// MoldauLogBase, version 0, is Moldau's own API between brokers. A follower that has got
// OFFSET_MOVED_TO_TIERED_STORAGE asks its leader where the local log starts, and for the leader
// epochs and the producers' state at that offset. So replication never needs the bucket.
#include <expected>
#include <memory>
#include <utility>

#include "broker/api/handlers.h"
#include "broker/hosting/partition_table.h"
#include "broker/log/segments/log_base.h"
#include "broker/partition/partition.h"
#include "common/wire/msg/moldau_log_base_request.h"
#include "common/wire/msg/moldau_log_base_response.h"

namespace broker::api {
namespace {

// The response views the bytes of `found`.
wire::MoldauLogBaseResponse log_base_response(
    const std::expected<LogBase, wire::ErrorCode>& found) {
  if (!found) return {.error_code = found.error()};
  wire::MoldauLogBaseResponse response{.log_start_offset = found->start.value(),
                                       .local_start_offset = found->local_start.value()};
  for (const EpochStart& epoch : found->epochs.entries()) {
    response.epochs.push_back(
        {.leader_epoch = epoch.leader_epoch.value(), .start_offset = epoch.start.value()});
  }
  response.producer_snapshot = found->producers;
  return response;
}

}  // namespace

void moldau_log_base(Context& context, const wire::MoldauLogBaseRequest& request,
                     Reply<wire::MoldauLogBaseResponse> reply) {
  auto partition = context.node.partitions->snapshot()->find(request.topic_id, request.partition);
  if (partition == nullptr) {
    return reply(log_base_response(std::unexpected(wire::ErrorCode::kNotLeaderOrFollower)));
  }
  auto found = std::make_shared<std::expected<LogBase, wire::ErrorCode>>();
  context.reactor.executor.blocking(
      [partition = std::move(partition), epoch = base::LeaderEpoch(request.leader_epoch), found] {
        *found = partition->tiers.log_base(epoch);
      },
      [found, reply = std::move(reply)]() mutable { reply(log_base_response(*found)); });
}

}  // namespace broker::api
