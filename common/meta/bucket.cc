// Applies BucketRecord and DeletedTopicRecord, and writes them to snapshots.
#include "common/meta/bucket.h"

#include "common/meta/records.h"

namespace meta {
namespace {

bool is_known_stage(int stage) {
  return stage >= 0 && stage <= std::to_underlying(RestoreStage::kDone);
}

}  // namespace

base::BrokerId backup_broker(const Image& image) {
  for (const auto& [id, broker] : image.brokers()) {
    if (broker->live()) return id;
  }
  return kNoBroker;
}

proto::BucketRecord record_of(const Bucket& bucket) {
  proto::BucketRecord record;
  record.set_name(bucket.name);
  record.set_prefix(bucket.prefix);
  to_proto(bucket.owner_id, record.mutable_owner_id());
  record.set_generation(bucket.generation);
  record.set_superseded(bucket.superseded);
  record.set_restore_stage(std::to_underlying(bucket.restore_stage));
  record.set_restore_backup(bucket.restore_backup);
  record.set_restored_ms(bucket.restored_ms);
  for (const BucketAncestor& each : bucket.ancestors) {
    proto::BucketAncestor* ancestor = record.add_ancestors();
    ancestor->set_generation(each.generation);
    ancestor->set_until_ms(each.until_ms);
  }
  return record;
}

Bucket bucket_of(const proto::BucketRecord& record) {
  Bucket bucket{.name = record.name(),
                .prefix = record.prefix(),
                .owner_id = from_proto(record.owner_id()),
                .generation = record.generation(),
                .superseded = record.superseded(),
                .restore_stage = is_known_stage(record.restore_stage())
                                     ? static_cast<RestoreStage>(record.restore_stage())
                                     : RestoreStage::kRequested,
                .restore_backup = record.restore_backup(),
                .restored_ms = record.restored_ms()};
  for (const proto::BucketAncestor& each : record.ancestors())
    bucket.ancestors.push_back({each.generation(), each.until_ms()});
  return bucket;
}

void put_bucket(const Image& image, proto::Snapshot& out) {
  if (image.bucket() != nullptr) *out.add_records()->mutable_bucket() = record_of(*image.bucket());
  for (const auto& [id, offset] : image.deleted_tiered_topics()) {
    proto::DeletedTopicRecord* record = out.add_records()->mutable_deleted_topic();
    to_proto(id, record->mutable_topic_id());
    record->set_offset(offset.value());
  }
}

ApplyResult<void> Builder::apply_bucket(const proto::BucketRecord& record) {
  if (!is_known_stage(record.restore_stage()))
    return too_new("a stage of a restore that this release does not support");
  next_->bucket_ = std::make_shared<const Bucket>(bucket_of(record));
  delta_.bucket_changed = true;
  return {};
}

void Builder::remember_deleted_topic(base::Uuid id, base::Offset offset) {
  Image::DeletedTopics& deleted = next_->deleted_tiered_topics_;
  deleted.set(id, offset);
  if (deleted.size() <= kDeletedTieredTopicsMax) return;
  std::pair<base::Offset, base::Uuid> oldest{offset, id};
  for (const auto& [other, at] : deleted) {
    if (at < oldest.first) oldest = {at, other};
  }
  deleted.erase(oldest.second);
}

}  // namespace meta
