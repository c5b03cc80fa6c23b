// The configuration of one broker (with its controller, when it has one in its process): where the
// values came from, and the values themselves, typed.
//
// A value is looked for in this order: command line (--set), environment, file, default; dynamic
// overrides from the metadata log come before all of them, one broker's before all brokers'.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/config/def.h"

namespace config {

// One value given at start, and who gave it: "moldau.yaml:3:5", "--set",
// "MOLDAU_LOG__RETENTION__MS".
struct GivenValue {
  std::string value;
  std::string origin;
};
// Values given at start, after precedence. Every key is known and every value was parsed.
using GivenValues = std::map<std::string, GivenValue, std::less<>>;

// Where a broker's values are looked for. Views: the maps must outlive it.
struct BrokerLayers {
  const Overrides* broker = nullptr;   // dynamic, of this broker
  const Overrides* cluster = nullptr;  // dynamic, of all brokers
  // What controllers were started with, of configs that are the same everywhere
  // (Change::kClusterOnly).
  const Overrides* controllers = nullptr;
  const GivenValues* given = nullptr;    // of this process
  std::int16_t level = base::kLevelMax;  // of the cluster: a default may have changed with one

  // The value in force of a broker config: nothing when it is null.
  std::optional<std::string> value(std::string_view name) const;
  // The same without the default.
  std::optional<std::string> set_value(std::string_view name) const;
  // What was given at a start: of this process, or of the controllers.
  std::optional<std::string> given_value(std::string_view name) const;
};

struct Listener {
  std::string name;      // as in listeners: "PLAINTEXT", "INTERNAL"
  std::string protocol;  // PLAINTEXT, SSL, SASL_PLAINTEXT, SASL_SSL
  std::string host;      // empty: every address of the machine
  std::uint16_t port = 0;
  friend bool operator==(const Listener&, const Listener&) = default;
};
// "NAME://host:port,...", with `protocol_map` of listener.security.protocol.map. The error is text.
std::expected<std::vector<Listener>, std::string> parse_listeners(std::string_view text,
                                                                  std::string_view protocol_map);
struct HostPort {
  std::string host;
  std::uint16_t port = 0;
  friend bool operator==(const HostPort&, const HostPort&) = default;
};
// "host:port", "[::1]:port", ":port".
std::optional<HostPort> parse_host_port(std::string_view text);

// A controller of the quorum: "id@host:port".
struct Voter {
  std::int32_t id = 0;
  HostPort address;
  friend bool operator==(const Voter&, const Voter&) = default;
};
// Of controller.quorum.voters. The error is text.
std::expected<std::vector<Voter>, std::string> parse_voters(std::string_view text);

struct SecurityConfig;
struct TierConfig;

// Typed values. Members are named like the keys; units are in the names. The rows of *_defs.cc have
// the defaults: what a member begins with here is never in force.
struct BrokerConfig {
  // Who and where.
  std::optional<std::int32_t> node_id;
  std::optional<std::string> cluster_id;
  std::optional<std::string> broker_rack;
  std::vector<Listener> listeners;
  std::vector<Listener> advertised_listeners;  // same as listeners when not set; host may be empty
  std::string inter_broker_listener_name;      // one of the advertised listeners
  bool balance_new_brokers = false;            // a broker that is added gets its share
  std::int64_t scrub_interval_ms = 0;
  std::int64_t stray_retention_ms = 0;
  std::int32_t handover_wait_ms = 0;
  std::string link_credentials_dir;
  std::vector<std::string> link_aws_identity_hosts;
  std::int32_t link_fetchers = 0;
  std::int32_t link_fetch_max_bytes = 0;
  std::int32_t disk_timeout_ms = 0;
  std::int32_t journal_bytes = 0;
  std::int32_t journal_writes_per_second_max = 0;
  bool rack_aware_reads = false;                // replica.selector.class sends consumers nearby
  std::vector<Voter> controller_quorum_voters;  // empty: the controller is in this process
  std::string data_dir;
  std::vector<std::string> log_dirs;
  std::string metadata_dir;
  HostPort http_listen;
  bool metrics_kafka_names = false;
  HostPort grpc_listen;       // of a controller
  std::int32_t reactors = 0;  // 0: one per core
  std::int32_t background_threads = 0;

  // Requests and connections.
  std::int32_t socket_request_max_bytes = 0;
  std::int32_t socket_listen_backlog_size = 0;
  std::int32_t socket_send_buffer_bytes = 0;     // -1: as the system has it
  std::int32_t socket_receive_buffer_bytes = 0;  // -1: as the system has it
  std::int64_t connections_max_idle_ms = 0;
  std::int32_t connections_max = 0;
  std::int32_t fetch_max_bytes = 0;
  std::int32_t fetch_session_slots = 0;
  std::int32_t request_partition_size_limit = 0;

  // Topics.
  bool auto_create_topics_enable = false;
  bool delete_topic_enable = false;
  std::int32_t num_partitions = 0;
  std::int32_t default_replication_factor = 0;

  // Logs.
  std::int64_t log_retention_check_interval_ms = 0;
  std::int32_t num_recovery_threads_per_data_dir = 0;
  std::int32_t producer_id_expiration_ms = 0;
  std::int32_t producer_id_expiration_check_interval_ms = 0;

  // Replication.
  std::int64_t replica_lag_time_max_ms = 0;

  // Being one of a cluster.
  std::int32_t broker_heartbeat_interval_ms = 0;
  std::int32_t broker_session_timeout_ms = 0;
  bool controlled_shutdown_enable = false;
  bool recall_clients = false;
  bool auto_leader_rebalance_enable = false;
  std::int64_t leader_imbalance_check_interval_seconds = 0;
  std::int32_t num_replica_fetchers = 0;
  std::int32_t replica_fetch_max_bytes = 0;
  std::int32_t replica_fetch_min_bytes = 0;
  std::int32_t replica_fetch_response_max_bytes = 0;
  std::int32_t replica_fetch_wait_max_ms = 0;

  // Groups and offsets.
  std::int32_t group_min_session_timeout_ms = 0;
  std::int32_t group_max_session_timeout_ms = 0;
  std::int32_t group_initial_rebalance_delay_ms = 0;
  // Nothing: the delay was given and this was not, so that the delay is what it says.
  std::optional<std::int32_t> group_initial_quiet_ms;
  std::int32_t group_max_size = 0;
  std::int32_t group_consumer_session_timeout_ms = 0;
  std::int32_t group_consumer_heartbeat_interval_ms = 0;
  std::int32_t group_consumer_max_size = 0;
  std::vector<std::string> group_consumer_assignors;  // "uniform", "range"; never empty
  // "disabled", "upgrade", "downgrade" or "bidirectional"
  std::string group_consumer_migration_policy;
  std::int32_t offset_metadata_max_bytes = 0;
  std::int32_t offsets_topic_num_partitions = 0;
  std::int16_t offsets_topic_replication_factor = 0;
  std::int32_t offsets_topic_segment_bytes = 0;
  std::int32_t offsets_retention_minutes = 0;
  std::int64_t offsets_retention_check_interval_ms = 0;
  std::int32_t offsets_commit_timeout_ms = 0;

  // Share groups, their coordinator and Streams groups. What a group can override is in
  // share_group_config.h and streams_group_config.h.
  std::int32_t group_share_max_size = 0;
  std::int32_t group_share_max_sessions = 0;
  std::int32_t group_share_initialize_retry_interval_ms = 0;
  std::int32_t group_streams_max_size = 0;
  std::int32_t share_state_topic_num_partitions = 0;
  std::int16_t share_state_topic_replication_factor = 0;
  std::int32_t share_state_topic_min_isr = 0;
  std::int32_t share_state_topic_segment_bytes = 0;
  std::int32_t share_state_prune_interval_ms = 0;
  std::int32_t share_state_cold_snapshot_interval_ms = 0;
  std::int32_t share_state_updates_per_snapshot = 0;
  std::int32_t share_state_write_timeout_ms = 0;

  // Client metrics.
  std::int32_t telemetry_max_bytes = 0;
  std::int32_t telemetry_max_clients = 0;
  std::int32_t telemetry_max_series = 0;
  std::int32_t telemetry_max_series_per_client = 0;

  // Transactions.
  std::string transaction_fence_before;
  std::int32_t transaction_max_timeout_ms = 0;
  std::int32_t transaction_abort_check_interval_ms = 0;
  std::int32_t transaction_expiry_check_interval_ms = 0;
  std::int32_t transaction_log_num_partitions = 0;
  std::int16_t transaction_log_replication_factor = 0;
  std::int32_t transaction_log_min_isr = 0;
  std::int32_t transaction_log_segment_bytes = 0;
  std::int32_t transactional_id_expiration_ms = 0;

  std::shared_ptr<const SecurityConfig> security;  // security_config.h; never null
  std::shared_ptr<const TierConfig> tier;          // tier_config.h; never null

  // As they were given at start: for describe() and for what topics inherit.
  GivenValues given;

  // From values that were loaded (yaml_config.h) or put together by hand. Errors name the key.
  static std::expected<BrokerConfig, Error> from(GivenValues given);
  // With every value at its default.
  static BrokerConfig defaults();
};

}  // namespace config
