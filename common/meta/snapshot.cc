// Images as lists of records and back.
#include "common/meta/records.h"

namespace meta {

proto::Snapshot to_snapshot(const Image& image) {
  proto::Snapshot out;
  out.set_offset(image.offset().value());
  out.set_epoch(image.epoch());
  put_cluster(image, out);
  for (const auto& [id, broker] : image.brokers()) put_broker(*broker, out);
  for (const auto& [name, topic] : image.topics()) put_topic(*topic, out);
  for (const auto& [name, configs] : image.brokers_with_configs()) {
    put_configs(proto::CONFIG_RESOURCE_BROKER, name, *configs, out);
  }
  for (const auto& [name, configs] : image.groups_with_configs()) {
    put_configs(proto::CONFIG_RESOURCE_GROUP, name, *configs, out);
  }
  for (const auto& [name, configs] : image.client_metrics_subscriptions()) {
    put_configs(proto::CONFIG_RESOURCE_CLIENT_METRICS, name, *configs, out);
  }
  put_access(*image.access(), out);
  put_links(image, out);
  put_bucket(image, out);
  put_later_fields(image, out);
  return out;
}

ApplyResult<ImagePtr> from_snapshot(const proto::Snapshot& snapshot) {
  Builder builder(std::make_shared<Image>(), base::Offset(snapshot.offset()), snapshot.epoch());
  for (const auto& record : snapshot.records()) {
    if (auto applied = builder.apply(record); !applied) {
      return std::unexpected("snapshot at " + std::to_string(snapshot.offset()) + ": " +
                             applied.error());
    }
  }
  return builder.finish().image;
}

}  // namespace meta
