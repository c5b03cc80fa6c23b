// A connection of one of Kafka's tools to a controller (--bootstrap-controller, KIP-919), to look
// at the quorum while no broker runs. It answers ApiVersions, DescribeCluster and DescribeQuorum,
// one request at a time, and changes nothing. Lives on the controller's executor.
#pragma once

#include <memory>

#include "common/io/clock.h"
#include "common/io/net.h"
#include "common/io/rpc.h"
#include "controller/controller.h"

namespace controller::shell {

// `quorum` reaches the controller that leads.
std::shared_ptr<io::ConnectionHandler> tool_session(std::shared_ptr<io::Connection> connection,
                                                    std::unique_ptr<io::RpcClient> quorum,
                                                    const Controller& controller, io::Clock& clock);

}  // namespace controller::shell
