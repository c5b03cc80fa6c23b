#include "broker/replication/broker_peers.h"

#include <algorithm>
#include <string>

#include "common/meta/peer_listener.h"

namespace broker {
namespace {

// A larger socket.request.max.bytes raises it: an answer may hold any batch that was accepted.
constexpr std::int32_t kFrameBytesMax = 16 << 20;
constexpr std::chrono::seconds kRequestTimeout{30};

}  // namespace

BrokerPeers::BrokerPeers(Node& node, base::Random random)
    : node_(node), random_(random), by_reactor_(node.reactors.size()) {}

BrokerPeers::~BrokerPeers() = default;

PeerConnection* BrokerPeers::connection_to(Reactor& reactor, base::BrokerId peer) {
  const auto image = node_.image();
  const meta::Broker* broker = image->broker(peer);
  const meta::Listener* listener =
      broker == nullptr ? nullptr : broker->listener(meta::peer_listener(node_.config, *image));
  if (listener == nullptr) return nullptr;
  auto& connection = by_reactor_.at(reactor.index)[peer];
  if (connection == nullptr) {
    const std::string name = "broker-" + std::to_string(node_.broker_id.value());
    connection = std::make_unique<PeerConnection>(
        reactor.executor, reactor.net, node_.diag,
        random_.split("peer " + std::to_string(peer.value()) + " of reactor " +
                      std::to_string(reactor.index)),
        PeerConnection::Options{
            .client_id = name + "-txn",
            .frame_bytes_max = std::max(kFrameBytesMax, node_.config.socket_request_max_bytes),
            .request_timeout = kRequestTimeout,
            .level = [&node = node_] { return node.image()->level(); }});
  }
  connection->set_address(io::Address{listener->host, listener->port});
  return connection.get();
}

}  // namespace broker
