// WriteTxnMarkers 1-2: a coordinator ends transactions in partitions of ours; also how tools end
// one that hangs.
#include <memory>
#include <utility>

#include "broker/api/transactions/txn_handlers.h"
#include "broker/coordination/txn_checks.h"
#include "broker/coordination/txn_markers.h"
#include "broker/hosting/partition_table.h"
#include "common/wire/msg/write_txn_markers_request.h"
#include "common/wire/msg/write_txn_markers_response.h"

namespace broker::api {

using wire::ErrorCode;

namespace {

struct Pending {
  Reply<wire::WriteTxnMarkersResponse> reply;
  wire::WriteTxnMarkersResponse response;
  std::size_t missing = 1;
  void one_done() {
    if (--missing == 0) reply(response);
  }
};

}  // namespace

void write_txn_markers(Context& context, const wire::WriteTxnMarkersRequest& request,
                       Reply<wire::WriteTxnMarkersResponse> reply) {
  auto all = std::make_shared<Pending>(Pending{.reply = std::move(reply), .response = {}});
  for (const auto& check : request.moldau_checks) {
    const auto epoch = find_unknown_epoch(context.node, {check.topic, check.partition},
                                          producer_of(check.producer_id, check.producer_epoch));
    all->response.moldau_checks.push_back(
        {epoch ? ErrorCode::kNone : ErrorCode::kNotLeaderOrFollower,
         epoch.value_or(txn::kNoEpoch).value()});
  }
  for (const auto& asked : request.markers) {
    auto& marker = all->response.markers.emplace_back();
    marker.producer_id = asked.producer_id;
    for (const auto& topic : asked.topics) {
      auto& out = marker.topics.emplace_back();
      out.name = topic.name;
      for (const std::int32_t partition : topic.partition_indexes) {
        out.partitions.push_back({.partition_index = partition});
      }
    }
  }
  // The response keeps its shape from here on: what was filled in stays where it is.
  for (std::size_t m = 0; m < request.markers.size(); ++m) {
    const auto& asked = request.markers[m];
    TxnMarker marker{.producer = producer_of(asked.producer_id, asked.producer_epoch),
                     .commit = asked.transaction_result,
                     .coordinator_epoch = asked.coordinator_epoch,
                     .transaction_version = asked.transaction_version,
                     .numbers = {asked.moldau_number, asked.moldau_last_commit},
                     .is_unclean = asked.moldau_unclean};
    for (const auto& topic : asked.topics) {
      // Each entry copies the name, so the broker's own partitions bound the memory.
      for (const auto& each : topic.moldau_last_aborts) {
        if (context.node.partitions->find(topic.name, each.partition) != nullptr)
          marker.last_aborts[{topic.name, each.partition}] = each.position;
      }
    }
    for (auto& topic : all->response.markers[m].topics) {
      txn::TopicPartition at{topic.name, 0};
      for (auto& partition : topic.partitions) {
        ++all->missing;
        at.partition = partition.partition_index;
        write_marker(context.node, at, marker, context.reactor.executor,
                     [all, to = &partition](txn::PartitionResult result) {
                       to->error_code = result.error;
                       to->moldau_position = std::move(result.last_abort);
                       all->one_done();
                     });
      }
    }
  }
  all->one_done();
}

}  // namespace broker::api
