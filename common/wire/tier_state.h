// The values of the field State of a MoldauDescribeTiers response.
#pragma once

#include <cstdint>

namespace wire {

enum class TierState : std::int8_t {
  kNotTiered = 0,
  kLoading = 1,  // The leader has not read the partition's manifest yet.
  kCopying = 2,
  kReadOnly = 3,  // The topic has remote.log.copy.disable=true.
};

}  // namespace wire
