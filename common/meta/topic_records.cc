// Applies TopicRecord, PartitionRecord, PartitionChangeRecord, ReplicaDirectoriesRecord and
// RemoveTopicRecord, and writes topics to snapshots.
#include <algorithm>

#include "common/base/mutant.h"
#include "common/meta/records.h"

namespace meta {
namespace {

// Sets the directory of a broker's replica. A zero ID means that the directory is unknown.
void place(ReplicaDirectories& directories, base::BrokerId broker, base::Uuid directory) {
  const auto at = std::ranges::lower_bound(directories, broker, {}, &ReplicaDirectory::broker);
  const bool known = at != directories.end() && at->broker == broker;
  if (directory.is_zero()) {
    if (known) directories.erase(at);
  } else if (known) {
    at->directory = directory;
  } else {
    directories.insert(at, {broker, directory});
  }
}

}  // namespace

void put_topic(const Topic& topic, proto::Snapshot& out) {
  auto* record = out.add_records()->mutable_topic();
  record->set_name(topic.name);
  to_proto(topic.id, record->mutable_topic_id());
  record->set_restored_epoch(topic.tier.restored_epoch.value());
  record->set_tier_epoch(topic.tier.epoch);
  record->mutable_origins()->Add(topic.origins.begin(), topic.origins.end());
  std::int32_t index = 0;
  for (const Partition& each : topic.partitions) {
    auto* partition = out.add_records()->mutable_partition();
    to_proto(topic.id, partition->mutable_topic_id());
    partition->set_partition(index++);
    partition->set_leader(each.leader.value());
    partition->set_leader_epoch(each.leader_epoch.value());
    partition->set_partition_epoch(each.partition_epoch);
    for (auto id : each.replicas) partition->add_replicas(id.value());
    for (auto id : each.isr) partition->add_isr(id.value());
    for (auto id : each.elr) partition->add_elr(id.value());
    partition->set_isr_lost(each.isr_lost);
    partition->set_unclean_leader_epoch(each.unclean_leader_epoch.value());
    for (auto id : each.adding) partition->add_adding(id.value());
    for (auto id : each.removing) partition->add_removing(id.value());
    for (const ReplicaDirectory& in : each.directories) {
      auto* directory = partition->add_directories();
      directory->set_broker_id(in.broker.value());
      to_proto(in.directory, directory->mutable_directory_id());
    }
  }
  put_configs(proto::CONFIG_RESOURCE_TOPIC, topic.name, topic.configs, out);
  if (topic.mirror) *out.add_records()->mutable_mirror() = record_of(topic.id, *topic.mirror);
}

ApplyResult<void> Builder::apply_topic(const proto::TopicRecord& record) {
  const base::Uuid id = from_proto(record.topic_id());
  if (next_->topics_.find(record.name()))
    return misfit("topic " + record.name() + " already exists");
  if (next_->topics_by_id_.find(id))
    return misfit("topic id " + id.to_string() + " already exists");
  auto topic = std::make_shared<Topic>();
  topic->name = record.name();
  topic->id = id;
  topic->is_internal = is_internal_topic(record.name());
  topic->tier = {base::LeaderEpoch(record.restored_epoch()), record.tier_epoch()};
  topic->origins.assign(record.origins().begin(), record.origins().end());
  topics_[id] = topic;
  next_->topics_.set(topic->name, topic);
  next_->topics_by_id_.set(id, topic);
  if (std::string key = collision_key(topic->name); !key.empty()) {
    next_->collisions_.set(key, topic->name);
  }
  next_->footprint_.topics += topic_footprint(topic->name);
  delta_.topics[id] = {};
  return {};
}

Topic* Builder::change_topic(base::Uuid id) {
  if (auto found = topics_.find(id); found != topics_.end()) return found->second.get();
  const TopicPtr* before = next_->topics_by_id_.find(id);
  if (!before) return nullptr;
  auto topic = std::make_shared<Topic>(**before);
  delta_.topics[id].before = *before;
  topics_[id] = topic;
  next_->topics_.set(topic->name, topic);
  next_->topics_by_id_.set(id, topic);
  return topic.get();
}

ApplyResult<void> Builder::apply_partition(const proto::PartitionRecord& record) {
  const base::Uuid id = from_proto(record.topic_id());
  Topic* topic = change_topic(id);
  if (!topic) return misfit("a record adds a partition to unknown topic " + id.to_string());
  if (record.partition() < 0 ||
      static_cast<std::size_t>(record.partition()) != topic->partitions.size()) {
    return misfit("partition " + std::to_string(record.partition()) + " of " + topic->name +
                  " is out of order: partition " + std::to_string(topic->partitions.size()) +
                  " was expected");
  }
  Partition partition;
  partition.leader = base::BrokerId(record.leader());
  partition.leader_epoch = base::LeaderEpoch(record.leader_epoch());
  partition.partition_epoch = record.partition_epoch();
  partition.replicas = broker_ids(record.replicas());
  partition.isr = broker_ids(record.isr());
  partition.elr = broker_ids(record.elr());
  partition.isr_lost = record.isr_lost();
  partition.unclean_leader_epoch = base::LeaderEpoch(record.unclean_leader_epoch());
  partition.adding = broker_ids(record.adding());
  partition.removing = broker_ids(record.removing());
  for (const auto& each : record.directories()) {
    place(partition.directories, base::BrokerId(each.broker_id()), from_proto(each.directory_id()));
  }
  next_->footprint_.topics += partition_footprint(partition);
  topic->partitions.push_back(std::move(partition));
  ++next_->partition_count_;
  delta_.topics[id].partitions.insert(record.partition());
  return {};
}

ApplyResult<void> Builder::apply_partition_change(const proto::PartitionChangeRecord& record) {
  const base::Uuid id = from_proto(record.topic_id());
  Topic* topic = change_topic(id);
  if (!topic || record.partition() < 0 ||
      static_cast<std::size_t>(record.partition()) >= topic->partitions.size()) {
    return misfit("a record changes unknown partition " + std::to_string(record.partition()) +
                  " of topic " + (topic ? topic->name : id.to_string()));
  }
  Partition& partition = topic->partitions.change(static_cast<std::size_t>(record.partition()));
  if (record.has_isr()) partition.isr = broker_ids(record.isr().ids());
  if (record.has_replicas()) {
    next_->footprint_.topics -= partition_footprint(partition);
    partition.replicas = broker_ids(record.replicas().ids());
    next_->footprint_.topics += partition_footprint(partition);
    std::erase_if(partition.directories, [&](const ReplicaDirectory& each) {
      return std::ranges::find(partition.replicas, each.broker) == partition.replicas.end();
    });
  }
  if (record.has_elr()) partition.elr = broker_ids(record.elr().ids());
  if (record.has_isr_lost()) partition.isr_lost = record.isr_lost();
  if (record.has_adding()) partition.adding = broker_ids(record.adding().ids());
  if (record.has_removing()) partition.removing = broker_ids(record.removing().ids());
  if (record.has_leader()) {
    partition.leader = base::BrokerId(record.leader());
    if (!MUTANT("keep-leader-epoch")) partition.leader_epoch = partition.leader_epoch + 1;
  }
  if (record.has_leader_epoch()) {
    partition.leader_epoch =
        std::max(partition.leader_epoch, base::LeaderEpoch(record.leader_epoch()));
  }
  if (record.has_unclean_leader_epoch()) {
    partition.unclean_leader_epoch = base::LeaderEpoch(record.unclean_leader_epoch());
  }
  ++partition.partition_epoch;
  delta_.topics[id].partitions.insert(record.partition());
  return {};
}

ApplyResult<void> Builder::apply_replica_directories(
    const proto::ReplicaDirectoriesRecord& record) {
  const base::BrokerId broker(record.broker_id());
  const base::Uuid directory = from_proto(record.directory_id());
  for (const auto& each : record.topics()) {
    const base::Uuid id = from_proto(each.topic_id());
    Topic* topic = change_topic(id);
    if (!topic) continue;
    for (const std::int32_t index : each.partitions()) {
      if (index < 0 || static_cast<std::size_t>(index) >= topic->partitions.size()) continue;
      Partition& partition = topic->partitions.change(static_cast<std::size_t>(index));
      const bool holds = std::ranges::find(partition.replicas, broker) != partition.replicas.end();
      if (!holds) continue;
      place(partition.directories, broker, directory);
      delta_.topics[id].partitions.insert(index);
    }
  }
  return {};
}

ApplyResult<void> Builder::apply_remove_topic(const proto::RemoveTopicRecord& record) {
  const base::Uuid id = from_proto(record.topic_id());
  const TopicPtr* found = next_->topics_by_id_.find(id);
  if (!found) return misfit("a record removes unknown topic " + id.to_string());
  const TopicPtr topic = *found;
  // A topic that is created and removed in one batch was never visible.
  auto [delta, untouched] = delta_.topics.try_emplace(id);
  if (untouched) delta->second.before = topic;
  if (!delta->second.before) {
    delta_.topics.erase(delta);
  } else {
    delta->second.partitions.clear();
    delta->second.configs_changed = false;
  }
  next_->partition_count_ -= static_cast<std::int64_t>(topic->partitions.size());
  Footprint& footprint = next_->footprint_;
  footprint.topics -= topic_footprint(topic->name);
  for (const Partition& each : topic->partitions) footprint.topics -= partition_footprint(each);
  for (const auto& [key, value] : topic->configs)
    footprint.topic_configs -= config_footprint(topic->name, key, value);
  next_->topics_.erase(topic->name);
  next_->collisions_.erase(collision_key(topic->name));
  next_->topics_by_id_.erase(id);
  topics_.erase(id);
  if (topic->is_tiered() || topic->tier.epoch > 0) remember_deleted_topic(id, next_->offset_);
  return {};
}

}  // namespace meta
