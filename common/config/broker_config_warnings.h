// Finds settings that are probably mistakes. Earlier releases accepted them, so a node still
// starts, and logs each warning. The functions are pure, and are defined in broker_config.cc beside
// the rules that they explain.
#pragma once

#include <string>
#include <vector>

#include "common/config/broker_config.h"

namespace config {

// `given` has been loaded and parsed. Each warning begins with where the value was set.
std::vector<std::string> warnings_at_start(const GivenValues& given);

// Warns if a broker and its controllers have different values of a key that should be the same on
// all nodes (Change::kClusterOnly). Each warning says which value applies.
std::vector<std::string> warnings_of_shared_keys(const BrokerLayers& layers);

}  // namespace config
