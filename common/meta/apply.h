// The only mutator of cluster metadata: records in, next image out. The controller and every broker
// run this same code over the same log, so equal offsets mean equal images.
//
// A batch that does not fit the image (an unknown topic, a record kind of a newer release) is an
// error with a message: the log is damaged or too new, and the caller stops following it.
#pragma once

#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "common/meta/delta.h"
#include "common/meta/image.h"
#include "proto/records.pb.h"

namespace meta {

template <class T>
using ApplyResult = std::expected<T, std::string>;

struct Step {
  ImagePtr image;
  Delta delta;
};

// Collects the records of one batch on top of an image.
class Builder {
 public:
  // `offset` and `epoch`: of the entry whose records follow.
  Builder(ImagePtr base, base::Offset offset, std::int64_t epoch);

  ApplyResult<void> apply(const proto::Record& record);
  Step finish();

 private:
  ApplyResult<void> apply_known(const proto::Record& record);
  ApplyResult<void> apply_cluster(const proto::ClusterRecord& record);
  ApplyResult<void> apply_broker(const proto::BrokerRecord& record);
  ApplyResult<void> apply_broker_change(const proto::BrokerChangeRecord& record);
  ApplyResult<void> apply_remove_broker(const proto::RemoveBrokerRecord& record);
  ApplyResult<void> apply_topic(const proto::TopicRecord& record);
  ApplyResult<void> apply_partition(const proto::PartitionRecord& record);
  ApplyResult<void> apply_partition_change(const proto::PartitionChangeRecord& record);
  ApplyResult<void> apply_remove_topic(const proto::RemoveTopicRecord& record);
  ApplyResult<void> apply_config(const proto::ConfigRecord& record);
  ApplyResult<void> apply_feature(const proto::FeatureRecord& record);
  ApplyResult<void> apply_replica_directories(const proto::ReplicaDirectoriesRecord& record);
  ApplyResult<void> apply_producer_ids(const proto::ProducerIdsRecord& record);
  ApplyResult<void> apply_access(const proto::Record& record);
  ApplyResult<void> apply_relocation(const proto::RelocationRecord& record);
  ApplyResult<void> apply_link(const proto::LinkRecord& record);
  ApplyResult<void> apply_link_acl(const proto::LinkAclRecord& record);
  ApplyResult<void> apply_mirror(const proto::MirrorRecord& record);
  ApplyResult<void> apply_bucket(const proto::BucketRecord& record);
  void apply_loss(const proto::LossRecord& record);
  void remember_deleted_topic(base::Uuid id, base::Offset offset);

  // The topic, copied once per batch so that it can be changed; null when unknown.
  Topic* change_topic(base::Uuid id);
  // A map of overrides under one resource name, copied once per batch.
  Configs& change_configs(std::map<std::string, std::shared_ptr<Configs>>& changed,
                          const Image::ConfigMap& base, const std::string& name);
  // Returns the ACLs, users and quotas, which are copied once per batch.
  Access& change_access();

  ImagePtr base_;
  std::shared_ptr<Image> next_;
  Delta delta_;
  std::map<base::Uuid, std::shared_ptr<Topic>> topics_;  // changed or new; null: removed
  std::map<std::string, std::shared_ptr<Configs>> broker_configs_;
  std::map<std::string, std::shared_ptr<Configs>> group_configs_;
  std::map<std::string, std::shared_ptr<Configs>> client_metrics_configs_;
  std::optional<Features> features_;
  std::shared_ptr<Access> access_;  // null: not changed
  std::shared_ptr<Links> links_;    // null: not changed
};

// One entry of the log: a serialized proto::RecordBatch (empty bytes: no records).
ApplyResult<Step> apply_entry(const ImagePtr& base, base::Offset offset, std::int64_t epoch,
                              std::string_view batch);

// The error says that a later release wrote it: trying again does not help.
bool is_of_later_release(std::string_view error);

// The image that a snapshot holds, and the snapshot of an image. Equal images give equal bytes.
ApplyResult<ImagePtr> from_snapshot(const proto::Snapshot& snapshot);
proto::Snapshot to_snapshot(const Image& image);
// These do the same with a serialized proto::Snapshot, without holding all records in memory.
ApplyResult<ImagePtr> decode_snapshot(std::string_view bytes);
std::string encode_snapshot(const Image& image);
// Controllers and brokers refuse a larger one. The limits of controller/cluster/capacity.h keep
// every image below it.
inline constexpr std::size_t kSnapshotBytesMax = std::size_t{1} << 30;

base::Uuid from_proto(const proto::Uuid& id);
void to_proto(base::Uuid id, proto::Uuid* out);

}  // namespace meta
