// Calculates how many replicas must have a record before it is acknowledged with acks=all. Leaders
// and controllers must agree on this number, so both use this function.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace base {

// `configured` is min.insync.replicas, if it is set. Otherwise one replica may be missing when
// there are three or more. Replicas that are being added do not count, so that a reassignment stops
// no writes. The result never exceeds the number of replicas.
constexpr std::size_t min_in_sync(std::optional<std::int32_t> configured, std::size_t replicas,
                                  std::size_t adding) {
  const std::size_t settled = replicas > adding ? replicas - adding : 1;
  if (!configured) return std::clamp<std::size_t>(settled - 1, 1, 2);
  return std::clamp<std::size_t>(static_cast<std::size_t>(std::max(*configured, 1)), 1, settled);
}
static_assert(min_in_sync({}, 1, 0) == 1 && min_in_sync({}, 2, 0) == 1);
static_assert(min_in_sync({}, 3, 0) == 2 && min_in_sync({}, 5, 0) == 2);
static_assert(min_in_sync({}, 3, 2) == 1 && min_in_sync(2, 3, 2) == 1 && min_in_sync(3, 3, 0) == 3);

}  // namespace base
