// Reads and checks the group configs that a broker has a default and bounds for. The configs of
// consumer, share and Streams groups use it. Pure.
#pragma once

#include <cstdint>
#include <expected>
#include <span>
#include <string>
#include <string_view>

#include "common/config/broker_config.h"
#include "common/config/def.h"

namespace config {

// A numeric group config. The broker's default has the same key with "group." before it.
struct BoundedKey {
  std::string_view key;
  std::string_view min_key, max_key;  // These are broker configs. An empty key means no bound.
};

// The bounded configs of one group type. The first is the session timeout, and the second is the
// heartbeat interval.
using BoundedKeys = std::span<const BoundedKey>;

// Returns the value in force, moved to the nearest value within the bounds.
std::int32_t bounded_value(const BoundedKey& which, const Overrides& group,
                           const BrokerLayers& layers);
// These return the parsed value in force of a config whose default is not null.
std::string group_text(std::string_view key, const Overrides& group, const BrokerLayers& layers);
std::string broker_text(std::string_view key, const BrokerLayers& layers);

// Checks that a group's own values are within the bounds, and that its session is longer than its
// heartbeat interval. Values that do not parse are not judged here.
std::expected<void, Error> check_group_bounds(BoundedKeys keys, const Overrides& group,
                                              const BrokerLayers& layers);
// Checks the same of the broker's defaults, and the bounds against each other.
std::expected<void, Error> check_broker_bounds(BoundedKeys keys, const BrokerLayers& layers);

}  // namespace config
