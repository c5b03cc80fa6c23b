// Compares two images in the slow and obvious way.
#include "common/meta/delta.h"
#include "common/meta/tier/bucket.h"

namespace meta {
namespace {

// Returns the names whose overrides differ.
std::set<std::string> changed_names(const Image::ConfigMap& before, const Image::ConfigMap& after) {
  std::set<std::string> names;
  for (const auto& [name, configs] : before) {
    const auto* now = after.find(name);
    if (!now || **now != *configs) names.insert(name);
  }
  for (const auto& [name, configs] : after) {
    if (!before.find(name)) names.insert(name);
  }
  return names;
}

std::set<std::int32_t> changed_partitions(const Topic* before, const Topic& after) {
  std::set<std::int32_t> changed;
  for (std::size_t i = 0; i < after.partitions.size(); ++i) {
    const bool same =
        before && i < before->partitions.size() && before->partitions[i] == after.partitions[i];
    if (!same) changed.insert(static_cast<std::int32_t>(i));
  }
  return changed;
}

}  // namespace

Delta difference(const Image& before, const Image& after) {
  Delta delta;
  delta.from_snapshot = true;
  for (const auto& [id, topic] : before.topics_by_id()) {
    if (!after.topic(id)) delta.topics[id].before = topic;
  }
  for (const auto& [id, topic] : after.topics_by_id()) {
    const TopicPtr old = before.topic_ptr(id);
    if (old && (old == topic || *old == *topic)) continue;
    auto& change = delta.topics[id];
    change.before = old;
    change.after = topic;
    change.partitions = changed_partitions(old.get(), *topic);
    change.configs_changed = old ? old->configs != topic->configs : !topic->configs.empty();
  }
  for (const auto& [id, broker] : before.brokers()) {
    const Broker* now = after.broker(id);
    if (!now || !(*now == *broker)) delta.brokers.insert(id);
  }
  for (const auto& [id, broker] : after.brokers()) {
    if (!before.broker(id)) delta.brokers.insert(id);
  }
  delta.broker_configs = changed_names(before.brokers_with_configs(), after.brokers_with_configs());
  delta.group_configs = changed_names(before.groups_with_configs(), after.groups_with_configs());
  delta.client_metrics_changed =
      !changed_names(before.client_metrics_subscriptions(), after.client_metrics_subscriptions())
           .empty();
  delta.features_changed = before.features() != after.features();
  delta.links_changed = *before.links() != *after.links();
  delta.bucket_changed = before.bucket() != nullptr && after.bucket() != nullptr
                             ? *before.bucket() != *after.bucket()
                             : before.bucket() != after.bucket();
  return delta;
}

}  // namespace meta
