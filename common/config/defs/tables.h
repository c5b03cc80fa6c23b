// What the three tables of configs share. Internal to this folder.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "common/config/def.h"

namespace config {

inline constexpr std::int64_t kMsPerMinute = 60'000;
inline constexpr std::int64_t kMsPerHour = 3'600'000;

std::span<const Def> topic_defs();
std::span<const Def> topic_schema_defs();
std::span<const Def> topic_transport_defs();
std::span<const Def> effective_broker_defs();
std::span<const Def> effective_broker_log_defs();
std::span<const Def> effective_broker_cluster_defs();
std::span<const Def> effective_broker_group_defs();
std::span<const Def> broker_share_defs();
std::span<const Def> broker_streams_defs();
std::span<const Def> broker_telemetry_defs();
std::span<const Def> broker_schema_defs();
std::span<const Def> broker_tier_defs();
std::span<const Def> broker_bucket_defs();
std::span<const Def> broker_transport_defs();
std::span<const Def> effective_broker_txn_defs();
std::span<const Def> security_defs();
std::span<const Def> listener_defs();  // those that a listener may have for itself
std::span<const Def> inert_broker_defs();
std::span<const Def> inert_broker_group_defs();
std::span<const Def> harmless_broker_defs();
std::span<const Def> group_defs();
std::span<const Def> client_metrics_defs();

// Checks the valid overrides of a topic against each other.
std::expected<void, Error> schema_validation_fits(const Overrides& overrides);

// Checks that no range expresses (Allowed::check).
std::optional<std::string> check_gzip_level(std::string_view text);
std::optional<std::string> check_not_zero(std::string_view text);
std::optional<std::string> check_offset_reset(std::string_view text);
std::optional<std::string> check_dead_letter_topic(std::string_view text);
std::optional<std::string> check_client_match(std::string_view text);
std::optional<std::string> check_metric_prefixes(std::string_view text);
std::optional<std::string> check_threads(std::string_view text);
std::optional<std::string> check_listeners(std::string_view text);
std::optional<std::string> check_host_port(std::string_view text);
std::optional<std::string> check_voters(std::string_view text);
std::optional<std::string> check_throttled_replicas(std::string_view text);
std::optional<std::string> check_bucket_name(std::string_view text);
std::optional<std::string> check_bucket_prefix(std::string_view text);
std::optional<std::string> check_bucket_endpoint(std::string_view text);
std::optional<std::string> check_bucket_region(std::string_view text);
std::optional<std::string> check_bucket_proxy(std::string_view text);
std::optional<std::string> check_bucket_encryption(std::string_view text);
std::optional<std::string> check_encryption_key(std::string_view text);
std::optional<std::string> check_storage_account(std::string_view text);
std::optional<std::string> check_restore_point(std::string_view text);
std::optional<std::string> check_upload_max(std::string_view text);

inline constexpr std::string_view kWhenFull[] = {"refuse", "drop-oldest"};

}  // namespace config
