#include "controller/cluster/levels.h"

#include <algorithm>

#include "proto/levels.pb.h"

namespace controller::cluster {

std::string kept_from(std::int16_t level, const meta::Image& image, const MemberLevels& members) {
  std::string said;
  const auto look = [&](const std::string& name, MemberLevels::Level known) {
    if (known && *known >= level) return;
    if (!said.empty()) said += "; ";
    said += name + (known ? " knows levels up to " + std::to_string(*known)
                          : " is away, so its release is not known");
  };
  for (const auto& [id, known] : members.controllers) {
    look("controller " + std::to_string(id), known);
  }
  for (const auto& [id, broker] : image.brokers()) {
    look("broker " + std::to_string(id.value()),
         members.broker ? members.broker(id) : std::nullopt);
  }
  return said;
}

Verdict<void> check_level(std::int16_t told, std::int16_t level) {
  if (told >= level) return {};
  return refuse(wire::ErrorCode::kInvalidRegistration,
                "This cluster is at level " + std::to_string(level) + " of moldau.version, and " +
                    std::string(base::kTooOldWords) + std::to_string(told) +
                    ": start a later release.");
}

std::int16_t known_to_all(const meta::Image& image, const MemberLevels& members) {
  std::int16_t least = base::kLevelMax;
  for (const auto& [id, known] : members.controllers) least = std::min(least, known.value_or(0));
  for (const auto& [id, broker] : image.brokers())
    least = std::min(least, members.broker(id).value_or(0));
  return least;
}

Verdict<void> check_config_levels(proto::ConfigResource resource, const meta::Configs& configs,
                                  const meta::Image& image, const ConfigRules& rules) {
  if (!rules.level_of) return {};
  for (const auto& [key, value] : configs) {
    const int needed = rules.level_of(resource, key, value);
    if (needed <= image.level()) continue;
    return refuse(wire::ErrorCode::kInvalidConfig,
                  key + " needs level " + std::to_string(needed) +
                      " of moldau.version, and this cluster is at " +
                      std::to_string(image.level()) + ": see `moldau cluster upgrade status`.");
  }
  return {};
}

bool fit_level(const std::vector<proto::Record>& records, const meta::Image& image) {
  int level = image.level();
  for (const proto::Record& record : records) {
    if (record.feature().name() == base::kLevelFeature) level = record.feature().level();
    if (proto::level_of(record) > level) return false;
  }
  return true;
}

}  // namespace controller::cluster
