// Which level of moldau.version (common/meta/features.h) the members of a cluster know, and what
// follows from it.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "common/base/level.h"
#include "common/meta/image.h"
#include "controller/cluster/config_rules.h"
#include "controller/cluster/verdict.h"

namespace controller::cluster {

// As they told the leading controller. Nothing: it has not heard of that member's present process.
struct MemberLevels {
  using Level = std::optional<std::int16_t>;
  std::function<Level(base::BrokerId)> broker;
  std::map<std::int32_t, Level> controllers;
};

// Each member that keeps `level` from being finalized, with the reason, for people. Empty: none.
std::string kept_from(std::int16_t level, const meta::Image& image, const MemberLevels& members);

// Whether a broker that knows `told` can live in a cluster that is at `level`.
Verdict<void> check_level(std::int16_t told, std::int16_t level);

// The newest level that every member knows; 0 while one is away.
std::int16_t known_to_all(const meta::Image& image, const MemberLevels& members);

// Whether every release that may run in the cluster takes these overrides.
Verdict<void> check_config_levels(proto::ConfigResource resource, const meta::Configs& configs,
                                  const meta::Image& image, const ConfigRules& rules);

// No record of an entry needs more than the level that is finalized where it stands.
bool fit_level(const std::vector<proto::Record>& records, const meta::Image& image);

}  // namespace controller::cluster
