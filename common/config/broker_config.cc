#include "common/config/broker_config.h"

#include <algorithm>
#include <utility>

#include "common/base/check.h"
#include "common/base/uuid.h"
#include "common/config/consumer_group_config.h"
#include "common/config/listeners.h"
#include "common/config/number.h"
#include "common/config/security_config.h"
#include "common/config/store.h"

namespace config {
namespace {

// Typed reading of values that are known and parsed.
class Values {
 public:
  explicit Values(const GivenValues& given) { layers_.given = &given; }

  std::optional<std::string> text(std::string_view key) const { return layers_.value(key); }
  bool is_given(std::string_view key) const { return layers_.set_value(key).has_value(); }
  std::string required(std::string_view key) const {
    auto value = text(key);
    CHECK(value.has_value());
    return *std::move(value);
  }

 private:
  BrokerLayers layers_;
};

std::expected<void, Error> parse_all(GivenValues& given) {
  for (auto& [key, value] : given) {
    const Def* def = find(Resource::kBroker, key);
    if (def == nullptr)
      return std::unexpected(Error{ErrorKind::kUnknownKey, key, "Unknown configuration " + key});
    auto parsed = parse_value(*def, value.value);
    if (!parsed) return std::unexpected(std::move(parsed.error()));
    value.value = std::move(*parsed);
  }
  return {};
}

Error bad(std::string_view key, std::string why) {
  return {ErrorKind::kInvalidValue, std::string(key),
          "Invalid configuration " + std::string(key) + ": " + std::move(why)};
}

std::string in_lower_case(std::string text) {
  std::ranges::transform(text, text.begin(), [](char c) {
    return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  });
  return text;
}

// What brokers use among themselves must be an address that the others are told.
std::expected<void, Error> read_inter_broker_listener(const Values& values, BrokerConfig& config) {
  const auto named = [&](std::string_view name) {
    return std::ranges::any_of(config.advertised_listeners,
                               [&](const Listener& each) { return each.name == name; });
  };
  auto wanted = values.text("inter.broker.listener.name");
  const std::string protocol = values.required("security.inter.broker.protocol");
  if (!wanted && protocol != "PLAINTEXT") wanted = protocol;
  if (wanted && !named(*wanted))
    return std::unexpected(
        bad("inter.broker.listener.name", *wanted + " is not one of the advertised listeners"));
  config.inter_broker_listener_name = wanted ? *wanted
                                      : named("INTERNAL")
                                          ? "INTERNAL"
                                          : config.advertised_listeners.front().name;
  return {};
}

std::expected<void, Error> read_cluster(const Values& values, BrokerConfig& config) {
  auto voters = parse_voters(values.text("controller.quorum.voters").value_or(""));
  if (!voters) return std::unexpected(bad("controller.quorum.voters", voters.error()));
  config.controller_quorum_voters = *std::move(voters);
  config.rack_aware_reads =
      values.text("replica.selector.class").value_or("").ends_with(".RackAwareReplicaSelector");
  if (config.broker_heartbeat_interval_ms * 2 > config.broker_session_timeout_ms)
    return std::unexpected(
        bad("broker.heartbeat.interval.ms", "it is more than half of broker.session.timeout.ms"));
  return {};
}

std::expected<void, Error> read_listeners(const Values& values, BrokerConfig& config) {
  const std::string map = values.required("listener.security.protocol.map");
  auto listeners = parse_listeners(values.required("listeners"), map);
  if (!listeners) return std::unexpected(bad("listeners", listeners.error()));
  if (listeners->empty()) return std::unexpected(bad("listeners", "there must be one"));
  config.listeners = *std::move(listeners);
  config.advertised_listeners = config.listeners;
  if (const auto text = values.text("advertised.listeners")) {
    auto advertised = parse_listeners(*text, map);
    if (!advertised) return std::unexpected(bad("advertised.listeners", advertised.error()));
    if (auto error = advertised_error(*advertised, config.listeners))
      return std::unexpected(bad("advertised.listeners", *std::move(error)));
    config.advertised_listeners = *std::move(advertised);
  }
  return read_inter_broker_listener(values, config);
}

std::expected<void, Error> read_identity(const Values& values, BrokerConfig& config) {
  if (config.log_dirs.empty()) config.log_dirs = split_list(values.text("log.dir").value_or(""));
  if (config.log_dirs.empty()) config.log_dirs = {config.data_dir + "/logs"};
  config.metadata_dir = values.text("metadata.log.dir").value_or(config.data_dir + "/metadata");
  const auto http = parse_host_port(values.required("moldau.http.listen"));
  CHECK(http.has_value());
  config.http_listen = *http;
  const auto grpc = parse_host_port(values.required("moldau.grpc.listen"));
  CHECK(grpc.has_value());
  config.grpc_listen = *grpc;
  return {};
}

void read_groups(const Values& values, BrokerConfig& config) {
  // Where only the delay is given, it is what it says.
  if (!values.is_given("moldau.group.initial.quiet.ms") &&
      values.is_given("group.initial.rebalance.delay.ms")) {
    config.group_initial_quiet_ms.reset();
  }
  config.group_consumer_migration_policy = in_lower_case(config.group_consumer_migration_policy);
}

std::expected<void, Error> check_relations(const BrokerConfig& config) {
  if (config.group_min_session_timeout_ms > config.group_max_session_timeout_ms)
    return std::unexpected(
        bad("group.min.session.timeout.ms", "it is larger than group.max.session.timeout.ms"));
  const Values values(config.given);
  for (const char* key : {"log.retention.ms", "log.retention.minutes", "log.retention.hours"}) {
    if (!values.is_given(key)) continue;
    if (number<std::int64_t>(values.required(key)) != 0) break;
    return std::unexpected(
        bad(key, "0 would delete the records of every topic at once; -1 keeps them for ever"));
  }
  if (number<std::int64_t>(values.required("log.cleaner.min.compaction.lag.ms")) >
      number<std::int64_t>(values.required("log.cleaner.max.compaction.lag.ms")))
    return std::unexpected(bad("log.cleaner.min.compaction.lag.ms",
                               "it is larger than log.cleaner.max.compaction.lag.ms"));
  if (config.cluster_id && !config.cluster_id->empty() && !base::Uuid::parse(*config.cluster_id))
    return std::unexpected(
        bad("moldau.cluster.id",
            *config.cluster_id + " is not 22 characters of base64; without it, one is made"));
  if (config.group_consumer_assignors.empty())
    return std::unexpected(bad("group.consumer.assignors", "there must be one"));
  return check_consumer_groups({.given = &config.given});
}

}  // namespace

std::optional<std::string> BrokerLayers::set_value(std::string_view name) const {
  for (const Overrides* layer : {is_for_all(name) ? nullptr : broker, cluster}) {
    if (layer == nullptr) continue;
    if (const auto at = layer->find(name); at != layer->end()) return at->second;
  }
  auto started_with = given_value(name);
  // Leaders and controllers of both releases must judge alike.
  if (!started_with && level < base::kMinInSyncLevel && name == "min.insync.replicas") {
    return std::to_string(base::kFirstMinInSync);
  }
  return started_with;
}

std::optional<std::string> BrokerLayers::given_value(std::string_view name) const {
  if (controllers != nullptr && is_for_all(name)) {
    // Empty: they were given nothing. Controllers of an older release do not tell.
    const auto at = controllers->find(name);
    if (at != controllers->end()) {
      return at->second.empty() ? std::nullopt : std::optional(at->second);
    }
  }
  if (given == nullptr) return std::nullopt;
  const auto at = given->find(name);
  return at == given->end() ? std::nullopt : std::optional(at->second.value);
}

std::optional<std::string> BrokerLayers::value(std::string_view name) const {
  if (auto value = set_value(name)) return value;
  const Def* def = find(Resource::kBroker, name);
  if (def == nullptr || !def->default_value) return std::nullopt;
  return std::string(*def->default_value);
}

std::expected<BrokerConfig, Error> BrokerConfig::from(GivenValues given) {
  if (auto parsed = parse_all(given); !parsed) return std::unexpected(std::move(parsed.error()));
  BrokerConfig config;
  config.given = std::move(given);
  const Values values(config.given);
  fill(config, Resource::kBroker, [&](const Def& def) { return values.text(def.name); });
  if (auto read = read_identity(values, config); !read)
    return std::unexpected(std::move(read.error()));
  if (auto read = read_listeners(values, config); !read)
    return std::unexpected(std::move(read.error()));
  if (auto read = read_cluster(values, config); !read)
    return std::unexpected(std::move(read.error()));
  read_groups(values, config);
  auto security = SecurityConfig::from(config);
  if (!security) return std::unexpected(std::move(security.error()));
  config.security = std::make_shared<SecurityConfig>(*std::move(security));
  if (auto checked = check_relations(config); !checked)
    return std::unexpected(std::move(checked.error()));
  return config;
}

BrokerConfig BrokerConfig::defaults() {
  auto config = from({});
  CHECK(config.has_value());
  return *std::move(config);
}

}  // namespace config
