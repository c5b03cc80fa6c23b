#include "common/meta/footprint/holders.h"

#include <algorithm>
#include <functional>

#include "common/meta/records.h"

namespace meta {

std::vector<Holder> largest_holders(const Image& image, std::int64_t Footprint::* kind,
                                    std::size_t count) {
  std::vector<Holder> largest;
  const auto rank = [&](const std::string& name, std::int64_t bytes) {
    if (bytes == 0) return;
    largest.insert(std::ranges::upper_bound(largest, bytes, std::greater(), &Holder::bytes),
                   {name.empty() ? "<default>" : name, bytes});
    if (largest.size() > count) largest.pop_back();
  };
  const auto rank_configs = [&](const std::string& name, const Configs& configs) {
    std::int64_t bytes = 0;
    for (const auto& [key, value] : configs) bytes += config_footprint(name, key, value);
    rank(name, bytes);
  };
  if (kind == &Footprint::topics) {
    for (const auto& [name, topic] : image.topics()) {
      std::int64_t bytes = topic_footprint(name);
      for (const Partition& each : topic->partitions) bytes += partition_footprint(each);
      rank(name, bytes);
    }
  } else if (kind == &Footprint::topic_configs) {
    for (const auto& [name, topic] : image.topics()) rank_configs(name, topic->configs);
  } else if (kind == &Footprint::group_configs) {
    for (const auto& [name, configs] : image.groups_with_configs()) rank_configs(name, *configs);
  } else if (kind == &Footprint::other_configs) {
    for (const auto* all : {&image.brokers_with_configs(), &image.client_metrics_subscriptions()}) {
      for (const auto& [name, configs] : *all) rank_configs(name, *configs);
    }
  } else {
    for (const auto& [name, bytes] : access_footprints(*image.access())) rank(name, bytes);
  }
  return largest;
}

}  // namespace meta
