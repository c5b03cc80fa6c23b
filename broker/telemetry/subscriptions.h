// Combines the cluster's subscriptions to client metrics into what one client is asked to push.
// Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/config/client_subscription.h"

namespace broker::telemetry {

// What all subscriptions that match a client ask of it together.
struct Requested {
  // The ID follows from the other members, so every broker computes the same one, and a client that
  // pushes with another ID has outdated instructions.
  std::int32_t id = 0;
  std::vector<std::string> metric_prefixes;  // The client pushes nothing if this is empty.
  std::int32_t interval_ms = 0;
};

Requested requested_of(const std::vector<config::ClientSubscription>& subscriptions,
                       const config::ClientAttributes& client);

}  // namespace broker::telemetry
