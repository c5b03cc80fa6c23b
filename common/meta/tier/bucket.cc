// Applies BucketRecord and DeletedTopicRecord, and writes them to snapshots.
#include "common/meta/tier/bucket.h"

#include <algorithm>

#include "common/meta/records.h"

namespace meta {
namespace {

bool is_known_stage(int stage) {
  return stage >= 0 && stage <= std::to_underlying(RestoreStage::kDone);
}

void put_topic_restore(const TopicRestore& restore, proto::TopicRestore& out) {
  out.set_name(restore.name);
  to_proto(restore.topic_id, out.mutable_topic_id());
  out.set_source_name(restore.source_name);
  to_proto(restore.source_id, out.mutable_source_id());
  out.set_time_ms(restore.time_ms);
  out.mutable_configs()->Add(restore.configs.begin(), restore.configs.end());
  out.set_stage(std::to_underlying(restore.stage));
  out.set_message(restore.message);
}

TopicRestore topic_restore_of(const proto::TopicRestore& record) {
  return {.name = record.name(),
          .topic_id = from_proto(record.topic_id()),
          .source_name = record.source_name(),
          .source_id = from_proto(record.source_id()),
          .time_ms = record.time_ms(),
          .configs = {record.configs().begin(), record.configs().end()},
          .stage = static_cast<TopicRestore::Stage>(record.stage()),
          .message = record.message()};
}

}  // namespace

bool Bucket::is_restoring_topic(std::string_view topic) const {
  return std::ranges::any_of(topic_restores, [topic](const TopicRestore& each) {
    return each.is_under_way() && (each.name == topic || each.source_name == topic);
  });
}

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
  record.set_access(std::to_underlying(bucket.access));
  record.set_backup_mark(bucket.backup_mark);
  // Even an empty message would need the feature version of these fields.
  if (!bucket.session.is_zero()) to_proto(bucket.session, record.mutable_session());
  if (!bucket.join_request.is_zero()) to_proto(bucket.join_request, record.mutable_join_request());
  for (const TopicRestore& each : bucket.topic_restores)
    put_topic_restore(each, *record.add_topic_restores());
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
                .restored_ms = record.restored_ms(),
                .access = static_cast<BucketAccess>(record.access()),
                .session = from_proto(record.session()),
                .join_request = from_proto(record.join_request()),
                .backup_mark = record.backup_mark()};
  for (const proto::TopicRestore& each : record.topic_restores())
    bucket.topic_restores.push_back(topic_restore_of(each));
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
