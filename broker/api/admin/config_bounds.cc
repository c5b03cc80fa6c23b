#include "broker/api/admin/config_bounds.h"

#include "broker/api/admin/config_entries.h"
#include "common/config/consumer_group_config.h"
#include "common/config/share_group_config.h"
#include "common/config/streams_group_config.h"
#include "common/meta/topic_name.h"

namespace broker::api {
namespace {

std::optional<std::string> why_bad_group_configs(const meta::Image& image, const std::string& group,
                                                 const config::Overrides& configs,
                                                 const config::BrokerLayers& layers) {
  for (const auto check :
       {config::check_consumer_group, config::check_share_group, config::check_streams_group}) {
    if (auto good = check(configs, layers); !good) return std::move(good.error().message);
  }
  // Records would wait forever for a dead-letter topic that cannot exist.
  const auto share = config::ShareGroupConfig::resolve(configs, layers);
  const std::string& topic = share.dead_letter_topic;
  if (topic.empty()) return std::nullopt;
  auto why = meta::why_bad_topic_name(topic);
  // A name from before the prefix or the feature changed must not block the changes of other keys.
  const bool is_new =
      topic !=
      config::ShareGroupConfig::resolve(image.group_configs(group), layers).dead_letter_topic;
  if (!why && is_new && !topic.starts_with(share.dead_letter_topic_prefix)) {
    why = "the name must start with " + share.dead_letter_topic_prefix +
          " (errors.deadletterqueue.topic.name.prefix).";
  }
  if (!why && is_new && !image.has_dead_letters()) {
    why =
        "dead letters need share.version 2. Run `kafka-features upgrade --feature "
        "share.version=2`.";
  }
  if (!why) return std::nullopt;
  return "Invalid value for configuration errors.deadletterqueue.topic.name: " + *why;
}

std::optional<std::string> why_bad_broker_configs(const config::BrokerLayers& before,
                                                  const config::BrokerLayers& after) {
  for (const auto check :
       {config::check_consumer_groups, config::check_share_groups, config::check_streams_groups}) {
    auto good = check(after);
    if (good) continue;
    // A conflict that the broker was started with must not block the changes of other keys.
    const auto was_good = check(before);
    if (was_good || was_good.error().message != good.error().message)
      return std::move(good.error().message);
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::string> out_of_bounds(const Node& node, const meta::Image& image,
                                         std::int8_t type, const std::string& name,
                                         const config::Overrides& configs) {
  const config::BrokerLayers layers = broker_layers(node, image);
  if (type == kGroupResource) return why_bad_group_configs(image, name, configs, layers);
  if (type != kBrokerResource) return std::nullopt;
  config::BrokerLayers changed = layers;
  (name.empty() ? changed.cluster : changed.broker) = &configs;
  return why_bad_broker_configs(layers, changed);
}

}  // namespace broker::api
