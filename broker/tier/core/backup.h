// The backup of a cluster's metadata, group offsets and schemas: its keys, its format, which
// versions are kept, and how a restore takes it apart. It is pure. See docs/internals/backup.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/time.h"
#include "common/meta/image.h"
#include "proto/tier.pb.h"

namespace broker::tier {

// A backup is built and read in memory. A larger one is not written, and the broker reports that.
inline constexpr std::size_t kBackupBytesMax = std::size_t{256} << 20U;
// At the default interval, about 400 backups are kept.
inline constexpr std::size_t kListedBackupsMax = 100'000;

struct BackupName {
  std::int64_t generation = 0;
  base::WallMs time_ms = 0;
  friend auto operator<=>(const BackupName&, const BackupName&) = default;
};

// The keys of newer backups sort first.
std::string backups_folder(std::string_view prefix);
std::string backup_key(std::string_view prefix, const BackupName& name);
std::optional<BackupName> parse_backup_key(std::string_view prefix, std::string_view key);

// In the next two, `names` has the newest backup first.

// Returns the backups that a restore to `time_ms` may use, best first. The others stand in for the
// first if that is damaged.
std::vector<BackupName> backups_to_restore(std::span<const BackupName> names,
                                           std::optional<base::WallMs> time_ms);
// Returns the backups to delete. All of the last hour stay, then the last of every ten minutes of
// a day, and then the last of every hour. So does the one that was current `retention` ago.
std::vector<BackupName> backups_to_delete(std::span<const BackupName> names, base::WallMs now,
                                          std::int64_t retention_ms);

// Returns a backup with what the metadata has.
proto::Backup backup_of(const meta::Image& image);
// Adds the groups that `backup` lacks and `earlier` has. It is for groups that could not be read.
void keep_earlier_groups(const proto::Backup& earlier, proto::Backup& backup);

// Returns what fills a backup that is too large, and what to do. Ask before serializing, because
// Protobuf turns a message above 2 GiB into an empty string.
std::optional<std::string> why_too_large(const proto::Backup& backup,
                                         std::size_t bytes_max = kBackupBytesMax);

// `message` is a serialized proto::Backup.
std::string encode_backup(std::string_view message);

struct BackupError {
  enum class Kind : std::uint8_t { kDamaged, kOfLaterRelease };
  Kind kind = Kind::kDamaged;
  std::string message;
};
std::expected<proto::Backup, BackupError> decode_backup(std::string_view bytes);

// Splits the metadata into parts that each fit into one request to the controller. The users and
// ACLs come before the topics.
std::vector<proto::BackupMetadata> split_backup_metadata(const proto::BackupMetadata& metadata);

// Returns the generations whose manifests a cluster reads that was restored from this backup.
std::vector<proto::BucketAncestor> ancestors_after_restore(const proto::Backup& backup,
                                                           const BackupName& name,
                                                           std::optional<base::WallMs> time_ms);

// Returns whether the topic has the config `key` with the value true.
bool has_flag(const proto::BackupMetadata::Topic& topic, std::string_view key);
// Returns null if the backup has no records of the topic.
const proto::BackupTable* find_table(const proto::Backup& backup, const base::Uuid& topic_id);

using BackupPartition = std::pair<base::Uuid, std::int32_t>;  // It is a topic ID and an index.
using ProgressByPartition = std::map<BackupPartition, proto::BackupProgress::Partition>;
ProgressByPartition progress_by_partition(const proto::Backup& backup);

}  // namespace broker::tier
