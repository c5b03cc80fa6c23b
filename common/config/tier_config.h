// The configs of a broker for tiered storage, the backup and the restore. These are values, and any
// thread may use them. The rows of defs/broker_{bucket,tier}_defs.cc have the defaults.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/config/broker_config.h"
#include "common/config/def.h"

namespace config {

// The value of moldau.s3.restore.
struct RestorePoint {
  std::optional<std::int64_t> time_ms;  // It counts from 1970, and is empty for `latest`.
  friend bool operator==(const RestorePoint&, const RestorePoint&) = default;

  // Accepts `latest`, or a time such as 2026-03-01T12:00:00Z. A time without a zone is in UTC.
  static std::optional<RestorePoint> parse(std::string_view text);
};

// These values are fixed when the broker starts. BrokerConfig::tier has them.
struct TierConfig {
  std::string provider = "s3";  // It is s3, gcs or azure.
  std::string account;   // This is the storage account on Azure, where the bucket is a container.
  std::string bucket;    // It is empty if the broker has no bucket.
  std::string prefix;    // It is empty or ends with a slash.
  std::string endpoint;  // It is a URL without a final slash, or empty for the provider's own.
  std::string region;    // If it is empty, AWS_REGION applies, and then us-east-1.
  bool path_style = false;  // The path names the bucket, or on Azure the account.
  std::string ca_file;      // If it is empty, the system's certificates are trusted.
  // Either both files are named or neither, except that Azure has only a secret key.
  std::string access_key_file;
  std::string secret_key_file;
  std::string metadata_endpoint;  // If it is empty, no metadata service is asked for credentials.
  std::string proxy;              // It is a URL or `none`. If it is empty, HTTPS_PROXY applies.
  std::string checksum = "auto";
  std::string encryption;
  std::string encryption_key;
  std::int32_t request_timeout_ms = 0;
  std::int64_t part_bytes = 0;

  std::string cache_dir;  // It is never empty.
  std::int64_t cache_bytes = 0;
  std::int32_t chunk_bytes = 0;
  std::int64_t read_ahead_bytes = 0;
  std::int32_t reader_pending_max = 0;

  std::int64_t task_interval_ms = 0;
  std::int64_t retry_backoff_ms = 0;
  std::int64_t retry_backoff_max_ms = 0;

  // A restore can undo deletions for this long. The next field is at least as large.
  std::int64_t deleted_retention_ms = 0;
  std::int64_t delete_delay_ms = 0;  // The objects of a deleted topic stay this long.
  std::int64_t delete_grace_ms = 0;  // An object that left its manifest stays this long.
  std::int64_t orphan_grace_ms = 0;  // An orphan or an unfinished upload stays this long.
  std::int64_t cleanup_interval_ms = 0;
  std::int64_t orphan_interval_ms = 0;
  std::int32_t merge_segments = 0;  // Up to this many small segments become one.

  std::string replication_transport = "direct";
  std::int32_t replication_interval_ms = 0;
  std::int32_t replication_timeout_ms = 0;
  std::int64_t replication_bytes_per_second_min = 0;

  std::int64_t owner_timeout_ms = 0;
  std::int64_t backup_interval_ms = 0;
  std::int64_t backup_retention_ms = 0;
  std::vector<std::string> backup_topics;
  bool backup_connect = true;
  std::optional<RestorePoint> restore;
  std::int32_t restore_brokers = 0;
  bool restore_force = false;
  bool restore_incomplete = false;
  bool restore_read_only = false;
  bool restore_rewind = true;
  std::int64_t take_over_generation = 0;
  std::string moved_from;

  bool has_bucket() const { return !bucket.empty(); }
  // Names the place in messages, as in s3://BUCKET/PREFIX, gs://BUCKET/PREFIX or
  // az://BUCKET/PREFIX.
  std::string location() const { return location_of(bucket, prefix); }
  std::string location_of(std::string_view other_bucket, std::string_view other_prefix) const;

  // `broker` has its given values and its directories already. Errors name the key.
  static std::expected<TierConfig, Error> from(const BrokerConfig& broker);
  // This is for programs that are no broker. It checks the values, whose keys are a broker's.
  static std::expected<TierConfig, Error> from_settings(const Overrides& settings);
};

// These values can change while the broker runs.
struct TierLimits {
  std::int64_t copy_bytes_per_second = 0;   // INT64_MAX means no limit.
  std::int64_t fetch_bytes_per_second = 0;  // INT64_MAX means no limit.
  std::int32_t copier_threads = 0;          // This many partitions upload at the same time.
  std::int32_t reader_threads = 0;          // This many reads of the bucket run at the same time.
  std::int32_t fetch_max_wait_ms = 0;
  std::int64_t list_offsets_timeout_ms = 0;
  std::int64_t index_cache_bytes = 0;
  friend bool operator==(const TierLimits&, const TierLimits&) = default;

  // This looks up several keys, so keep the result until Delta::broker_configs is not empty.
  static TierLimits resolve(const BrokerLayers& layers);
};

// Returns why a topic may not go from the overrides `before` to the overrides `after`, which are
// each valid. `layers` has the defaults of the brokers. A new topic has no overrides before.
std::optional<std::string> tiering_refusal(const Overrides& before, const Overrides& after,
                                           const BrokerLayers& layers);

}  // namespace config
