// Bounds the bytes that clients can add to one shard of the group coordinator. New groups stop at
// the limit, and existing ones at twice that. Loading is never refused, and neither is a request
// that adds nothing. It is pure, and GroupShard asks it before each request.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "broker/group/footprint.h"

namespace broker::group {

class ShardBudget {
 public:
  // `shard` has just been loaded, and outlives every call.
  ShardBudget(const GroupCoordinator& shard, std::size_t bytes_max);

  // Counts the growth, or returns why it is refused.
  std::optional<std::string> admit(Growth growth, base::Instant now);

 private:
  const GroupCoordinator& shard_;
  const std::size_t bytes_max_;
  std::size_t used_;  // the last measurement, and all growth that was admitted since
  const std::size_t existing_bytes_max_;
  std::size_t credit_ = 0;
  base::Instant measured_at_{};
};

}  // namespace broker::group
