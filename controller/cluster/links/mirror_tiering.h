// Turns tiered storage on for the mirrors of a link that asks for it. This code is pure.
#pragma once

#include <vector>

#include "common/base/return_if_error.h"
#include "controller/cluster/topics/tiering_rules.h"
#include "controller/cluster/topics/topic_rules.h"
#include "proto/link.pb.h"

namespace controller::cluster {

// The mirror may be new. A value that an administrator has given it stays.
inline Verdict<std::vector<proto::Record>> tiering_records(
    const meta::Link& link, const proto::SyncLinkRequest::Topic& source, const meta::Image& image,
    const Settings& settings) {
  constexpr const char* kKey = "remote.storage.enable";
  std::vector<proto::Record> records;
  const meta::Topic* topic = image.topic(source.name());
  if (!link.tier_mirrors || !source.enables_tiering()) return records;
  if (topic != nullptr && topic->configs.contains(kKey)) return records;
  // The source's retention may be below the brokers' local retention, which it then limits.
  meta::Configs checked{{kKey, "true"}, {"retention.ms", "-1"}, {"retention.bytes", "-1"}};
  for (const auto& each : source.configs()) {
    if (each.key() == "cleanup.policy") checked[each.key()] = each.value();
  }
  RETURN_IF_ERROR(check_tiering(source.name(), checked, image, settings));
  add_config_records(proto::CONFIG_RESOURCE_TOPIC, source.name(), {}, {{kKey, "true"}}, records);
  return records;
}

}  // namespace controller::cluster
