#include "controller/cluster/feature_versions.h"

#include <algorithm>

#include "proto/levels.pb.h"

namespace controller::cluster {

std::optional<std::string> finalize_obstacle(std::int16_t level, const meta::Image& image,
                                             const MemberVersions& members) {
  std::string reasons;
  const auto check_member = [&](const std::string& name, MemberVersions::Level known) {
    if (known && *known >= level) return;
    if (!reasons.empty()) reasons += "; ";
    reasons += name + (known ? " supports feature versions up to " + std::to_string(*known)
                             : " is offline, so its release is not known");
  };
  for (const auto& [id, known] : members.controllers) {
    check_member("controller " + std::to_string(id), known);
  }
  for (const auto& [id, broker] : image.brokers()) {
    check_member("broker " + std::to_string(id.value()),
                 members.broker ? members.broker(id) : std::nullopt);
  }
  if (reasons.empty()) return std::nullopt;
  return reasons;
}

Verdict<void> check_feature_version(std::int16_t supported, std::int16_t level) {
  if (supported >= level) return {};
  return refuse(wire::ErrorCode::kInvalidRegistration,
                "This cluster is at feature version " + std::to_string(level) +
                    " of moldau.version, and " + std::string(base::kTooOldWords) +
                    std::to_string(supported) + ": start a later release.");
}

std::int16_t supported_by_all(const meta::Image& image, const MemberVersions& members) {
  std::int16_t least = base::kLevelMax;
  for (const auto& [id, known] : members.controllers) least = std::min(least, known.value_or(0));
  for (const auto& [id, broker] : image.brokers())
    least = std::min(least, members.broker(id).value_or(0));
  return least;
}

Verdict<void> check_config_versions(proto::ConfigResource resource, const meta::Configs& configs,
                                    const meta::Image& image, const ConfigRules& rules) {
  if (!rules.level_of) return {};
  for (const auto& [key, value] : configs) {
    const int needed = rules.level_of(resource, key, value);
    if (needed <= image.level()) continue;
    return refuse(wire::ErrorCode::kInvalidConfig,
                  key + " needs feature version " + std::to_string(needed) +
                      " of moldau.version, and this cluster is at " +
                      std::to_string(image.level()) + ": see `moldau cluster upgrade status`.");
  }
  return {};
}

bool fit_feature_version(const std::vector<proto::Record>& records, const meta::Image& image) {
  int level = image.level();
  for (const proto::Record& record : records) {
    if (record.feature().name() == base::kLevelFeature) level = record.feature().level();
    if (proto::level_of(record) > level) return false;
  }
  return true;
}

}  // namespace controller::cluster
