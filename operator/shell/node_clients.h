// How the operator reaches nodes: it calls controllers by gRPC, and reads each node's page
// /security. It calls gateways by HTTP.
#pragma once

#include "common/base/random.h"
#include "common/io/executor.h"
#include "common/io/rpc.h"
#include "operator/node/http_peer.h"
#include "operator/plan/cluster/cluster.h"
#include "operator/plan/secret.h"

namespace kube {

// Connects to the Pods' addresses, because DNS names lag behind Pods. Returns null if no controller
// can be called.
std::shared_ptr<io::RpcClient> controllers_client(io::Executor& executor, base::Random random,
                                                  const std::vector<ControllerAddress>& addresses,
                                                  SecretData identity);

// Returns an empty string if the node does not answer. It blocks for two seconds at most.
std::string fetch_report(const std::string& pod_ip);

// Makes one request on a new connection, and blocks until the request's timeout at most.
io::HttpResult send_to(const HttpTarget& target, const io::HttpRequest& request);

}  // namespace kube
