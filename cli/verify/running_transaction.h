// Tells a transaction that is still running from one whose marker a replica has missed.
#pragma once

#include <cstdint>
#include <string>

#include "cli/client/cluster.h"

namespace cli {

// Returns whether a coordinator has an unfinished transaction of a producer that is open in this
// broker's replica from before `offset`. It throws Failure.
bool has_running_transaction(Cluster& cluster, std::int32_t broker, const std::string& topic,
                             std::int32_t partition, std::int64_t offset);

}  // namespace cli
