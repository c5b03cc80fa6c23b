// Sends requests to the share coordinator on another broker, as the APIs 83 to 87.
#pragma once

#include <functional>
#include <span>
#include <vector>

#include "broker/replication/broker_peers.h"
#include "broker/share_state/requests.h"

namespace broker {

using ShareStateResults = std::move_only_function<void(std::vector<share_state::Result>)>;

// All requests have the same operation and group, and different partitions. `done` gets their
// results in order, on `reactor` and never from within this call. If no response came, all results
// are NETWORK_EXCEPTION.
void send_share_state_requests(BrokerPeers& peers, Reactor& reactor, base::BrokerId coordinator,
                               std::span<const share_state::Request* const> requests,
                               ShareStateResults done);

}  // namespace broker
