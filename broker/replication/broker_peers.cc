#include "broker/replication/broker_peers.h"

#include <algorithm>
#include <string>
#include <utility>

#include "common/meta/peer_listener.h"

namespace broker {
namespace {

// A larger socket.request.max.bytes raises it: an answer may hold any batch that was accepted.
constexpr std::int32_t kFrameBytesMax = 16 << 20;
constexpr std::chrono::seconds kRequestTimeout{30};

}  // namespace

BrokerPeers::BrokerPeers(Node& node, base::Random random)
    : BrokerPeers(node, random,
                  {.purpose = "txn",
                   .request_timeout = kRequestTimeout,
                   .backoff_most = std::chrono::seconds(1)}) {}

BrokerPeers::BrokerPeers(Node& node, base::Random random, Options options)
    : node_(node),
      random_(random),
      options_(std::move(options)),
      by_reactor_(node.reactors.size()) {}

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
        reactor.executor, options_.home_net != nullptr ? *options_.home_net : reactor.net,
        node_.diag,
        random_.split("peer " + std::to_string(peer.value()) + " of reactor " +
                      std::to_string(reactor.index)),
        PeerConnection::Options{
            .client_id = name + "-" + options_.purpose,
            .frame_bytes_max = std::max(kFrameBytesMax, node_.config.socket_request_max_bytes),
            .request_timeout = options_.request_timeout,
            .backoff_most = options_.backoff_most,
            .level = [&node = node_] { return node.image()->level(); }});
  }
  connection->set_address(io::Address{listener->host, listener->port});
  return connection.get();
}

}  // namespace broker
