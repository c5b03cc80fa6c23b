#include "broker/tier/core/backup_defaults.h"

#include <algorithm>
#include <array>
#include <string>
#include <string_view>

#include "broker/tier/core/backup.h"
#include "common/base/mutant.h"
#include "common/config/describe.h"
#include "common/meta/apply.h"

namespace broker::tier {
namespace {

// They decide which records a topic accepts, and when it gives them up.
constexpr auto kInheritedKeys = std::to_array<std::string_view>(
    {"cleanup.policy", "delete.retention.ms", "local.retention.bytes", "local.retention.ms",
     "max.compaction.lag.ms", "max.decompressed.message.bytes", "max.message.bytes",
     "message.timestamp.after.max.ms", "message.timestamp.before.max.ms", "message.timestamp.type",
     "min.compaction.lag.ms", "moldau.remote.when.full", "retention.bytes", "retention.ms",
     "unclean.leader.election.enable"});

// Such a backup has only the dynamic defaults of the cluster.
meta::Configs cautious_defaults(const proto::Backup& backup) {
  meta::Configs defaults{{"retention.bytes", "-1"}, {"retention.ms", "-1"}};
  for (const proto::Record& record : backup.metadata().records()) {
    if (!record.has_config() || record.config().resource() != proto::CONFIG_RESOURCE_BROKER)
      continue;
    for (auto& [key, value] : defaults) {
      if (record.config().key() == "log." + key) value = record.config().value();
    }
  }
  return defaults;
}

}  // namespace

meta::Configs topic_defaults(const meta::Image& image, base::BrokerId broker,
                             const config::GivenValues& given) {
  const config::BrokerLayers layers{.broker = &image.broker_configs(broker),
                                    .cluster = &image.cluster_configs(),
                                    .controllers = &image.controller_configs(),
                                    .given = &given,
                                    .level = image.level()};
  meta::Configs defaults;
  for (const config::Entry& entry : config::describe_topic({}, layers)) {
    if (entry.value && std::ranges::count(kInheritedKeys, entry.name) > 0)
      defaults.emplace(entry.name, *entry.value);
  }
  return defaults;
}

std::size_t keep_inherited_configs(const proto::Backup& backup, const meta::Configs& defaults,
                                   proto::BackupMetadata::Topic& topic) {
  if (MUTANT("tier-restore-takes-new-defaults")) return 0;
  meta::Configs own;
  for (const auto& entry : topic.configs()) own[entry.key()] = entry.value();
  const bool is_tiered = meta::enables_tiering(own);
  meta::Configs former;
  for (const auto& entry : backup.topic_defaults()) former[entry.key()] = entry.value();
  if (!has_defaults(backup)) {
    const bool is_table = find_table(backup, meta::from_proto(topic.topic_id())) != nullptr;
    const auto policy = own.find("cleanup.policy");
    if (is_tiered || (is_table && (policy == own.end() || policy->second != "compact")))
      former = cautious_defaults(backup);
  }
  std::size_t count = 0;
  for (const auto& [key, value] : former) {
    const auto present = defaults.find(key);
    if (own.contains(key) || present == defaults.end() || present->second == value) continue;
    // Brokers that have a local retention of their own have chosen it for their disks.
    if (key.starts_with("local.") && (!is_tiered || present->second != "-2")) continue;
    auto* entry = topic.add_configs();
    entry->set_key(key);
    entry->set_value(value);
    ++count;
  }
  return count;
}

}  // namespace broker::tier
