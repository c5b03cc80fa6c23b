// The configs in force of a Streams group on one broker: the group's own, then the broker's, within
// the bounds group.streams.min/max.*. These are values, and any thread may use them.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "common/config/broker_config.h"
#include "common/config/def.h"

namespace config {

struct StreamsGroupConfig {
  std::int32_t session_timeout_ms = 0;
  std::int32_t heartbeat_interval_ms = 0;
  std::int32_t assignment_interval_ms = 0;
  std::int32_t initial_rebalance_delay_ms = 0;
  std::int32_t standby_replicas = 0;
  std::int32_t warmup_replicas = 0;
  std::int32_t task_offset_interval_ms = 0;
  std::int64_t acceptable_recovery_lag = 0;
  std::vector<std::string> rack_aware_tags;

  friend bool operator==(const StreamsGroupConfig&, const StreamsGroupConfig&) = default;

  // `group` has the group's own configs. A value that is outside the bounds becomes the nearest one
  // within them.
  static StreamsGroupConfig resolve(const Overrides& group, const BrokerLayers& layers);
};

// Checks a group's own configs against the broker's bounds. The error names key, value and bound.
std::expected<void, Error> check_streams_group(const Overrides& group, const BrokerLayers& layers);
// Checks the broker's defaults against its bounds, and the bounds against each other.
std::expected<void, Error> check_streams_groups(const BrokerLayers& layers);

}  // namespace config
