#include "broker/tier/undo/restored_configs.h"

#include <algorithm>

#include "broker/tier/core/manifest_edits.h"
#include "broker/tier/undo/limits.h"

namespace broker::tier {

RestoredConfigs::RestoredConfigs(const proto::BackupMetadata::Topic& source,
                                 const std::vector<std::string>& overrides) {
  for (const std::string& each : overrides) {
    const std::size_t equals = each.find('=');
    overrides_[each.substr(0, equals)] = each.substr(equals + 1);
  }
  configs_ = overrides_;
  for (const auto& entry : source.configs()) configs_.emplace(entry.key(), entry.value());
}

void RestoredConfigs::protect(const Manifest& manifest, const config::BrokerLayers& layers,
                              base::WallMs now) {
  const auto config = config::TopicConfig::resolve(configs_, layers);
  if (!config.deletes) return;
  const auto lift = [&](const std::string& key, const TotalRetention& limit, std::int64_t local) {
    if (first_retained_remote(manifest, manifest.start, limit) == manifest.start) return;
    const std::string setting = key + "=" + std::to_string(std::max(limit.ms, limit.bytes));
    if (overrides_.contains(key)) {
      notes_[key] = " With " + setting + ", restored records are deleted at once or within a day.";
      return;
    }
    notes_[key] = " The topic has " + key + "=-1, because " + setting +
                  " would delete restored records at once or within a day. Set it back when you no "
                  "longer need them.";
    configs_[key] = "-1";
    // The disks keep their limit, which may have followed from the total one.
    if (!config.remote_copy_disable) configs_.emplace("local." + key, std::to_string(local));
    if (config.remote_copy_disable) configs_["local." + key] = "-2";
  };
  lift("retention.ms", {.ms = config.retention_ms, .now = now + undo_limits::kRetentionMarginMs},
       config.effective_local_retention_ms());
  lift("retention.bytes", {.bytes = config.retention_bytes},
       config.effective_local_retention_bytes());
}

void RestoredConfigs::put(proto::BackupMetadata::Topic& topic) const {
  topic.clear_configs();
  for (const auto& [key, value] : configs_) {
    auto* entry = topic.add_configs();
    entry->set_key(key);
    entry->set_value(value);
  }
}

std::string RestoredConfigs::notes() const {
  std::string all;
  for (const auto& [key, note] : notes_) all += note;
  return all;
}

}  // namespace broker::tier
