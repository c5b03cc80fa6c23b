#include "cli/verify/running_transaction.h"

#include <algorithm>
#include <vector>

#include "common/wire/msg/describe_producers_request.h"
#include "common/wire/msg/describe_producers_response.h"
#include "common/wire/msg/list_transactions_request.h"
#include "common/wire/msg/list_transactions_response.h"

namespace cli {

bool has_running_transaction(Cluster& cluster, std::int32_t broker, const std::string& topic,
                             std::int32_t partition, std::int64_t offset) {
  const auto described = cluster.call<wire::DescribeProducersResponse>(
      Target::broker_id(broker), wire::DescribeProducersRequest{.topics = {{topic, {partition}}}});
  wire::ListTransactionsRequest request{
      .state_filters = {"Ongoing", "PrepareCommit", "PrepareAbort"}};
  for (const auto& answered : described.topics) {
    for (const auto& each : answered.partitions) {
      for (const auto& producer : each.active_producers) {
        if (producer.current_txn_start_offset >= 0 && producer.current_txn_start_offset < offset)
          request.producer_id_filters.push_back(producer.producer_id);
      }
    }
  }
  if (request.producer_id_filters.empty()) return false;
  const auto metadata = cluster.metadata(std::vector<std::string>());
  return std::ranges::any_of(metadata.brokers, [&](const auto& each) {
    const auto listed =
        cluster.call<wire::ListTransactionsResponse>(Target::broker_id(each.node_id), request);
    return !listed.transaction_states.empty();
  });
}

}  // namespace cli
