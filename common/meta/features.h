// The feature levels that this release knows: what a broker says it supports (ApiVersions), what a
// new cluster finalizes, and what UpdateFeatures accepts. A level is offered only when what it
// promises to clients is there: transaction.version, for one, makes clients use the second
// transaction protocol.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/base/level.h"

namespace meta {

struct SupportedFeature {
  std::string_view name;
  std::int16_t min = 0;
  std::int16_t max = 0;
  std::int16_t initial = 0;  // finalized in a new cluster; 0: not finalized
  // The feature can be enabled from this version of moldau.version on, and finalizing that version
  // enables it.
  std::int16_t since_level = base::kFirstLevel;
};

using base::kLevelFeature;
using base::kLevelMax;

// What a member told: a level, or nothing, as the first release does.
constexpr std::int16_t level_told(std::int32_t level) {
  return static_cast<std::int16_t>(level < 1 ? 1 : level > INT16_MAX ? INT16_MAX : level);
}

// Sorted by name. The other levels are Kafka's. metadata.version tells tools what to expect of a
// cluster; ours holds other records, so the level is the newest that the released tools know by
// name (4.3-IV0): some switch features off for levels that they do not.
inline constexpr std::array kSupportedFeatures = {
    SupportedFeature{"eligible.leader.replicas.version", 0, 1, 1},
    SupportedFeature{"group.version", 0, 1, 1},
    SupportedFeature{"kraft.version", 1, 1, 1},
    SupportedFeature{"metadata.version", 30, 30, 30},
    SupportedFeature{kLevelFeature, 1, kLevelMax, kLevelMax},
    SupportedFeature{base::kShareFeature, 0, 2, 2, base::kQueueLevel},
    SupportedFeature{base::kStreamsFeature, 0, 1, 1, base::kQueueLevel},
    SupportedFeature{"transaction.version", 0, 2, 2},
};

// Null when this release does not know it.
constexpr const SupportedFeature* supported_feature(std::string_view name) {
  for (const auto& each : kSupportedFeatures) {
    if (each.name == name) return &each;
  }
  return nullptr;
}

// Tells a client how to enable base::kShareFeature or base::kStreamsFeature.
std::string disabled_feature_message(std::string_view name);

}  // namespace meta
