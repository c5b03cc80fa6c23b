#include "broker/coordination/txn_checks.h"

#include <map>
#include <utility>

#include "broker/hosting/partition_table.h"
#include "broker/partition/partition.h"
#include "broker/replication/broker_peers.h"
#include "common/wire/msg/write_txn_markers_request.h"
#include "common/wire/msg/write_txn_markers_response.h"

namespace broker {

UnknownEpoch find_unknown_epoch(Node& node, const txn::TopicPartition& at,
                                const txn::Producer& producer) {
  const auto partition = node.partitions->find(at.topic, at.partition);
  if (partition == nullptr) return std::nullopt;
  return partition->txns.unknown_epoch(producer.id, producer.epoch);
}

void ask_unknown_epochs(Node& node, Reactor& reactor,
                        const std::vector<txn::TopicPartition>& partitions,
                        const txn::Producer& producer,
                        const std::function<void(const std::vector<CheckResult>&)>& done) {
  const auto image = node.image();
  std::vector<CheckResult> own;
  std::map<base::BrokerId, std::vector<CheckResult>> by_leader;
  for (const txn::TopicPartition& at : partitions) {
    const meta::Partition* state = image->partition(at.topic, at.partition);
    if (state != nullptr && state->leader != node.broker_id) {
      by_leader[state->leader].push_back({at});
    } else {
      own.push_back(
          {at, state == nullptr ? txn::kNoEpoch : find_unknown_epoch(node, at, producer)});
    }
  }
  for (auto& [leader, asked] : by_leader) {
    wire::WriteTxnMarkersRequest request;
    for (const CheckResult& each : asked)
      request.moldau_checks.push_back(
          {producer.id.value(), producer.epoch.value(), each.at.topic, each.at.partition});
    node.peers->call<wire::WriteTxnMarkersResponse>(
        reactor, leader, std::move(request),
        [done, results = std::move(asked)](wire::WriteTxnMarkersResponse* response,
                                           const io::IoError&) mutable {
          const bool is_whole =
              response != nullptr && response->moldau_checks.size() == results.size();
          for (std::size_t i = 0; is_whole && i < results.size(); ++i) {
            if (const auto& each = response->moldau_checks[i];
                each.error_code == wire::ErrorCode::kNone)
              results[i].epoch = base::ProducerEpoch(each.unknown_epoch);
          }
          done(results);
        });
  }
  if (!own.empty()) done(own);
}

}  // namespace broker
