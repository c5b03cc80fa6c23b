// Sends the markers for partitions that replicate through the bucket. A peer answers one request of
// a connection at a time, and such a marker takes hundreds of milliseconds to commit. They
// therefore have connections of their own, and all that wait for one peer share the next request.
// TxnCoordinators owns it. Calls come on a reactor and are answered on it.
#pragma once

#include <deque>
#include <map>
#include <vector>

#include "broker/node/node.h"
#include "broker/replication/broker_peers.h"
#include "common/wire/msg/write_txn_markers_request.h"
#include "common/wire/msg/write_txn_markers_response.h"

namespace broker {

class MarkerBatches {
 public:
  using Done = PeerConnection::Done<wire::WriteTxnMarkersResponse>;

  explicit MarkerBatches(Node& node);

  // The request has one marker, and so has the response that `done` gets.
  void call(Reactor& reactor, base::BrokerId peer, wire::WriteTxnMarkersRequest request, Done done);

 private:
  struct Call {
    wire::WriteTxnMarkersRequest request;
    Done done;
  };
  // The bound is that of the open transactions, which have one call each for a peer.
  struct Queue {
    std::deque<Call> waiting;
    bool is_sending = false;
  };

  void send_next(Reactor& reactor, base::BrokerId peer);

  std::vector<std::map<base::BrokerId, Queue>> by_reactor_;
  BrokerPeers peers_;
};

}  // namespace broker
