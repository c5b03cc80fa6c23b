#include "common/meta/image.h"

#include <algorithm>

#include "common/base/text.h"
#include "common/meta/access.h"
#include "common/meta/features.h"
#include "common/meta/tier/bucket.h"
#include "common/meta/tier/loss.h"

namespace meta {
namespace {

const Configs& or_none(const std::shared_ptr<const Configs>* found) {
  static const Configs none;
  return found ? **found : none;
}

// Of maps to shared values.
template <class Map>
bool same_values(const Map& a, const Map& b) {
  return std::ranges::equal(a, b, [](const auto& x, const auto& y) {
    return x.key == y.key && (x.value == y.value || *x.value == *y.value);
  });
}

}  // namespace

bool operator==(const Image& a, const Image& b) {
  // A new member does not compile until it is compared.
  const auto& [offset, epoch, cluster, topics, by_id, collisions, brokers, broker_configs,
               group_configs, client_metrics, features, producer_id, shared_range_end, balancing,
               partitions, relocation, access, links, bucket, deleted, losses, last_loss, later,
               footprint] = a;
  const auto same_entry = [](const auto& x, const auto& y) {
    return x.key == y.key && x.value == y.value;
  };
  return offset == b.offset_ && epoch == b.epoch_ && cluster == b.cluster_id_ &&
         same_values(topics, b.topics_) && same_values(by_id, b.topics_by_id_) &&
         std::ranges::equal(collisions, b.collisions_, same_entry) &&
         same_values(brokers, b.brokers_) && same_values(broker_configs, b.broker_configs_) &&
         same_values(group_configs, b.group_configs_) &&
         same_values(client_metrics, b.client_metrics_configs_) && *features == *b.features_ &&
         producer_id == b.next_producer_id_ && balancing == b.balancing_ &&
         partitions == b.partition_count_ && relocation == b.relocation_ && *access == *b.access_ &&
         shared_range_end == b.shared_range_end_ && *links == *b.links_ &&
         (bucket && b.bucket_ ? *bucket == *b.bucket_ : bucket == b.bucket_) &&
         std::ranges::equal(deleted, b.deleted_tiered_topics_, same_entry) &&
         same_values(losses, b.losses_) && last_loss == b.last_loss_id_ &&
         same_values(later, b.later_fields_) && footprint == b.footprint_;
}

bool enables_tiering(const Configs& topic_configs) {
  const auto found = topic_configs.find("remote.storage.enable");
  return found != topic_configs.end() &&
         base::equals_ignoring_case(base::trim(found->second), "true");
}

bool Topic::is_tiered() const { return enables_tiering(configs); }

const Partition* Image::partition(std::string_view name, std::int32_t index) const {
  const Topic* found = topic(name);
  if (!found || index < 0 || static_cast<std::size_t>(index) >= found->partitions.size()) {
    return nullptr;
  }
  return &found->partitions[static_cast<std::size_t>(index)];
}

const Broker* Image::broker(base::BrokerId id) const {
  const BrokerPtr* found = brokers_.find(id);
  return found ? found->get() : nullptr;
}

std::size_t Image::assignable_broker_count() const {
  const bool is_restoring = bucket() != nullptr && bucket()->is_restoring();
  return static_cast<std::size_t>(std::ranges::count_if(brokers_, [&](const auto& each) {
    return !each.value->draining && (each.value->live() || !is_restoring);
  }));
}

bool Image::is_offline(base::BrokerId id, const Partition& partition) const {
  const Broker* found = broker(id);
  return found == nullptr || found->fenced ||
         storage_of(*found, partition.directories) == Storage::kFailed;
}

const Configs& Image::cluster_configs() const { return or_none(broker_configs_.find("")); }

const Configs& Image::controller_configs() const {
  return or_none(broker_configs_.find(kControllers));
}

const Configs& Image::broker_configs(base::BrokerId id) const {
  return or_none(broker_configs_.find(std::to_string(id.value())));
}

const Configs& Image::group_configs(std::string_view group) const {
  return or_none(group_configs_.find(group));
}

const Configs& Image::client_metrics_configs(std::string_view subscription) const {
  return or_none(client_metrics_configs_.find(subscription));
}

bool Image::has_share_groups() const { return feature(base::kShareFeature) > 0; }

bool Image::has_dead_letters() const {
  return feature(base::kShareFeature) >= base::kDeadLetterShareVersion;
}

bool Image::has_streams_groups() const { return feature(base::kStreamsFeature) > 0; }

std::int16_t Image::feature(std::string_view name) const {
  auto found = features_->find(name);
  return found == features_->end() ? std::int16_t{0} : found->second;
}

std::int16_t Image::level() const { return std::max(std::int16_t{1}, feature(kLevelFeature)); }

std::string collision_key(std::string_view name) {
  if (name.find_first_of("._") == std::string_view::npos) return {};
  std::string key(name);
  std::ranges::replace(key, '.', '_');
  return key;
}

const std::string* Image::colliding_topic(std::string_view name) const {
  const std::string key = collision_key(name);
  return key.empty() ? nullptr : collisions_.find(key);
}

const base::Uuid* directory_of(base::BrokerId broker, const ReplicaDirectories& directories) {
  const auto found = std::ranges::find(directories, broker, &ReplicaDirectory::broker);
  return found == directories.end() ? nullptr : &found->directory;
}

Storage storage_of(const Broker& broker, const ReplicaDirectories& directories) {
  if (broker.failed_directories.empty() && broker.full_directories.empty()) return Storage::kGood;
  const auto contains = [](const std::vector<base::Uuid>& ids, const base::Uuid& id) {
    return std::ranges::find(ids, id) != ids.end();
  };
  if (const base::Uuid* id = directory_of(broker.id, directories)) {
    if (contains(broker.failed_directories, *id)) return Storage::kFailed;
    return contains(broker.full_directories, *id) ? Storage::kFull : Storage::kGood;
  }
  bool all_failed = true;
  for (const base::Uuid& id : broker.directories) {
    const bool failed = contains(broker.failed_directories, id);
    all_failed = all_failed && failed;
    if (!failed && !contains(broker.full_directories, id)) return Storage::kGood;
  }
  return all_failed ? Storage::kFailed : Storage::kFull;
}

bool is_internal_topic(std::string_view name) {
  return name == "__consumer_offsets" || name == "__transaction_state" || name == kShareStateTopic;
}

}  // namespace meta
