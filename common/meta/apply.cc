#include "common/meta/apply.h"

#include <utility>

#include "common/meta/records.h"

namespace meta {

base::Uuid from_proto(const proto::Uuid& id) { return {id.high(), id.low()}; }

void to_proto(base::Uuid id, proto::Uuid* out) {
  out->set_high(id.high);
  out->set_low(id.low);
}

Builder::Builder(ImagePtr base, base::Offset offset, std::int64_t epoch)
    : base_(std::move(base)), next_(std::make_shared<Image>(*base_)) {
  next_->offset_ = offset;
  next_->epoch_ = epoch;
}

bool is_of_later_release(std::string_view error) { return error.contains(kLaterRelease); }

ApplyResult<void> Builder::apply(const proto::Record& record) {
  keep_later_fields(record, *next_, next_->later_fields_);
  return apply_known(record);
}

ApplyResult<void> Builder::apply_known(const proto::Record& record) {
  switch (record.kind_case()) {
    case proto::Record::kCluster:
      return apply_cluster(record.cluster());
    case proto::Record::kBroker:
      return apply_broker(record.broker());
    case proto::Record::kTopic:
      return apply_topic(record.topic());
    case proto::Record::kPartition:
      return apply_partition(record.partition());
    case proto::Record::kPartitionChange:
      return apply_partition_change(record.partition_change());
    case proto::Record::kRemoveTopic:
      return apply_remove_topic(record.remove_topic());
    case proto::Record::kConfig:
      return apply_config(record.config());
    case proto::Record::kFeature:
      return apply_feature(record.feature());
    case proto::Record::kProducerIds:
      return apply_producer_ids(record.producer_ids());
    case proto::Record::kBrokerChange:
      return apply_broker_change(record.broker_change());
    case proto::Record::kRemoveBroker:
      return apply_remove_broker(record.remove_broker());
    case proto::Record::kBalancing:
      next_->balancing_ = record.balancing().active();
      return {};
    case proto::Record::kReplicaDirectories:
      return apply_replica_directories(record.replica_directories());
    case proto::Record::kRelocation:
      return apply_relocation(record.relocation());
    case proto::Record::kAcl:
    case proto::Record::kCredential:
    case proto::Record::kQuota:
      return apply_access(record);
    case proto::Record::kLink:
      return apply_link(record.link());
    case proto::Record::kLinkAcl:
      return apply_link_acl(record.link_acl());
    case proto::Record::kMirror:
      return apply_mirror(record.mirror());
    case proto::Record::kBucket:
      return apply_bucket(record.bucket());
    case proto::Record::kLoss:
      apply_loss(record.loss());
      return {};
    case proto::Record::kDeletedTopic:
      remember_deleted_topic(from_proto(record.deleted_topic().topic_id()),
                             base::Offset(record.deleted_topic().offset()));
      return {};
    case proto::Record::KIND_NOT_SET:
      break;
  }
  return too_new("a record type that this release does not support");
}

Step Builder::finish() {
  for (auto& [id, topic] : topics_) delta_.topics[id].after = topic;
  const auto store = [](Image::ConfigMap& into, auto& changed) {
    for (auto& [name, configs] : changed) {
      if (configs->empty()) {
        into.erase(name);
      } else {
        into.set(name, configs);
      }
    }
  };
  store(next_->broker_configs_, broker_configs_);
  store(next_->group_configs_, group_configs_);
  store(next_->client_metrics_configs_, client_metrics_configs_);
  if (features_) next_->features_ = std::make_shared<Features>(std::move(*features_));
  return {std::move(next_), std::move(delta_)};
}

ApplyResult<Step> apply_entry(const ImagePtr& base, base::Offset offset, std::int64_t epoch,
                              std::string_view batch) {
  proto::RecordBatch records;
  if (!records.ParseFromArray(batch.data(), static_cast<int>(batch.size()))) {
    return misfit("entry " + std::to_string(offset.value()) + " is not a batch of records");
  }
  Builder builder(base, offset, epoch);
  for (const auto& record : records.records()) {
    if (auto applied = builder.apply(record); !applied) {
      return misfit("entry " + std::to_string(offset.value()) + ": " + applied.error());
    }
  }
  return builder.finish();
}

}  // namespace meta
