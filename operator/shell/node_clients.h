// How the operator reaches nodes: controllers by gRPC, and the page /security of each.
#pragma once

#include "common/base/random.h"
#include "common/io/executor.h"
#include "common/io/rpc.h"
#include "operator/plan/cluster.h"
#include "operator/plan/secret.h"

namespace kube {

// By the Pods' addresses: names come later than Pods, and go later. Null when none can be called.
std::shared_ptr<io::RpcClient> controllers_client(io::Executor& executor, base::Random random,
                                                  const std::vector<ControllerAddress>& addresses,
                                                  SecretData identity);

// Empty: no answer. Blocks for a few seconds at most.
std::string fetch_report(const std::string& pod_ip);

}  // namespace kube
