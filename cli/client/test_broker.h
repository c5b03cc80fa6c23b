// A scripted broker on a loopback port, with a thread of its own, because a command's event loop
// cannot run in the simulator. It is broker 1, and leads the only partition of the topic "t".
#pragma once

#include <thread>

#include "cli/client/address.h"
#include "common/client/test_broker.h"
#include "common/host/reactor/blocking_pool.h"
#include "common/host/reactor/reactor.h"
#include "common/wire/msg/metadata_request.h"
#include "common/wire/msg/metadata_response.h"

namespace cli {

class LoopbackBroker : public client::ScriptedBroker {
 public:
  LoopbackBroker() {
    serve<wire::MetadataRequest>([this](const auto&) {
      wire::MetadataResponse response;
      response.brokers = {{.node_id = 1, .host = address_.host, .port = address_.port}};
      response.topics = {{.name = "t", .partitions = {{.leader_id = 1}}}};
      return response;
    });
  }
  ~LoopbackBroker() {
    reactor_.stop();
    if (thread_.joinable()) thread_.join();
  }

  // From now on the scripts run on the broker's thread, and must not be changed.
  Address start() {
    thread_ = std::thread([this] { reactor_.run(); });
    return address_;
  }

 private:
  host::BlockingPool pool_;
  host::Reactor reactor_{pool_};
  const Address address_ = reactor_.listen({"127.0.0.1", 0}, acceptor()).value();
  std::thread thread_;
};

}  // namespace cli
