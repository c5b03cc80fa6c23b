// A UUID of version 7 (RFC 9562) starts with the time of its creation. New topics have such IDs,
// and those of earlier releases have random ones of version 4.
#pragma once

#include <cstdint>
#include <optional>

#include "common/base/random.h"
#include "common/base/time.h"
#include "common/base/uuid.h"

namespace base {

// Its text cannot start with '-' before the year 10000.
inline Uuid timed_uuid(WallMs now, Random& random) {
  Uuid id = Uuid::random(random);
  id.high = static_cast<std::uint64_t>(now) << 16U | 0x7000U | (id.high & 0xfffU);
  return id;
}

// Returns nothing if the UUID has another version.
inline std::optional<WallMs> time_of(const Uuid& id) {
  if ((id.high & 0xf000U) != 0x7000U) return std::nullopt;
  return static_cast<WallMs>(id.high >> 16U);
}

}  // namespace base
