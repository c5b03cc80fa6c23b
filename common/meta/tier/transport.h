// Reads the topic config moldau.replication.transport.
#pragma once

#include <string_view>

#include "common/base/text.h"
#include "common/meta/image.h"

namespace meta {

inline bool replicates_through_bucket(const Configs& topic_configs,
                                      std::string_view fallback = "direct") {
  const auto own = topic_configs.find("moldau.replication.transport");
  return (own == topic_configs.end() ? fallback : base::trim(own->second)) == "bucket";
}

// `fallback` is the broker's default.
inline bool replicates_through_bucket(const Topic& topic, std::string_view fallback) {
  return !is_internal_topic(topic.name) && replicates_through_bucket(topic.configs, fallback);
}

}  // namespace meta
