#include "broker/coordination/txn_checks.h"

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

void ask_unknown_epoch(Node& node, Reactor& reactor, const txn::TopicPartition& at,
                       const txn::Producer& producer,
                       std::move_only_function<void(UnknownEpoch)> done) {
  const auto image = node.image();
  const meta::Partition* state = image->partition(at.topic, at.partition);
  if (state == nullptr) return done(txn::kNoEpoch);
  if (state->leader == node.broker_id) return done(find_unknown_epoch(node, at, producer));
  wire::WriteTxnMarkersRequest request;
  request.moldau_checks.push_back(
      {producer.id.value(), producer.epoch.value(), at.topic, at.partition});
  node.peers->call<wire::WriteTxnMarkersResponse>(
      reactor, state->leader, std::move(request),
      [done = std::move(done)](wire::WriteTxnMarkersResponse* response,
                               const io::IoError&) mutable {
        if (response == nullptr || response->moldau_checks.empty()) return done(std::nullopt);
        const auto& result = response->moldau_checks.front();
        if (result.error_code != wire::ErrorCode::kNone) return done(std::nullopt);
        done(base::ProducerEpoch(result.unknown_epoch));
      });
}

}  // namespace broker
