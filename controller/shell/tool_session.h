// A connection of one of Kafka's tools to a controller (--bootstrap-controller, KIP-919), to look
// at the quorum while no broker runs. It answers ApiVersions, DescribeCluster and DescribeQuorum,
// one request at a time, and changes nothing. Lives on the controller's executor.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <string>

#include "common/io/clock.h"
#include "common/io/executor.h"
#include "common/io/net.h"
#include "common/io/rpc.h"
#include "controller/controller.h"

namespace controller::shell {

// These options apply to a connection that begins with a TLS handshake, which has a timeout.
struct ToolTls {
  // This is the connection's executor, or null for a plaintext connection.
  io::Executor* executor = nullptr;
  // `error` is what the connection was closed with.
  std::function<void(const std::string& error, const std::string& host)> on_failed;
  // This has a function that closes each connection with an unfinished handshake, the oldest first.
  // It must outlive the connections.
  std::list<std::function<void()>>* unfinished = nullptr;
};

// `quorum` reaches the active controller.
std::shared_ptr<io::ConnectionHandler> tool_session(std::shared_ptr<io::Connection> connection,
                                                    std::unique_ptr<io::RpcClient> quorum,
                                                    const Controller& controller, io::Clock& clock,
                                                    ToolTls tls = {});

}  // namespace controller::shell
