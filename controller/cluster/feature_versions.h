// The checks of which feature versions of moldau.version (common/meta/features.h) the members of a
// cluster support.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/base/level.h"
#include "common/meta/image.h"
#include "controller/cluster/topics/config_rules.h"
#include "controller/cluster/verdict.h"

namespace controller::cluster {

// The highest feature version that each member has reported to the active controller. There is no
// value if the member's current process has not reported.
struct MemberVersions {
  using Level = std::optional<std::int16_t>;
  std::function<Level(base::BrokerId)> broker;
  std::map<std::int32_t, Level> controllers;
};

// Names each member that keeps `level` from being finalized, with the reason, if there is one.
std::optional<std::string> finalize_obstacle(std::int16_t level, const meta::Image& image,
                                             const MemberVersions& members);

// Checks that a broker that supports versions up to `supported` can join a cluster at `level`.
Verdict<void> check_feature_version(std::int16_t supported, std::int16_t level);

// Returns the highest feature version that every member supports, or 0 while a member is offline.
std::int16_t supported_by_all(const meta::Image& image, const MemberVersions& members);

// Checks that every release that may run in the cluster accepts these config overrides.
Verdict<void> check_config_versions(proto::ConfigResource resource, const meta::Configs& configs,
                                    const meta::Image& image, const ConfigRules& rules);

// Returns whether each record is allowed by the feature version that is finalized at its position.
bool fit_feature_version(const std::vector<proto::Record>& records, const meta::Image& image);

}  // namespace controller::cluster
