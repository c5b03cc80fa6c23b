#include "common/config/broker_config.h"

#include <algorithm>
#include <utility>

#include "common/base/check.h"
#include "common/base/text.h"
#include "common/base/uuid.h"
#include "common/config/broker_config_warnings.h"
#include "common/config/consumer_group_config.h"
#include "common/config/defs/store.h"
#include "common/config/listeners.h"
#include "common/config/number.h"
#include "common/config/security_config.h"
#include "common/config/share_group_config.h"
#include "common/config/streams_group_config.h"
#include "common/config/tier_config.h"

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
    if (def == nullptr) return validate(Resource::kBroker, {{key, value.value}});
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

// What brokers use among themselves must be an address that the others are told.
std::expected<void, Error> read_inter_broker_listener(const Values& values, BrokerConfig& config) {
  const auto named = [&](std::string_view name) {
    return std::ranges::any_of(config.advertised_listeners,
                               [&](const Listener& each) { return each.name == name; });
  };
  auto wanted = values.text("inter.broker.listener.name");
  const std::string protocol = values.required("security.inter.broker.protocol");
  const auto is_plaintext = [&](std::string_view name) {
    return named(name) && std::ranges::any_of(config.listeners, [&](const Listener& each) {
             return each.name == name && each.protocol == "PLAINTEXT";
           });
  };
  const std::string by_default =
      named("INTERNAL") ? "INTERNAL" : config.advertised_listeners.front().name;
  // A plaintext default satisfies the setting too, and clients may be using the other listener.
  const bool names_plaintext = values.is_given("security.inter.broker.protocol") &&
                               is_plaintext("PLAINTEXT") && !is_plaintext(by_default);
  if (!wanted && (protocol != "PLAINTEXT" || names_plaintext)) wanted = protocol;
  if (wanted && !named(*wanted))
    return std::unexpected(
        bad("inter.broker.listener.name", *wanted + " is not one of the advertised listeners"));
  config.inter_broker_listener_name = wanted.value_or(by_default);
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
  if (listeners->empty())
    return std::unexpected(bad("listeners", "at least one listener is required"));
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
  if (config.cluster_id && !base::Uuid::parse(*config.cluster_id)) config.cluster_id.reset();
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
  config.group_consumer_migration_policy = base::to_lower(config.group_consumer_migration_policy);
}

std::expected<void, Error> check_relations(const BrokerConfig& config) {
  if (config.group_min_session_timeout_ms > config.group_max_session_timeout_ms)
    return std::unexpected(
        bad("group.min.session.timeout.ms", "it is larger than group.max.session.timeout.ms"));
  if (config.group_consumer_assignors.empty())
    return std::unexpected(bad("group.consumer.assignors", "at least one assignor is required"));
  return check_consumer_groups({.given = &config.given});
}

constexpr std::string_view kMinInSync = "min.insync.replicas";
constexpr std::string_view kDurability = "moldau.durability";

using Text = std::optional<std::string>;

Text value_in(const Overrides* layer, std::string_view name) {
  if (layer == nullptr) return std::nullopt;
  const auto at = layer->find(name);
  return at == layer->end() ? std::nullopt : Text(at->second);
}

Text value_in(const GivenValues* given, std::string_view name) {
  if (given == nullptr) return std::nullopt;
  const auto at = given->find(name);
  return at == given->end() ? std::nullopt : Text(at->second.value);
}

// The higher, the more a record needs before it is acknowledged. No value counts as the most that
// the default asks of any topic. All values of other keys are equal, as are those that do not
// parse.
std::int32_t strictness(std::string_view name, const Text& value) {
  const auto parsed = value ? parse_value(*find(Resource::kBroker, name), *value) : std::string();
  if (!parsed) return 0;
  if (name == kMinInSync) return value ? number<std::int32_t>(*parsed) : base::kFirstMinInSync;
  if (name != kDurability) return 0;
  return !value || *parsed == "fsync" ? 3 : *parsed == "interval" ? 2 : 1;
}

// Controllers choose eligible leader replicas, and trust a replica after a crash, by the `shared`
// value. A leader that asks for more than that keeps their promises; one that asks for less does
// not. So a broker's `own` value counts unless it asks for less.
Text stricter(std::string_view name, const Text& own, const Text& shared) {
  if (!own || (name != kMinInSync && name != kDurability)) return shared;
  return strictness(name, own) >= strictness(name, shared) ? own : shared;
}

// Empty: the controllers were started without a value.
Text unless_empty(const std::string& told) { return told.empty() ? std::nullopt : Text(told); }

Text warning_of_shared_key(const BrokerLayers& layers, const std::string& name) {
  const Text stored = value_in(layers.broker, name);
  const Text cluster = value_in(layers.cluster, name);
  const Text told = value_in(layers.controllers, name);
  // A value that is set for the cluster overrides every file. Old controllers do not tell theirs.
  if (cluster ? !stored : !told) return std::nullopt;
  const Text shared = cluster ? cluster : unless_empty(*told);
  const Text own = stored ? stored : value_in(layers.given, name);
  const std::string theirs = name + " is " + shared.value_or("not set") +
                             (cluster ? " for the cluster" : " on the controllers");
  if (!own) {
    // The first release went by the broker's default here.
    if (layers.level > base::kFirstLevel || strictness(name, shared) >= strictness(name, own))
      return std::nullopt;
    return theirs + " and not set on this broker. The controllers' value applies to all brokers.";
  }
  const auto by_default = find(Resource::kBroker, name)->default_value;
  if (own == shared || (!shared && by_default == *own)) return std::nullopt;
  const std::string both = theirs + " and " + *own + " on this broker. ";
  if (stricter(name, own, shared) != own) return both + "The broker's value is ignored.";
  return both +
         "The broker uses its stricter value, but health checks and elections do not know it. Set "
         "the same value on the controllers.";
}

}  // namespace

std::optional<std::string> BrokerLayers::set_value(std::string_view name) const {
  const Text stored = value_in(broker, name);
  Text value = value_in(cluster, name);
  if (!value) value = given_value(name);
  if (stored) value = is_for_all(name) ? stricter(name, stored, value) : stored;
  // Leaders and controllers of both releases must judge alike.
  if (!value && level < base::kMinInSyncLevel && name == kMinInSync) {
    return std::to_string(base::kFirstMinInSync);
  }
  return value;
}

std::optional<std::string> BrokerLayers::given_value(std::string_view name) const {
  Text own = value_in(given, name);
  // Controllers of the first release do not tell their values.
  const Text told = value_in(controllers, name);
  if (!told || !is_for_all(name)) return own;
  return stricter(name, own, unless_empty(*told));
}

std::vector<std::string> warnings_of_shared_keys(const BrokerLayers& layers) {
  std::vector<std::string> warnings;
  for (const Def& def : defs(Resource::kBroker)) {
    if (def.change != Change::kClusterOnly) continue;
    if (Text warning = warning_of_shared_key(layers, std::string(def.name)))
      warnings.push_back(*std::move(warning));
  }
  return warnings;
}

std::vector<std::string> warnings_at_start(const GivenValues& given) {
  std::vector<std::string> warnings;
  const Values values(given);
  const auto warn = [&](const std::string& key, const char* what) {
    const GivenValue& set = given.at(key);
    warnings.push_back(set.origin + ": " + key + " is " + set.value + ", " + what);
  };
  const auto number_of = [&](const char* key) {
    return number<std::int64_t>(values.required(key));
  };
  for (const char* key : {"log.retention.ms", "log.retention.minutes", "log.retention.hours"}) {
    if (!values.is_given(key)) continue;
    if (number_of(key) == 0)
      warn(key,
           "so topics without their own retention.ms lose their records at once. Use -1 for no "
           "limit.");
    break;  // it overrides the keys that follow
  }
  if (number_of("log.cleaner.min.compaction.lag.ms") >
      number_of("log.cleaner.max.compaction.lag.ms"))
    warn("log.cleaner.min.compaction.lag.ms",
         "which is more than log.cleaner.max.compaction.lag.ms.");
  if (const std::string id = values.text("moldau.cluster.id").value_or("");
      !id.empty() && !base::Uuid::parse(id))
    warn("moldau.cluster.id", "which is not 22 characters of base64. The value is ignored.");
  // Earlier releases ignored these keys, so a conflict among them must not prevent the start.
  for (const auto check : {check_share_groups, check_streams_groups}) {
    if (const auto good = check({.given = &given}); !good)
      warnings.push_back(good.error().message +
                         ". A value outside its bounds is replaced by the nearest bound.");
  }
  return warnings;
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
  auto tier = TierConfig::from(config);
  if (!tier) return std::unexpected(std::move(tier.error()));
  config.tier = std::make_shared<TierConfig>(*std::move(tier));
  // Tools for Kafka read this key to learn whether topics can be tiered.
  if (config.tier->has_bucket())
    config.given.try_emplace("remote.log.storage.system.enable", "true", "moldau.s3.bucket");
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
