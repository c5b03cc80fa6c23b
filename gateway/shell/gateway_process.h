// Runs a gateway on real sockets, with one reactor.
#pragma once

#include "gateway/shell/gateway_config.h"

namespace gateway {

// Serves until SIGINT or SIGTERM, and returns the exit status. No other thread may exist yet.
int run_gateway(GatewayConfig config);

}  // namespace gateway
