// Connections of this broker to the others for the calls that brokers make among themselves
// (peer_versions.h): one per reactor and peer, made when first needed. Calls
// come on a reactor and are answered on it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/node/node.h"
#include "broker/replication/peer_connection.h"
#include "common/base/random.h"

namespace broker {

class BrokerPeers {
 public:
  struct Options {
    std::string purpose;  // The client ID ends with it.
    base::Duration request_timeout{};
    base::Duration backoff_most{};
    // If this is set, it replaces the network, and all calls must come on the home reactor.
    io::Net* home_net = nullptr;
  };
  // Before the first call.
  BrokerPeers(Node& node, base::Random random);
  // A peer handles one request of a connection at a time, so slow calls get their own instance.
  BrokerPeers(Node& node, base::Random random, Options options);
  ~BrokerPeers();
  BrokerPeers(const BrokerPeers&) = delete;
  BrokerPeers& operator=(const BrokerPeers&) = delete;

  // On `reactor`. Null with why: also when the metadata knows no address of that broker. Calls
  // to one peer are answered in order.
  template <class Response, class Request>
  void call(Reactor& reactor, base::BrokerId peer, Request request,
            PeerConnection::Done<Response> done) {
    if (PeerConnection* connection = connection_to(reactor, peer)) {
      return connection->call<Response>(std::move(request), std::move(done));
    }
    reactor.executor.post([done = std::move(done)]() mutable {
      done(nullptr, {ENOTCONN, "the broker has no address"});
    });
  }

 private:
  using Connections = std::map<base::BrokerId, std::unique_ptr<PeerConnection>>;
  PeerConnection* connection_to(Reactor& reactor, base::BrokerId peer);

  Node& node_;
  base::Random random_;
  const Options options_;
  std::vector<Connections> by_reactor_;  // each touched by its reactor only
};

}  // namespace broker
