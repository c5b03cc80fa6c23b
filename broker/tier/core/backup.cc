#include "broker/tier/core/backup.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "broker/tier/core/owners.h"
#include "common/base/crc32c.h"
#include "common/base/level.h"
#include "common/base/mutant.h"
#include "common/base/text.h"
#include "common/config/def.h"
#include "common/meta/access.h"
#include "common/meta/apply.h"
#include "common/meta/tier/bucket.h"
#include "common/meta/tier/loss.h"
#include "common/meta/topic_origins.h"
#include "common/record/compress.h"

namespace broker::tier {
namespace {

// An object has this text, a version, the CRC32C of the version and the rest, and a zstd frame.
constexpr std::string_view kBackupMagic = "MOLDAU-BACKUP";
constexpr char kBackupFormatVersion = 1;
constexpr std::size_t kBackupHeaderSize = kBackupMagic.size() + 1 + sizeof(std::uint32_t);

constexpr std::size_t kBackupCandidatesMax = 4;
constexpr std::int64_t kBackupHourMs = 3'600'000;
// The controller places the partitions of one request without a pause, and commits them together.
constexpr std::size_t kRestoredPartitionsPerRequest = 5000;
constexpr std::size_t kRestoredBytesPerRequest = std::size_t{1} << 20U;

std::uint32_t backup_checksum(char version, std::string_view frame) {
  return base::crc32c(base::as_bytes(frame), base::crc32c(base::as_bytes({&version, 1})));
}

void back_up_topic(const meta::Topic& topic, const meta::Image& image,
                   proto::BackupMetadata::Topic& out) {
  out.set_name(topic.name);
  meta::to_proto(topic.id, out.mutable_topic_id());
  out.set_partitions(static_cast<std::int32_t>(topic.partitions.size()));
  for (const meta::Partition& partition : topic.partitions) {
    // A partition that is being reassigned counts with the replicas that it will have.
    const auto replicas =
        static_cast<std::int32_t>(partition.replicas.size() - partition.removing.size());
    out.set_replication_factor(std::max(out.replication_factor(), replicas));
    out.set_leader_epoch(std::max(out.leader_epoch(), partition.leader_epoch.value()));
  }
  if (image.level() >= base::kLossLevel) {
    for (const std::uint32_t origin : meta::origins_of(topic, image)) out.add_origins(origin);
  }
  for (const auto& [key, value] : topic.configs) {
    // These name brokers, which the new cluster does not have.
    if (key.ends_with(".replication.throttled.replicas")) continue;
    auto* entry = out.add_configs();
    entry->set_key(key);
    entry->set_value(value);
  }
}

void back_up_configs(proto::ConfigResource resource, const std::string& name,
                     const meta::Configs& configs, proto::BackupMetadata& out) {
  for (const auto& [key, value] : configs) {
    auto* record = out.add_records()->mutable_config();
    record->set_resource(resource);
    record->set_name(name);
    record->set_key(key);
    record->set_value(value);
  }
}

void back_up_access(const meta::Access& access, proto::BackupMetadata& out) {
  for (const auto& [acl, nothing] : access.acls)
    *out.add_records()->mutable_acl() = meta::record_of(acl);
  for (const auto& [key, credential] : access.credentials) {
    // The empty name holds the cluster's own secret, which stays out of the bucket.
    if (key.first.empty()) continue;
    *out.add_records()->mutable_credential() = meta::record_of(key.first, credential);
  }
  for (const auto& [key, value] : access.quotas)
    *out.add_records()->mutable_quota() = meta::record_of(key, value);
}

}  // namespace

std::string backups_folder(std::string_view prefix) {
  return std::string(prefix) + "moldau/backups/";
}

std::string backup_key(std::string_view prefix, const BackupName& name) {
  return backups_folder(prefix) + descending_digits(name.generation) + "." +
         descending_digits(name.time_ms) + ".backup";
}

std::optional<BackupName> parse_backup_key(std::string_view prefix, std::string_view key) {
  const std::string folder = backups_folder(prefix);
  if (!key.starts_with(folder)) return std::nullopt;
  const auto parts = base::split(key.substr(folder.size()), '.');
  if (parts.size() != 3 || parts[2] != "backup") return std::nullopt;
  const auto generation = parse_descending_digits(parts[0]);
  const auto time_ms = parse_descending_digits(parts[1]);
  if (!generation || !time_ms) return std::nullopt;
  return BackupName{*generation, *time_ms};
}

std::vector<BackupName> backups_to_restore(std::span<const BackupName> names,
                                           std::optional<base::WallMs> time_ms) {
  std::vector<BackupName> candidates;
  for (const BackupName& name : names) {
    if (time_ms && name.time_ms > *time_ms) continue;
    // The backup of an earlier generation would hide the records of the later one.
    if (!candidates.empty() && name.generation != candidates.front().generation) break;
    candidates.push_back(name);
    if (candidates.size() == kBackupCandidatesMax) break;
  }
  return candidates;
}

std::vector<BackupName> backups_to_delete(std::span<const BackupName> names, base::WallMs now,
                                          std::int64_t retention_ms) {
  std::vector<BackupName> unwanted;
  const BackupName* newer = nullptr;  // This is the last one that stays.
  for (const BackupName& name : names) {
    const std::int64_t age_ms = now - name.time_ms;
    const std::int64_t period_ms = age_ms < 24 * kBackupHourMs ? kBackupHourMs / 6 : kBackupHourMs;
    const bool has_expired = newer != nullptr && now - newer->time_ms > retention_ms;
    const bool is_dense = newer != nullptr && age_ms >= kBackupHourMs &&
                          newer->generation == name.generation &&
                          newer->time_ms / period_ms == name.time_ms / period_ms;
    if (has_expired || (is_dense && age_ms <= retention_ms)) {
      unwanted.push_back(name);
    } else {
      newer = &name;
    }
  }
  return unwanted;
}

proto::Backup backup_of(const meta::Image& image) {
  proto::Backup backup;
  backup.set_level(image.level());
  meta::to_proto(image.cluster_id(), backup.mutable_cluster_id());
  if (image.bucket() != nullptr)
    *backup.mutable_ancestors() = meta::record_of(*image.bucket()).ancestors();
  for (const auto& [id, broker] : image.brokers()) {
    if (!broker->draining) backup.set_broker_count(backup.broker_count() + 1);
  }
  backup.set_producer_id_range(meta::producer_id_range(image.next_producer_id()));
  proto::BackupMetadata& metadata = *backup.mutable_metadata();
  back_up_access(*image.access(), metadata);
  back_up_configs(proto::CONFIG_RESOURCE_BROKER, "", image.cluster_configs(), metadata);
  for (const auto& [name, configs] : image.groups_with_configs())
    back_up_configs(proto::CONFIG_RESOURCE_GROUP, name, *configs, metadata);
  for (const auto& [name, configs] : image.client_metrics_subscriptions())
    back_up_configs(proto::CONFIG_RESOURCE_CLIENT_METRICS, name, *configs, metadata);
  for (const auto& [name, topic] : image.topics()) {
    if (!topic->is_internal) back_up_topic(*topic, image, *metadata.add_topics());
  }
  for (const auto& [id, loss] : image.losses()) {
    if (!loss->is_acknowledged) *backup.add_losses() = meta::record_of(*loss);
  }
  return backup;
}

void keep_earlier_groups(const proto::Backup& earlier, proto::Backup& backup) {
  if (MUTANT("tier-backup-forgets-unread-groups")) return;
  std::set<std::string> present;
  for (const auto& group : backup.groups()) present.insert(group.name());
  for (const auto& group : earlier.groups()) {
    if (!present.contains(group.name())) *backup.add_groups() = group;
  }
  // The order must not depend on which groups were read, or the backup would seem to have changed.
  auto& groups = *backup.mutable_groups();
  std::sort(groups.pointer_begin(), groups.pointer_end(),
            [](const auto* a, const auto* b) { return a->name() < b->name(); });
}

std::optional<std::string> why_too_large(const proto::Backup& backup, std::size_t bytes_max) {
  if (backup.ByteSizeLong() <= bytes_max) return std::nullopt;
  const auto mib_of = [](const auto& items) {
    std::size_t bytes = 0;
    for (const auto& each : items) bytes += each.ByteSizeLong();
    return std::to_string(bytes >> 20U) + " MiB";
  };
  return "No backup is written, because it would exceed " + std::to_string(bytes_max >> 20U) +
         " MiB. Group offsets take " + mib_of(backup.groups()) + ", topics and their configs " +
         mib_of(backup.metadata().topics()) + ", ACLs, users and other configs " +
         mib_of(backup.metadata().records()) + ", and the records of moldau.s3.backup.topics " +
         mib_of(backup.tables()) + ". Delete what is no longer needed, or list fewer topics there.";
}

std::string encode_backup(std::string_view message) {
  const base::Bytes frame = record::compress(record::Codec::kZstd, base::as_bytes(message));
  std::array<std::byte, sizeof(std::uint32_t)> checksum{};
  base::store_be(checksum.data(), backup_checksum(kBackupFormatVersion, base::as_text(frame)));
  std::string bytes(kBackupMagic);
  bytes.push_back(kBackupFormatVersion);
  return bytes.append(base::as_text(checksum)).append(base::as_text(frame));
}

std::expected<proto::Backup, BackupError> decode_backup(std::string_view bytes) {
  using enum BackupError::Kind;
  const auto fail = [](BackupError::Kind kind, std::string why) {
    return std::unexpected(BackupError{kind, std::move(why)});
  };
  if (bytes.size() < kBackupHeaderSize || !bytes.starts_with(kBackupMagic))
    return fail(kDamaged, "it does not begin as a backup does");
  const char version = bytes[kBackupMagic.size()];
  const std::string_view frame = bytes.substr(kBackupHeaderSize);
  const auto stored = base::as_bytes(bytes.substr(kBackupMagic.size() + 1));
  if (base::load_be<std::uint32_t>(stored.data()) != backup_checksum(version, frame))
    return fail(kDamaged, "its checksum is wrong");
  if (version != kBackupFormatVersion)
    return fail(kOfLaterRelease, "it has the format of a later release");
  const auto message =
      record::decompress(record::Codec::kZstd, base::as_bytes(frame), kBackupBytesMax);
  proto::Backup backup;
  if (!message || !backup.ParseFromArray(message->data(), static_cast<int>(message->size())))
    return fail(kDamaged, "its contents cannot be read");
  if (backup.level() > base::kLevelMax) {
    return fail(kOfLaterRelease,
                "it needs a release with feature version " + std::to_string(backup.level()));
  }
  return backup;
}

std::vector<proto::BackupMetadata> split_backup_metadata(const proto::BackupMetadata& metadata) {
  std::vector<proto::BackupMetadata> parts(1);
  std::size_t size = 0;
  std::size_t partition_count = 0;
  const auto part_for = [&](std::size_t item_size, std::size_t partitions) {
    if (size > 0 && (size + item_size > kRestoredBytesPerRequest ||
                     partition_count + partitions > kRestoredPartitionsPerRequest)) {
      parts.emplace_back();
      size = partition_count = 0;
    }
    size += item_size;
    partition_count += partitions;
    return &parts.back();
  };
  for (const auto& record : metadata.records())
    *part_for(record.ByteSizeLong(), 0)->add_records() = record;
  for (const auto& topic : metadata.topics()) {
    const auto partitions = static_cast<std::size_t>(std::max(topic.partitions(), 0));
    *part_for(topic.ByteSizeLong(), partitions)->add_topics() = topic;
  }
  return parts;
}

std::vector<proto::BucketAncestor> ancestors_after_restore(const proto::Backup& backup,
                                                           const BackupName& name,
                                                           std::optional<base::WallMs> time_ms) {
  std::vector<proto::BucketAncestor> ancestors(1);
  ancestors.front().set_generation(name.generation);
  ancestors.insert(ancestors.end(), backup.ancestors().begin(), backup.ancestors().end());
  if (!time_ms) return ancestors;
  for (proto::BucketAncestor& each : ancestors) {
    if (each.until_ms() == 0 || each.until_ms() > *time_ms) each.set_until_ms(*time_ms);
  }
  return ancestors;
}

bool has_flag(const proto::BackupMetadata::Topic& topic, std::string_view key) {
  const config::Def* def = config::find(config::Resource::kTopic, key);
  return def != nullptr && std::ranges::any_of(topic.configs(), [&](const auto& entry) {
           return entry.key() == key &&
                  config::parse_value(*def, entry.value()).value_or("") == "true";
         });
}

const proto::BackupTable* find_table(const proto::Backup& backup, const base::Uuid& topic_id) {
  for (const proto::BackupTable& table : backup.tables()) {
    if (meta::from_proto(table.topic_id()) == topic_id) return &table;
  }
  return nullptr;
}

ProgressByPartition progress_by_partition(const proto::Backup& backup) {
  ProgressByPartition all;
  for (const proto::BackupProgress& topic : backup.progress()) {
    for (std::int32_t index = 0; index < topic.partitions_size(); ++index)
      all[{meta::from_proto(topic.topic_id()), index}] = topic.partitions(index);
  }
  return all;
}

}  // namespace broker::tier
