// The limit in bytes that the coordinators of groups and of transactions share.
#pragma once

#include <cstddef>
#include <string_view>

namespace broker {

inline constexpr std::string_view kCoordinatorBytesKey = "moldau.coordinator.partition.max.bytes";

// Returns the size up to which a shard takes this new ID. Unusually long IDs stop early, so that
// they leave room for the others.
constexpr std::size_t limit_for_new_id(std::string_view id, std::size_t bytes_max) {
  constexpr std::size_t kUsualIdBytesMax = 255;
  return id.size() > kUsualIdBytesMax ? bytes_max / 32 : bytes_max;
}

}  // namespace broker
