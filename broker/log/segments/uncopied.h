// What Log::uncopied() returns.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "common/base/ids.h"
#include "common/base/time.h"

namespace broker {

// The local segments of a tiered log that end above its copied offset.
struct Uncopied {
  std::uint64_t bytes = 0;
  std::size_t segment_count = 0;          // The active one does not count.
  std::optional<base::WallMs> since;      // The oldest one got its first record then.
  std::optional<base::WallMs> closed_at;  // The oldest one was closed then.
  base::Offset copyable_end{0};           // Closed segments below the upper bound reach this far.
};

}  // namespace broker
