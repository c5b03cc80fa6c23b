// What a topic's configuration means to its partitions here.
#include <algorithm>

#include "broker/hosting/hosting.h"
#include "broker/hosting/partition_table.h"
#include "broker/partition/compaction.h"
#include "broker/partition/log_config.h"
#include "broker/partition/replication_throttle.h"
#include "common/config/broker_config_warnings.h"
#include "common/config/memory_defaults.h"
#include "common/config/unthrottled.h"

namespace broker {
namespace {

config::BrokerLayers layers_of(const Node& node, const meta::Image& image) {
  return {.broker = &image.broker_configs(node.broker_id),
          .cluster = &image.cluster_configs(),
          .controllers = &image.controller_configs(),
          .given = &node.config.given,
          .level = image.level()};
}

// The topic's own configs are the same as in `before`, so its lists are not parsed again.
std::shared_ptr<const config::TopicConfig> with_new_defaults(const config::TopicConfig& before,
                                                             const meta::Topic& topic,
                                                             const config::BrokerLayers& layers) {
  auto next =
      config::TopicConfig::resolve(config::without_throttled_replicas(topic.configs), layers);
  next.leader_throttled = before.leader_throttled;
  next.follower_throttled = before.follower_throttled;
  return std::make_shared<const config::TopicConfig>(std::move(next));
}

}  // namespace

std::shared_ptr<const config::TopicConfig> Hosting::resolve(const meta::Image& image,
                                                            const meta::Topic& topic) const {
  return std::make_shared<const config::TopicConfig>(
      config::TopicConfig::resolve(topic.configs, layers_of(node_, image)));
}

Cleaner::Options Hosting::cleaner_options() const {
  const config::BrokerLayers layers{.broker = &image_->broker_configs(node_.broker_id),
                                    .cluster = &image_->cluster_configs(),
                                    .given = &node_.config.given};
  Cleaner::Options options = broker::cleaner_options(config::CleanerConfig::resolve(layers));
  // Rewriting a batch takes twice its size, so a batch may have a quarter of the memory.
  options.batch_bytes_max =
      std::min(options.batch_bytes_max,
               config::scaled_to_memory(node_.config.given, config::kAmpleMemoryBytes / 4));
  // What is for the whole broker is shared out.
  options.dedupe_bytes /= directories_.all().size();
  options.io_bytes_per_second /= static_cast<double>(directories_.all().size());
  return options;
}

Cleaner::Stats Hosting::cleaner_stats() const {
  Cleaner::Stats sum;
  for (const auto& cleaner : cleaners_) {
    Cleaner::Stats one = cleaner->stats();
    sum.rounds += one.rounds;
    sum.failures += one.failures;
    sum.running += one.running;
    sum.bytes_read += one.bytes_read;
    sum.bytes_written += one.bytes_written;
    sum.records_read += one.records_read;
    sum.records_kept += one.records_kept;
    sum.bytes_held += one.bytes_held;
    sum.dirty_ratio_max = std::max(sum.dirty_ratio_max, one.dirty_ratio_max);
    sum.key_map_load = std::max(sum.key_map_load, one.key_map_load);
    sum.overdue_ms_max = std::max(sum.overdue_ms_max, one.overdue_ms_max);
    std::ranges::move(one.uncleanable, std::back_inserter(sum.uncleanable));
  }
  return sum;
}

void Hosting::apply_configs(const Change& change) {
  const auto table = node_.partitions->snapshot();
  const auto apply = [&](const meta::Topic& topic) {
    const TopicPartitions* here = table->find(topic.id);
    if (here == nullptr) return;
    const auto changed = change.delta.topics.find(topic.id);
    std::shared_ptr<const config::TopicConfig> config;
    if (changed != change.delta.topics.end()) config = resolve(*change.image, topic);
    for (const auto& partition : here->partitions) {
      if (partition == nullptr) continue;
      if (config == nullptr)
        config = with_new_defaults(*partition->config(), topic, layers_of(node_, *change.image));
      partition->set_config(config, log_config(*config));
    }
  };
  if (change.delta.broker_configs.contains(std::string(meta::kControllers))) {
    for (const std::string& warning :
         config::warnings_of_shared_keys(layers_of(node_, *change.image)))
      node_.diag.warn("config", warning, {});
  }
  if (!change.delta.broker_configs.empty() || change.delta.features_changed) {
    node_.throttles->set(
        config::ThrottleRates::resolve({.broker = &change.image->broker_configs(node_.broker_id),
                                        .cluster = &change.image->cluster_configs(),
                                        .given = &node_.config.given}));
    for (const auto& cleaner : cleaners_) cleaner->set_options(cleaner_options());
    for (const auto& [name, topic] : change.image->topics()) apply(*topic);
    return;
  }
  for (const auto& [id, topic] : change.delta.topics) {
    if (topic.after != nullptr && topic.configs_changed) apply(*topic.after);
  }
}

}  // namespace broker
