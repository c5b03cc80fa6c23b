// Applies the records about the whole cluster, and writes them to snapshots: ClusterRecord,
// ConfigRecord, FeatureRecord, ProducerIdsRecord, BalancingRecord and RelocationRecord.
#include "common/base/mutant.h"
#include "common/meta/features.h"
#include "common/meta/records.h"

namespace meta {

void put_cluster(const Image& image, proto::Snapshot& out) {
  if (!image.cluster_id().is_zero()) {
    to_proto(image.cluster_id(), out.add_records()->mutable_cluster()->mutable_cluster_id());
  }
  for (const auto& [name, level] : image.features()) {
    auto* record = out.add_records()->mutable_feature();
    record->set_name(name);
    record->set_level(level);
  }
  if (image.relocation() != Relocation::kBefore) {
    out.add_records()->mutable_relocation()->set_stage(std::to_underlying(image.relocation()));
  }
  if (image.balancing() || image.later_fields().find("balancing") != nullptr) {
    out.add_records()->mutable_balancing()->set_active(image.balancing());
  }
  if (image.next_producer_id() > 0 && !MUTANT("snapshot-forgets-producer-ids")) {
    auto* record = out.add_records()->mutable_producer_ids();
    record->set_next_id(image.next_producer_id());
    record->set_shared_range_end(image.shared_range_end());
  }
}

void put_configs(proto::ConfigResource resource, const std::string& name, const Configs& configs,
                 proto::Snapshot& out) {
  for (const auto& [key, value] : configs) {
    auto* record = out.add_records()->mutable_config();
    record->set_resource(resource);
    record->set_name(name);
    record->set_key(key);
    record->set_value(value);
  }
}

ApplyResult<void> Builder::apply_cluster(const proto::ClusterRecord& record) {
  const base::Uuid id = from_proto(record.cluster_id());
  if (!next_->cluster_id_.is_zero() && next_->cluster_id_ != id) {
    return misfit("the cluster id changes from " + next_->cluster_id_.to_string() + " to " +
                  id.to_string());
  }
  next_->cluster_id_ = id;
  return {};
}

Configs& Builder::change_configs(std::map<std::string, std::shared_ptr<Configs>>& changed,
                                 const Image::ConfigMap& base, const std::string& name) {
  auto [at, fresh] = changed.try_emplace(name);
  if (fresh) {
    const auto* before = base.find(name);
    at->second = before ? std::make_shared<Configs>(**before) : std::make_shared<Configs>();
  }
  return *at->second;
}

ApplyResult<void> Builder::apply_config(const proto::ConfigRecord& record) {
  Configs* configs = nullptr;
  Topic* topic = nullptr;
  std::int64_t* footprint = &next_->footprint_.other_configs;
  switch (record.resource()) {
    case proto::CONFIG_RESOURCE_TOPIC: {
      const TopicPtr* found = next_->topics_.find(record.name());
      if (!found) return misfit("a record sets a config of unknown topic " + record.name());
      const base::Uuid id = (*found)->id;
      topic = change_topic(id);
      configs = &topic->configs;
      footprint = &next_->footprint_.topic_configs;
      delta_.topics[id].configs_changed = true;
      break;
    }
    case proto::CONFIG_RESOURCE_BROKER:
      configs = &change_configs(broker_configs_, base_->broker_configs_, record.name());
      delta_.broker_configs.insert(record.name());
      break;
    case proto::CONFIG_RESOURCE_GROUP:
      configs = &change_configs(group_configs_, base_->group_configs_, record.name());
      footprint = &next_->footprint_.group_configs;
      delta_.group_configs.insert(record.name());
      break;
    case proto::CONFIG_RESOURCE_CLIENT_METRICS:
      configs =
          &change_configs(client_metrics_configs_, base_->client_metrics_configs_, record.name());
      delta_.client_metrics_changed = true;
      break;
    default:
      return too_new("a config resource type that this release does not support");
  }
  const bool was_tiered = topic != nullptr && topic->is_tiered();
  if (const auto before = configs->find(record.key()); before != configs->end())
    *footprint -= config_footprint(record.name(), record.key(), before->second);
  if (record.has_value()) {
    *footprint += config_footprint(record.name(), record.key(), record.value());
    (*configs)[record.key()] = record.value();
  } else {
    configs->erase(record.key());
  }
  if (was_tiered && !topic->is_tiered()) ++topic->tier.epoch;
  return {};
}

ApplyResult<void> Builder::apply_feature(const proto::FeatureRecord& record) {
  if (record.level() < 0 || record.level() > INT16_MAX) {
    return misfit("feature " + record.name() + " has the invalid version " +
                  std::to_string(record.level()));
  }
  if (record.name() == kLevelFeature && record.level() > kLevelMax) {
    return too_new("the cluster is at feature version " + std::to_string(record.level()) + " of " +
                   record.name() + ", but this release supports up to " +
                   std::to_string(kLevelMax));
  }
  if (!features_) features_ = *next_->features_;
  if (record.level() == 0) {
    features_->erase(record.name());
  } else {
    (*features_)[record.name()] = static_cast<std::int16_t>(record.level());
  }
  delta_.features_changed = true;
  return {};
}

ApplyResult<void> Builder::apply_producer_ids(const proto::ProducerIdsRecord& record) {
  if (record.next_id() < next_->next_producer_id_) {
    return misfit("the next producer ID decreases from " +
                  std::to_string(next_->next_producer_id_) + " to " +
                  std::to_string(record.next_id()));
  }
  next_->next_producer_id_ = record.next_id();
  if (record.shared_range_end() != 0) next_->shared_range_end_ = record.shared_range_end();
  return {};
}

ApplyResult<void> Builder::apply_relocation(const proto::RelocationRecord& record) {
  const int now = std::to_underlying(next_->relocation_);
  if (record.stage() <= now || record.stage() > std::to_underlying(Relocation::kDone)) {
    return misfit("the relocation goes from stage " + std::to_string(now) + " to " +
                  std::to_string(record.stage()));
  }
  next_->relocation_ = static_cast<Relocation>(record.stage());
  return {};
}

}  // namespace meta
