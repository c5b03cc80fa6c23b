#include "common/config/tier_config.h"

#include <algorithm>
#include <utility>

#include "common/base/calendar.h"
#include "common/base/return_if_error.h"
#include "common/base/text.h"
#include "common/config/defs/store.h"
#include "common/config/defs/tables.h"
#include "common/config/inherit.h"
#include "common/config/number.h"
#include "common/config/topic_config.h"
#include "common/config/unthrottled.h"

namespace config {
namespace {

// S3 allows keys of 1024 bytes, and a topic's name and the rest of a key take up to 400.
constexpr std::size_t kBucketPrefixBytesMax = 512;

bool has_only_letters_digits_or(std::string_view text, std::string_view others) {
  return std::ranges::all_of(text, [&](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           others.contains(c);
  });
}

std::unexpected<Error> tier_conflict(const std::string& key, const std::string& why) {
  return std::unexpected(
      Error{ErrorKind::kInvalidValue, key, "Invalid configuration " + key + ": " + why});
}

std::expected<void, Error> check_provider_relations(const TierConfig& config) {
  const bool is_azure = config.provider == "azure";
  if (is_azure == config.account.empty())
    return tier_conflict("moldau.s3.account", "set it exactly if moldau.s3.provider is azure");
  if (is_azure && !config.access_key_file.empty()) {
    return tier_conflict("moldau.s3.access.key.file",
                         "Azure has only one key; name its file in moldau.s3.secret.key.file");
  }
  if (!is_azure && config.access_key_file.empty() != config.secret_key_file.empty()) {
    return tier_conflict("moldau.s3.access.key.file",
                         "set both it and moldau.s3.secret.key.file, or neither");
  }
  if (is_azure && !config.metadata_endpoint.empty()) {
    return tier_conflict("moldau.s3.metadata.endpoint",
                         "on Azure, use workload identity or the key of the storage account");
  }
  if (config.provider != "s3" && config.checksum == "crc32c")
    return tier_conflict("moldau.s3.checksum", "crc32c needs the provider s3");
  if (config.provider != "s3" && !config.encryption.empty()) {
    return tier_conflict("moldau.s3.encryption",
                         "it needs the provider s3; give the bucket a default key instead");
  }
  if (!config.encryption_key.empty() && !config.encryption.starts_with("aws:kms"))
    return tier_conflict("moldau.s3.encryption.key", "also set moldau.s3.encryption to aws:kms");
  return {};
}

// Azure's own endpoints begin with the account. Emulators have it in the path.
bool default_path_style(const TierConfig& config) {
  return !config.endpoint.empty() &&
         (config.account.empty() || !config.endpoint.contains("://" + config.account + "."));
}

std::expected<void, Error> check_tier_relations(const TierConfig& config,
                                                const BrokerLayers& layers) {
  const std::string system = "remote.log.storage.system.enable";
  if (const auto set = layers.set_value(system); set && (*set == "true") != config.has_bucket()) {
    return tier_conflict(
        system, config.has_bucket() ? "it is false, but moldau.s3.bucket is set; remove one of them"
                                    : "tiered storage needs a bucket; set moldau.s3.bucket");
  }
  if (config.restore && !config.has_bucket())
    return tier_conflict("moldau.s3.restore", "a restore needs a bucket; set moldau.s3.bucket");
  return check_provider_relations(config);
}

// These are a tiered topic's limits in one unit, which is `ms` or `bytes`.
struct TierRetention {
  std::string unit;
  std::int64_t total = 0;
  std::int64_t local = 0;
  std::int64_t effective_local = 0;
  std::int64_t copy_lag = 0;
};

std::optional<std::string> retention_refusal(const TierRetention& of, bool copy_disabled) {
  const std::string total = "retention." + of.unit + "=" + std::to_string(of.total);
  const std::string local = "local.retention." + of.unit + "=" + std::to_string(of.local);
  if (of.total >= 0 && (of.local == -1 || of.local > of.total))
    return local + " keeps more than " + total + ", which limits both tiers together.";
  if (copy_disabled && of.local != -2 && of.local != of.total) {
    return "With remote.log.copy.disable=true nothing more is uploaded, so " + local +
           " must be -2 or equal to " + total + ".";
  }
  if (of.effective_local >= 0 && of.copy_lag > of.effective_local) {
    return "remote.copy.lag." + of.unit + "=" + std::to_string(of.copy_lag) +
           " is more than the local retention of " + std::to_string(of.effective_local) + " " +
           of.unit + ".";
  }
  return std::nullopt;
}

bool enables_tiering(const Overrides& overrides) {
  const auto found = overrides.find("remote.storage.enable");
  return found != overrides.end() && base::equals_ignoring_case(base::trim(found->second), "true");
}

}  // namespace

std::optional<RestorePoint> RestorePoint::parse(std::string_view text) {
  if (text == "latest") return RestorePoint{};
  const auto time = base::parse_calendar(text);
  if (!time || *time <= 0) return std::nullopt;
  return RestorePoint{time};
}

std::expected<TierConfig, Error> TierConfig::from(const BrokerConfig& broker) {
  const BrokerLayers layers{.given = &broker.given};
  TierConfig config;
  fill(config, Resource::kBroker, [&](const Def& def) { return layers.value(def.name); });
  if (!config.prefix.empty() && !config.prefix.ends_with('/')) config.prefix += '/';
  if (config.endpoint.ends_with('/')) config.endpoint.pop_back();
  if (!layers.set_value("moldau.s3.path.style")) config.path_style = default_path_style(config);
  if (config.cache_dir.empty())
    config.cache_dir = broker.log_dirs.front() + "/remote-log-index-cache";
  config.restore = RestorePoint::parse(layers.value("moldau.s3.restore").value_or(""));
  config.delete_delay_ms = std::max(config.delete_delay_ms, config.deleted_retention_ms);
  config.backup_retention_ms = std::max(config.backup_retention_ms, config.deleted_retention_ms);
  // Earlier releases ignored both keys, so a conflict between them must not prevent the start.
  config.retry_backoff_max_ms = std::max(config.retry_backoff_max_ms, config.retry_backoff_ms);
  if (auto good = check_tier_relations(config, layers); !good)
    return std::unexpected(std::move(good.error()));
  return config;
}

std::expected<TierConfig, Error> TierConfig::from_settings(const Overrides& settings) {
  RETURN_IF_ERROR(validate(Resource::kBroker, settings));
  BrokerConfig broker = BrokerConfig::defaults();
  for (const auto& [key, text] : settings) {
    const Def* def = find(Resource::kBroker, key);
    if (def != nullptr) broker.given[key] = {.value = parse_value(*def, text).value_or(text)};
  }
  return from(broker);
}

std::string TierConfig::location_of(std::string_view other_bucket,
                                    std::string_view other_prefix) const {
  std::string url = "s3://";
  if (provider == "gcs") url = "gs://";
  if (provider == "azure") url = "az://";
  return url.append(other_bucket).append("/").append(other_prefix);
}

TierLimits TierLimits::resolve(const BrokerLayers& layers) {
  TierLimits limits;
  fill(limits, Resource::kBroker, [&](const Def& def) {
    return std::optional(parsed_or_default(def, layers.value(def.name)));
  });
  return limits;
}

std::optional<std::string> tiering_refusal(const Overrides& before, const Overrides& after,
                                           const BrokerLayers& layers) {
  if (!enables_tiering(before) && !enables_tiering(after)) return std::nullopt;
  const TopicConfig topic = TopicConfig::resolve(without_throttled_replicas(after), layers);
  if (!topic.remote_storage_enable) {
    if (topic.remote_delete_on_disable) return std::nullopt;
    return "Turning remote.storage.enable off deletes the topic's records in the bucket. To "
           "confirm that, also set remote.log.delete.on.disable=true. To keep them and only stop "
           "uploading, leave it on and set remote.log.copy.disable=true.";
  }
  const auto policy = inherited_value(*find(Resource::kTopic, "cleanup.policy"), after, layers);
  if (policy.value.value_or("").contains("compact")) {
    return "A compacted topic cannot be tiered: remote.storage.enable=true needs a cleanup.policy "
           "without compact.";
  }
  if (auto why = retention_refusal({.unit = "bytes",
                                    .total = topic.retention_bytes,
                                    .local = topic.local_retention_bytes,
                                    .effective_local = topic.effective_local_retention_bytes(),
                                    .copy_lag = topic.remote_copy_lag_bytes},
                                   topic.remote_copy_disable)) {
    return why;
  }
  return retention_refusal({.unit = "ms",
                            .total = topic.retention_ms,
                            .local = topic.local_retention_ms,
                            .effective_local = topic.effective_local_retention_ms(),
                            .copy_lag = topic.remote_copy_lag_ms},
                           topic.remote_copy_disable);
}

// An empty value stands for no value in these checks, so that templates can leave a key blank.

std::optional<std::string> check_bucket_name(std::string_view text) {
  if (text.empty() || (text.size() <= 255 && has_only_letters_digits_or(text, ".-_") &&
                       has_only_letters_digits_or(text.substr(0, 1), ""))) {
    return std::nullopt;
  }
  return "Give only the bucket's name, in letters, digits, dots and dashes. A folder belongs in "
         "moldau.s3.prefix, and a URL in moldau.s3.endpoint";
}

std::optional<std::string> check_bucket_prefix(std::string_view text) {
  if (text.empty()) return std::nullopt;
  if (text.size() > kBucketPrefixBytesMax)
    return "A prefix has at most " + std::to_string(kBucketPrefixBytesMax) + " bytes";
  if (text.ends_with('/')) text.remove_suffix(1);
  bool is_good = !text.empty();
  for (const std::string_view folder : base::split(text, '/')) {
    is_good = is_good && !folder.empty() && folder != "." && folder != ".." &&
              has_only_letters_digits_or(folder, ".-_=");
  }
  if (is_good) return std::nullopt;
  return "A prefix is a path without a leading slash, such as clusters/orders, whose folders are "
         "named with letters, digits and the characters . - _ =";
}

std::optional<std::string> check_bucket_endpoint(std::string_view text) {
  if (text.empty()) return std::nullopt;
  if (text.starts_with("http://") || text.starts_with("https://")) {
    text.remove_prefix(text.find("://") + 3);
    if (text.ends_with('/')) text.remove_suffix(1);
    const bool has_port = text.contains(':') && !text.ends_with(']');
    const auto address = parse_host_port(std::string(text) + (has_port ? "" : ":443"));
    if (address && !address->host.empty() && address->port != 0 &&
        has_only_letters_digits_or(address->host, ".-_:")) {
      return std::nullopt;
    }
  }
  return "An endpoint is https://HOST[:PORT] or http://HOST[:PORT], without a path";
}

std::optional<std::string> check_bucket_region(std::string_view text) {
  if (text.size() <= 63 && has_only_letters_digits_or(text, "-_")) return std::nullopt;
  return "A region is a name such as eu-central-1";
}

std::optional<std::string> check_bucket_proxy(std::string_view text) {
  if (text == "none" || (!text.starts_with("https:") && !check_bucket_endpoint(text)))
    return std::nullopt;
  return "Give http://HOST:PORT or none. A proxy with a password belongs in HTTPS_PROXY";
}

std::optional<std::string> check_bucket_encryption(std::string_view text) {
  if (text.empty() || text == "AES256" || text == "aws:kms" || text == "aws:kms:dsse")
    return std::nullopt;
  return "Give AES256, aws:kms or aws:kms:dsse";
}

std::optional<std::string> check_encryption_key(std::string_view text) {
  if (text.size() <= 2048 && has_only_letters_digits_or(text, ":/._-")) return std::nullopt;
  return "Give the ID or the ARN of a KMS key";
}

std::optional<std::string> check_storage_account(std::string_view text) {
  if (text.size() <= 24 && has_only_letters_digits_or(text, "") &&
      base::to_lower(std::string(text)) == text)
    return std::nullopt;
  return "The name of a storage account has up to 24 lower-case letters and digits";
}

std::optional<std::string> check_restore_point(std::string_view text) {
  if (text.empty() || RestorePoint::parse(text)) return std::nullopt;
  return "Give latest, or a time such as 2026-03-01T12:00:00Z";
}

std::optional<std::string> check_upload_max(std::string_view text) {
  if (number<std::int64_t>(text) != 0) return std::nullopt;
  return "0 would upload every batch as a segment; use -1 for no limit, or a value of at least 1";
}

}  // namespace config
