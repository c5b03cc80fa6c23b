// Sends the requests that answering a consumer needs to brokers, which may include this one. A
// broker that runs alone reaches itself through InProcessNet, which lives on the home reactor.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "broker/replication/broker_peers.h"

namespace broker {

class LookupPeers {
 public:
  // `in_process` is null unless the broker runs alone.
  LookupPeers(Node& node, base::Random random, std::string purpose, io::Net* in_process)
      : home_(in_process != nullptr ? &*node.reactors.front() : nullptr),
        peers_(node, random,
               {.purpose = std::move(purpose),
                .request_timeout = std::chrono::seconds(3),
                .backoff_most = std::chrono::milliseconds(50),
                .home_net = in_process}) {}

  // It works like BrokerPeers::call(). The response must own all its data.
  template <class Response, class Request>
  void call(Reactor& reactor, base::BrokerId peer, Request request,
            PeerConnection::Done<Response> done) {
    if (home_ == nullptr)
      return peers_.call<Response>(reactor, peer, std::move(request), std::move(done));
    auto pass_back = [&reactor, done = std::move(done)](const Response* response,
                                                        const io::IoError& error) mutable {
      auto copy = response != nullptr ? std::optional(*response) : std::nullopt;
      reactor.executor.post([done = std::move(done), copy = std::move(copy), error]() mutable {
        done(copy ? &*copy : nullptr, error);
      });
    };
    home_->executor.post(
        [this, peer, request = std::move(request), then = std::move(pass_back)]() mutable {
          peers_.call<Response>(*home_, peer, std::move(request), std::move(then));
        });
  }

 private:
  Reactor* const home_;
  BrokerPeers peers_;
};

}  // namespace broker
