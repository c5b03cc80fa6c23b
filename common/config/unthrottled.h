// The lists of throttled replicas can take megabytes. This lets a caller that does not need them
// resolve a topic's config in a time that does not depend on their length. It is pure.
#pragma once

#include "common/config/def.h"

namespace config {

inline Overrides without_throttled_replicas(const Overrides& overrides) {
  Overrides rest;
  for (const auto& each : overrides) {
    if (!each.first.ends_with(".replication.throttled.replicas")) rest.insert(each);
  }
  return rest;
}

}  // namespace config
