// Guards of the APIs of producer ids and transactions.
#include "broker/api/security/guard.h"
#include "broker/node/node.h"
#include "common/meta/image.h"
#include "common/wire/msg/add_offsets_to_txn_request.h"
#include "common/wire/msg/add_offsets_to_txn_response.h"
#include "common/wire/msg/add_partitions_to_txn_request.h"
#include "common/wire/msg/add_partitions_to_txn_response.h"
#include "common/wire/msg/describe_transactions_request.h"
#include "common/wire/msg/describe_transactions_response.h"
#include "common/wire/msg/end_txn_request.h"
#include "common/wire/msg/end_txn_response.h"
#include "common/wire/msg/init_producer_id_request.h"
#include "common/wire/msg/init_producer_id_response.h"
#include "common/wire/msg/list_transactions_request.h"
#include "common/wire/msg/list_transactions_response.h"
#include "common/wire/msg/txn_offset_commit_request.h"
#include "common/wire/msg/txn_offset_commit_response.h"
#include "common/wire/msg/write_txn_markers_request.h"
#include "common/wire/msg/write_txn_markers_response.h"

namespace broker::api {
namespace {

using wire::ErrorCode;

}  // namespace

bool guard(Context& context, wire::InitProducerIdRequest& request,
           Reply<wire::InitProducerIdResponse>& reply) {
  if (request.transactional_id)
    return context.may.transaction(*request.transactional_id) ||
           deny(reply, kTransactionDenied, {.producer_epoch = -1});
  return context.caller.permissions().writes_some_topic() || context.may.cluster() ||
         deny(reply, kClusterDenied, {.producer_epoch = -1});
}

// Either all partitions are added or none is.
bool guard(Context& context, wire::AddPartitionsToTxnRequest& request,
           Reply<wire::AddPartitionsToTxnResponse>& reply) {
  if (context.version >= 4) return context.may.act_as_broker() || deny(reply, kClusterDenied);
  if (context.may.everything()) return true;
  const bool owns_id = context.may.transaction(request.v3_and_below_transactional_id);
  const auto image = context.node.image();
  bool allowed = owns_id;
  wire::AddPartitionsToTxnResponse response;
  for (const auto& topic : request.v3_and_below_topics) {
    const bool writes =
        owns_id && !meta::is_internal_topic(topic.name) && context.may.topic(topic.name);
    allowed = allowed && writes;
    auto& out = response.results_by_topic_v3_and_below.emplace_back();
    out.name = topic.name;
    for (const std::int32_t index : topic.partitions) {
      const ErrorCode code = !owns_id  ? kTransactionDenied
                             : !writes ? kTopicDenied
                             : image->partition(topic.name, index) == nullptr
                                 ? ErrorCode::kUnknownTopicOrPartition
                                 : ErrorCode::kOperationNotAttempted;
      out.results_by_partition.push_back({index, code});
    }
  }
  return allowed || deny(reply, ErrorCode::kNone, response);
}

bool guard(Context& context, wire::AddOffsetsToTxnRequest& request,
           Reply<wire::AddOffsetsToTxnResponse>& reply) {
  if (!context.may.transaction(request.transactional_id)) return deny(reply, kTransactionDenied);
  return context.may.group(request.group_id) || deny(reply, kGroupDenied);
}

bool guard(Context& context, wire::EndTxnRequest& request, Reply<wire::EndTxnResponse>& reply) {
  return context.may.transaction(request.transactional_id) || deny(reply, kTransactionDenied);
}

bool guard(Context& context, wire::TxnOffsetCommitRequest& request,
           Reply<wire::TxnOffsetCommitResponse>& reply) {
  const ErrorCode of_all = context.may.transaction(request.transactional_id)
                               ? unless(context.may.group(request.group_id), kGroupDenied)
                               : kTransactionDenied;
  return remove_denied_topics(request, reply, [&](const auto& topic) {
    return of_all != ErrorCode::kNone ? of_all : by_name(context.may)(topic);
  });
}

bool guard(Context& context, wire::WriteTxnMarkersRequest& request,
           Reply<wire::WriteTxnMarkersResponse>& reply) {
  if (context.caller.is_broker(std::nullopt) || context.may.cluster()) return true;
  wire::WriteTxnMarkersResponse response;
  for (const auto& marker : request.markers) {
    response.markers.emplace_back().producer_id = marker.producer_id;
    for (const auto& topic : marker.topics)
      add_refused(response.markers.back().topics, topic, kClusterDenied);
  }
  return deny(reply, kClusterDenied, response);
}

bool guard(Context& context, wire::DescribeTransactionsRequest& request,
           Reply<wire::DescribeTransactionsResponse>& reply) {
  if (context.may.everything()) return true;
  reply.amend([may = context.may](auto& response) {
    for (auto& each : response.transaction_states)
      std::erase_if(each.topics, [&](const auto& topic) { return !may.see_topic(topic.topic); });
  });
  return remove_denied(
      request.transactional_ids, reply,
      [&](const std::string& id) {
        return unless(context.may.transaction(id), kTransactionDenied);
      },
      [](auto& response, const std::string& id, ErrorCode code) {
        set_refusal(response.transaction_states.emplace_back(), code).transactional_id = id;
      });
}

bool guard(Context& context, wire::ListTransactionsRequest&,
           Reply<wire::ListTransactionsResponse>& reply) {
  if (context.may.everything()) return true;
  reply.amend([may = context.may](auto& response) {
    std::erase_if(response.transaction_states, [&](const auto& each) {
      return !may.see(auth::Resource::kTransactionalId, each.transactional_id);
    });
  });
  return true;
}

}  // namespace broker::api
