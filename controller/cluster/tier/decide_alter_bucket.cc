#include "controller/cluster/tier/decide_alter_bucket.h"

#include <algorithm>
#include <limits>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/base/mutant.h"
#include "common/meta/access.h"
#include "common/meta/apply.h"
#include "common/meta/tier/bucket.h"
#include "common/meta/topic_origins.h"
#include "controller/cluster/brokers/broker_epoch.h"
#include "controller/cluster/brokers/producer_id_allocator.h"
#include "controller/cluster/capacity.h"
#include "controller/cluster/topics/topic_rules.h"

namespace controller::cluster {
namespace {

using meta::RestoreStage;
using wire::ErrorCode;
using RestoredRecords = std::vector<proto::Record>;

// The records of more partitions would not fit into one entry of the log.
constexpr std::int64_t kRestoredPartitionsMax = kTopicPartitionsMax;

std::unexpected<Refusal> unrestorable(const std::string& what) {
  return refuse(ErrorCode::kInvalidRequest, "The backup cannot be restored: " + what + ".");
}

// The restores of topics have their own requests, so their progress must not fail this one.
meta::Bucket with_topic_restores(const proto::BucketRecord& record, const meta::Image& image) {
  meta::Bucket bucket = meta::bucket_of(record);
  if (image.bucket() != nullptr) bucket.topic_restores = image.bucket()->topic_restores;
  return bucket;
}

Verdict<void> check_bucket_request(const proto::AlterBucketRequest& request,
                                   const meta::Image& image) {
  if (image.level() < base::kTierLevel) {
    return refuse(ErrorCode::kUnsupportedVersion,
                  "A bucket needs feature version " + std::to_string(base::kTierLevel) + ".");
  }
  if (auto good = check_broker_epoch(request.broker_id(), request.broker_epoch(), image); !good)
    return good;
  if (request.as_backup_broker() && meta::backup_broker(image).value() != request.broker_id())
    return refuse(ErrorCode::kBrokerNotAvailable, "Another broker makes the backup now.");
  const meta::Bucket* bucket = image.bucket();
  if (request.has_expected() != (bucket != nullptr) ||
      (bucket != nullptr && *bucket != with_topic_restores(request.expected(), image))) {
    return refuse(ErrorCode::kInvalidUpdateVersion, "The record of the bucket has changed.");
  }
  const RestoreStage stage = bucket == nullptr ? RestoreStage::kNone : bucket->restore_stage;
  const bool begins_restore =
      request.has_next() && stage != RestoreStage::kRequested &&
      meta::bucket_of(request.next()).restore_stage == RestoreStage::kRequested;
  if (begins_restore && !image.topics().empty())
    return refuse(ErrorCode::kTopicAlreadyExists, "A restore needs a cluster without topics.");
  if (request.has_restored() && stage != RestoreStage::kMetadata)
    return refuse(ErrorCode::kInvalidUpdateVersion, "The cluster is not restoring its metadata.");
  return {};
}

// Returns null for the configs that a backup does not contain.
const meta::Configs* restorable_configs(const proto::ConfigRecord& record,
                                        const meta::Image& image) {
  if (record.resource() == proto::CONFIG_RESOURCE_GROUP) return &image.group_configs(record.name());
  if (record.resource() == proto::CONFIG_RESOURCE_CLIENT_METRICS)
    return &image.client_metrics_configs(record.name());
  const bool is_for_all =
      record.resource() == proto::CONFIG_RESOURCE_BROKER && record.name().empty();
  return is_for_all ? &image.cluster_configs() : nullptr;
}

// What the new cluster has already wins, such as the password of its first user. That also makes a
// request harmless if it is repeated.
Verdict<bool> lacks_restored_record(const proto::Record& record, const meta::Image& image) {
  const meta::Access& access = *image.access();
  if (record.has_acl() && !record.acl().removed())
    return access.acls.find(meta::acl_of(record.acl())) == nullptr;
  if (record.has_credential() && !record.credential().removed()) {
    const auto mechanism = meta::credential_of(record.credential()).mechanism;
    return access.credentials.find(std::pair(record.credential().user(), mechanism)) == nullptr;
  }
  if (record.has_quota() && meta::quota_of(record.quota()).kind <= auth::QuotaKind::kConnection)
    return access.quotas.find(meta::quota_of(record.quota())) == nullptr;
  if (record.has_config()) {
    if (const meta::Configs* configs = restorable_configs(record.config(), image))
      return !configs->contains(record.config().key());
  }
  return unrestorable("it has a record that is no ACL, user, quota or config");
}

Verdict<void> restore_topic(const proto::BackupMetadata::Topic& topic, const meta::Image& image,
                            base::Random& random, RestoredRecords& out) {
  const std::size_t factor = std::clamp<std::size_t>(
      image.assignable_broker_count(), 1, static_cast<std::size_t>(topic.replication_factor()));
  meta::Configs configs;
  for (const auto& entry : topic.configs()) configs[entry.key()] = entry.value();
  const auto placed =
      place_replicas(static_cast<std::size_t>(topic.partitions()), factor, configs, image, random);
  if (!placed) return std::unexpected(placed.error());
  // Consumers that outlive the old cluster ignore metadata with lower epochs than they have seen.
  const std::int32_t epoch = topic.leader_epoch() + kRestoreEpochMargin;
  auto* record = out.emplace_back().mutable_topic();
  record->set_name(topic.name());
  *record->mutable_topic_id() = topic.topic_id();
  if (image.level() >= base::kLossLevel &&
      std::cmp_less_equal(topic.origins_size(), meta::kTopicOriginsMax))
    *record->mutable_origins() = topic.origins();
  if (meta::enables_tiering(configs) && !MUTANT("tier-restored-topic-is-not-marked"))
    record->set_restored_epoch(epoch);
  std::int32_t index = 0;
  for (const Replicas& replicas : *placed) {
    out.push_back(
        new_partition(meta::from_proto(topic.topic_id()), index++, replicas, configs, image));
    out.back().mutable_partition()->set_leader_epoch(epoch);
  }
  add_config_records(proto::CONFIG_RESOURCE_TOPIC, topic.name(), {}, configs, out);
  return {};
}

// The image could not apply the records of a topic that fails these checks.
Verdict<void> check_restored_topics(const proto::BackupMetadata& metadata) {
  constexpr std::int32_t kEpochMax = std::numeric_limits<std::int32_t>::max() / 2;
  std::set<std::string_view> names;
  std::set<base::Uuid> ids;
  std::int64_t partition_count = 0;
  for (const auto& topic : metadata.topics()) {
    if (!check_topic_name(topic.name()) || meta::is_internal_topic(topic.name()))
      return unrestorable("it has a topic with an invalid name");
    const base::Uuid id = meta::from_proto(topic.topic_id());
    if (id.is_zero() || !ids.insert(id).second || !names.insert(topic.name()).second)
      return unrestorable("topic " + topic.name() + " has no name and ID of its own");
    partition_count += topic.partitions();
    if (topic.partitions() < 1 || partition_count > kRestoredPartitionsMax ||
        topic.replication_factor() < 1 || topic.leader_epoch() < 0 ||
        topic.leader_epoch() > kEpochMax) {
      return unrestorable("topic " + topic.name() + " has invalid partitions");
    }
  }
  return {};
}

// The old cluster went on handing out IDs after its backup, so no place in its range is safe.
void leave_producer_id_range(std::int64_t former, const meta::Image& image, base::Random& random,
                             RestoredRecords& out) {
  auto record = move_producer_ids(random.next(), image);
  while (record && meta::producer_id_range(record->producer_ids().next_id()) == former)
    record = move_producer_ids(random.next(), image);
  if (record) out.push_back(std::move(*record));
}

}  // namespace

Decision<proto::AlterBucketReply> alter_bucket(const proto::AlterBucketRequest& request,
                                               const meta::Image& image, base::Random& random) {
  Decision<proto::AlterBucketReply> out;
  Verdict<void> good = check_bucket_request(request, image);
  if (good && request.has_restored())
    good = restore_metadata(request.restored(), image, random, out.records);
  if (!good) {
    out.records.clear();
    set_error(out.reply.mutable_error(), good.error());
    return out;
  }
  if (request.has_former_producer_id_range())
    leave_producer_id_range(request.former_producer_id_range(), image, random, out.records);
  if (request.has_next()) {
    *out.records.emplace_back().mutable_bucket() =
        meta::record_of(with_topic_restores(request.next(), image));
  }
  out.reply.set_decided_offset(image.offset().value());
  return out;
}

Verdict<void> restore_metadata(const proto::BackupMetadata& metadata, const meta::Image& image,
                               base::Random& random, RestoredRecords& out) {
  if (auto good = check_restored_topics(metadata); !good) return good;
  for (const proto::Record& record : metadata.records()) {
    const auto lacks = lacks_restored_record(record, image);
    if (!lacks) return std::unexpected(lacks.error());
    if (*lacks) out.push_back(record);
  }
  for (const auto& topic : metadata.topics()) {
    if (image.topic(topic.name()) || image.topic(meta::from_proto(topic.topic_id()))) continue;
    if (auto good = restore_topic(topic, image, random, out); !good) return good;
  }
  return {};
}

Verdict<void> check_not_restoring(std::string_view topic, const meta::Image& image) {
  if (image.bucket() == nullptr || meta::is_internal_topic(topic)) return {};
  for (const meta::TopicRestore& each : image.bucket()->topic_restores) {
    if (each.is_under_way() && each.name == topic)
      return refuse(ErrorCode::kBrokerNotAvailable,
                    "A topic with this name is being restored from the bucket.");
  }
  if (!image.bucket()->is_restoring()) return {};
  return refuse(ErrorCode::kBrokerNotAvailable,
                "The cluster is being restored from its bucket. Try again when that is done.");
}

}  // namespace controller::cluster
