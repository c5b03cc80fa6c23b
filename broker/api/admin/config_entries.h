// Where a broker's configs are looked for, as handlers need it.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "broker/node/node.h"
#include "common/base/min_in_sync.h"
#include "common/config/describe.h"

namespace broker::api {

// Views `node` and `image`, which outlive the result.
inline config::BrokerLayers broker_layers(const Node& node, const meta::Image& image) {
  return {.broker = &image.broker_configs(node.broker_id),
          .cluster = &image.cluster_configs(),
          .controllers = &image.controller_configs(),
          .given = &node.config.given,
          .level = image.level()};
}

// Of a topic with so many replicas. Where nobody has set min.insync.replicas, the number that holds
// is shown.
inline std::vector<config::Entry> entries_of_topic(const meta::Configs& overrides,
                                                   const config::BrokerLayers& layers,
                                                   std::size_t replicas, std::size_t adding = 0) {
  auto entries = config::describe_topic(overrides, layers);
  const auto least = std::ranges::find(entries, "min.insync.replicas", &config::Entry::name);
  if (least != entries.end() && !least->value && replicas > 0) {
    least->value = std::to_string(base::min_in_sync({}, replicas, adding));
  }
  return entries;
}

// Kafka's numbers of config resources.
inline constexpr std::int8_t kTopicResource = 2;
inline constexpr std::int8_t kBrokerResource = 4;
inline constexpr std::int8_t kBrokerLoggerResource = 8;
inline constexpr std::int8_t kClientMetricsResource = 16;
inline constexpr std::int8_t kGroupResource = 32;

}  // namespace broker::api
