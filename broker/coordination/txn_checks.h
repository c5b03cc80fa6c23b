// Carries out the checks of broker/txn/partition_checks.h. They travel in a WriteTxnMarkers request
// without markers, which every coordinator may send.
#pragma once

#include <functional>
#include <optional>

#include "broker/node/node.h"
#include "broker/txn/txn_coordinator.h"

namespace broker {

// This is the result of PartitionTxns::unknown_epoch(), or nothing if no leader has answered.
using UnknownEpoch = std::optional<base::ProducerEpoch>;

// Looks at this broker's replica.
UnknownEpoch find_unknown_epoch(Node& node, const txn::TopicPartition& at,
                                const txn::Producer& producer);

// Asks the leader. `done` is called on the reactor, and at once if this broker leads.
void ask_unknown_epoch(Node& node, Reactor& reactor, const txn::TopicPartition& at,
                       const txn::Producer& producer,
                       std::move_only_function<void(UnknownEpoch)> done);

}  // namespace broker
