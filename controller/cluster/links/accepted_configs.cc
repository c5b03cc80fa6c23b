#include "controller/cluster/links/accepted_configs.h"

#include <optional>
#include <utility>

#include "common/meta/mirror_configs.h"
#include "controller/cluster/feature_versions.h"
#include "controller/cluster/links/limits.h"

namespace controller::cluster {
namespace {

std::optional<std::string> why_configs_refused(const meta::Configs& configs,
                                               const meta::Image& image, const ConfigRules& rules) {
  if (rules.validate) {
    if (auto why = rules.validate(proto::CONFIG_RESOURCE_TOPIC, configs)) return why;
  }
  const auto known = check_config_versions(proto::CONFIG_RESOURCE_TOPIC, configs, image, rules);
  return known ? std::nullopt : std::optional(known.error().message);
}

}  // namespace

AcceptedConfigs accept_configs(const proto::SyncLinkRequest::Topic& source,
                               const meta::Image& image, const ConfigRules& rules) {
  AcceptedConfigs out;
  for (const auto& each : source.configs()) {
    if (meta::is_local_topic_config(each.key())) continue;
    if (each.ByteSizeLong() > kMirrorConfigBytesMax || out.configs.size() >= kMirrorConfigsMax) {
      out.reasons_by_refused_key[each.key()] =
          "The config is too large, or the topic has too many configs.";
    } else {
      out.configs[each.key()] = each.value();
    }
  }
  if (!why_configs_refused(out.configs, image, rules)) return out;
  const meta::Configs wanted = std::exchange(out.configs, {});
  // A value may be valid only together with that of a later key, so each gets a second chance.
  for (const bool is_last_chance : {false, true}) {
    for (const auto& [key, value] : wanted) {
      if (!out.configs.emplace(key, value).second) continue;
      const auto why = why_configs_refused(out.configs, image, rules);
      if (!why) continue;
      out.configs.erase(key);
      if (is_last_chance) out.reasons_by_refused_key[key] = *why;
    }
  }
  return out;
}

}  // namespace controller::cluster
