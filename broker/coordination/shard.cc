#include "broker/coordination/shard.h"

#include "broker/coordination/core/byte_limit.h"

namespace broker {

bool is_end_of_leadership(wire::ErrorCode error) {
  return error == wire::ErrorCode::kNotLeaderOrFollower ||
         error == wire::ErrorCode::kUnknownTopicOrPartition ||
         error == wire::ErrorCode::kFencedLeaderEpoch;
}

std::size_t coordinator_bytes_max(const Node& node) {
  const auto text = config::BrokerLayers{.given = &node.config.given}.value(kCoordinatorBytesKey);
  CHECK(text.has_value());
  return std::stoull(*text);  // It was checked when the broker started.
}

}  // namespace broker
