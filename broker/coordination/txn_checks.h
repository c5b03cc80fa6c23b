// Carries out the checks of broker/txn/partition_checks.h. They travel in a WriteTxnMarkers request
// without markers, which every coordinator may send.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "broker/node/node.h"
#include "broker/txn/txn_coordinator.h"

namespace broker {

// This is the result of PartitionTxns::unknown_epoch(), or nothing if no leader has answered.
using UnknownEpoch = std::optional<base::ProducerEpoch>;

// Looks at this broker's replica.
UnknownEpoch find_unknown_epoch(Node& node, const txn::TopicPartition& at,
                                const txn::Producer& producer);

struct CheckResult {
  txn::TopicPartition at;
  UnknownEpoch epoch;
};

// Sends one request to each leader, and calls `done` on the reactor with each response. The call
// for this broker's own partitions comes at once.
void ask_unknown_epochs(Node& node, Reactor& reactor,
                        const std::vector<txn::TopicPartition>& partitions,
                        const txn::Producer& producer,
                        const std::function<void(const std::vector<CheckResult>&)>& done);

}  // namespace broker
