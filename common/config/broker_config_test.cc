#include "common/config/broker_config.h"

#include <gtest/gtest.h>

#include "common/base/min_in_sync.h"
#include "common/config/broker_config_warnings.h"
#include "common/config/topic_config.h"

namespace config {
namespace {

constexpr std::string_view kMap = "PLAINTEXT:PLAINTEXT,INTERNAL:PLAINTEXT,TLS:SSL";

std::expected<BrokerConfig, Error> from(
    std::initializer_list<std::pair<std::string, std::string>> values) {
  GivenValues given;
  for (const auto& [key, value] : values) given[key] = {value, "test"};
  return BrokerConfig::from(std::move(given));
}

// Goal: defaults are those of the registry. Method: some of each kind.
TEST(BrokerConfig, Defaults) {
  const BrokerConfig config = BrokerConfig::defaults();
  EXPECT_FALSE(config.node_id);
  EXPECT_FALSE(config.cluster_id);
  EXPECT_EQ(config.listeners, (std::vector<Listener>{{"PLAINTEXT", "PLAINTEXT", "", 9092}}));
  EXPECT_EQ(config.advertised_listeners, config.listeners);
  EXPECT_EQ(config.log_dirs, std::vector<std::string>{"/var/lib/moldau/logs"});
  EXPECT_EQ(config.metadata_dir, "/var/lib/moldau/metadata");
  EXPECT_EQ(config.http_listen, (HostPort{"127.0.0.1", 9644}));
  EXPECT_EQ(config.socket_request_max_bytes, 104'857'600);
  EXPECT_EQ(config.connections_max_idle_ms, 600'000);
  EXPECT_EQ(config.fetch_max_bytes, 57'671'680);
  EXPECT_TRUE(config.auto_create_topics_enable);
  EXPECT_EQ(config.num_partitions, 1);
  EXPECT_EQ(config.offsets_topic_num_partitions, 50);
  EXPECT_EQ(config.offsets_topic_replication_factor, 3);
  EXPECT_EQ(config.producer_id_expiration_ms, 86'400'000);
  EXPECT_EQ(config.group_initial_rebalance_delay_ms, 3'000);
  EXPECT_EQ(config.group_initial_quiet_ms, 500);
}

// Goal: who sets the delay of new groups gets just that delay, unless a quiet time is set too.
// Method: both keys, alone and together.
TEST(BrokerConfig, AGivenInitialDelayIsNotCutShort) {
  const auto quiet = [](std::initializer_list<std::pair<std::string, std::string>> given) {
    return from(given)->group_initial_quiet_ms;
  };
  EXPECT_EQ(quiet({{"group.initial.rebalance.delay.ms", "3000"}}), std::nullopt);
  EXPECT_EQ(quiet({{"moldau.group.initial.quiet.ms", "100"}}), 100);
  EXPECT_EQ(quiet({{"group.initial.rebalance.delay.ms", "3000"},
                   {"moldau.group.initial.quiet.ms", "100"}}),
            100);
}

// Goal: given values arrive typed, and directories follow the data directory. Method: set some.
TEST(BrokerConfig, ReadsGivenValues) {
  const auto config = from({{"node.id", "7"},
                            {"moldau.data.dir", "/data"},
                            {"log.dirs", "/a, /b"},
                            {"auto.create.topics.enable", "FALSE"},
                            {"listeners", "PLAINTEXT://127.0.0.1:0"},
                            {"advertised.listeners", "PLAINTEXT://broker-7:19092"}});
  ASSERT_TRUE(config);
  EXPECT_EQ(config->node_id, 7);
  EXPECT_EQ(config->log_dirs, (std::vector<std::string>{"/a", "/b"}));
  EXPECT_EQ(config->metadata_dir, "/data/metadata");
  EXPECT_FALSE(config->auto_create_topics_enable);
  EXPECT_EQ(config->listeners[0].host, "127.0.0.1");
  EXPECT_EQ(config->advertised_listeners[0],
            (Listener{"PLAINTEXT", "PLAINTEXT", "broker-7", 19092}));
  EXPECT_EQ(config->given.at("node.id").origin, "test");
  EXPECT_EQ(from({{"log.dir", "/c"}})->log_dirs, std::vector<std::string>{"/c"});
}

// Goal: bad values and bad combinations are refused by key. Method: one of each.
TEST(BrokerConfig, RefusesBadValues) {
  EXPECT_EQ(from({{"node.id", "-1"}}).error().key, "node.id");
  EXPECT_EQ(from({{"nod.id", "1"}}).error().kind, ErrorKind::kUnknownKey);
  EXPECT_EQ(from({{"queued.max.requests", "16"}}).error().kind, ErrorKind::kNoEffect);
  EXPECT_EQ(from({{"listeners", ""}}).error().key, "listeners");
  EXPECT_EQ(from({{"listeners", "OTHER://:9092"}}).error().key, "listeners");
  EXPECT_EQ(from({{"advertised.listeners", "PLAINTEXT://0.0.0.0:9092"}}).error().key,
            "advertised.listeners");
  EXPECT_EQ(from({{"advertised.listeners", "SSL://a:1"}}).error().key, "advertised.listeners");
  EXPECT_EQ(from({{"moldau.http.listen", "nowhere"}}).error().key, "moldau.http.listen");
  EXPECT_EQ(from({{"moldau.data.dir", ""}}).error().key, "moldau.data.dir");
  EXPECT_EQ(from({{"group.min.session.timeout.ms", "2000000"}}).error().key,
            "group.min.session.timeout.ms");
}

// Goal: listeners parse with their protocols; what is not served is refused. Method: good lists and
// each mistake.
TEST(Listeners, Parse) {
  const auto two = parse_listeners("PLAINTEXT://:9092, INTERNAL://[::1]:9091", kMap);
  ASSERT_TRUE(two);
  EXPECT_EQ(*two, (std::vector<Listener>{{"PLAINTEXT", "PLAINTEXT", "", 9092},
                                         {"INTERNAL", "PLAINTEXT", "::1", 9091}}));
  EXPECT_TRUE(parse_listeners("PLAINTEXT://:0,INTERNAL://:0", kMap));
  for (const char* bad :
       {"9092", "PLAINTEXT:9092", "PLAINTEXT://host", "PLAINTEXT://host:x", "PLAINTEXT://h:65536",
        "PLAINTEXT://h:-1", "://h:1", "A B://h:1", "NOBODY://h:1",
        "PLAINTEXT://a:1,PLAINTEXT://a:2", "PLAINTEXT://:9092,INTERNAL://:9092",
        "PLAINTEXT://::1:9092", "PLAINTEXT://[::1:9092", "PLAINTEXT://h:1/x"})
    EXPECT_FALSE(parse_listeners(bad, kMap)) << bad;
  EXPECT_FALSE(parse_listeners("PLAINTEXT://:1", "PLAINTEXT"));
  EXPECT_FALSE(parse_listeners("PLAINTEXT://:1", "PLAINTEXT:QUIC"));
  EXPECT_FALSE(parse_listeners("PLAINTEXT://:1", "PLAINTEXT:SSL,PLAINTEXT:PLAINTEXT"));
}

// Goal: layers are asked in order. Method: the same key in all of them.
TEST(BrokerLayers, Precedence) {
  const Overrides broker = {{"num.partitions", "4"}};
  const Overrides cluster = {{"num.partitions", "3"}};
  const GivenValues given = {{"num.partitions", {"2", "file"}}};
  BrokerLayers layers;
  EXPECT_EQ(layers.value("num.partitions"), "1");
  EXPECT_FALSE(layers.set_value("num.partitions"));
  layers.given = &given;
  EXPECT_EQ(layers.value("num.partitions"), "2");
  layers.cluster = &cluster;
  EXPECT_EQ(layers.value("num.partitions"), "3");
  layers.broker = &broker;
  EXPECT_EQ(layers.value("num.partitions"), "4");
  EXPECT_FALSE(layers.value("node.id"));
}

// One key in every place where it can be set. Empty: it is not set there.
struct Places {
  std::string key = "min.insync.replicas";
  std::string file = {};
  std::string controllers = {};
  std::string cluster = {};
  std::string stored = {};
  std::int16_t level = base::kLevelMax;

  template <class Use>
  auto with_layers(Use use) const {
    const auto layer = [&](const std::string& value) {
      return value.empty() ? Overrides{} : Overrides{{key, value}};
    };
    const Overrides of_broker = layer(stored);
    const Overrides of_cluster = layer(cluster);
    const Overrides told = {{key, controllers}};
    GivenValues given;
    if (!file.empty()) given[key] = {file, "file"};
    return use(BrokerLayers{&of_broker, &of_cluster, &told, &given, level});
  }
  std::string value() const {
    return with_layers([&](const BrokerLayers& layers) { return layers.value(key).value_or(""); });
  }
  std::size_t warnings() const { return with_layers(warnings_of_shared_keys).size(); }
};

// Goal: a broker's own min.insync.replicas is kept where it is the higher one, with a warning.
// Method: in its file and stored for it, against each source of the controllers' value.
TEST(BrokerLayers, OwnMinInSyncIsNeverLowered) {
  for (const Places& each : {Places{.file = "3"}, Places{.file = "3", .controllers = "2"},
                             Places{.stored = "3"}, Places{.cluster = "1", .stored = "3"}}) {
    EXPECT_EQ(each.value(), "3");
    EXPECT_EQ(each.warnings(), 1);
  }
  const Places overridden{.file = "3", .cluster = "1"};
  EXPECT_EQ(overridden.value(), "1");
  EXPECT_EQ(overridden.warnings(), 0);
  const Places lower{.file = "1", .controllers = "2"};
  EXPECT_EQ(lower.value(), "2");
  EXPECT_EQ(lower.warnings(), 1);
  EXPECT_EQ((Places{.file = "3", .controllers = "3"}).warnings(), 0);
  EXPECT_EQ((Places{.controllers = "1"}).warnings(), 0);
  EXPECT_EQ((Places{.controllers = "1", .level = base::kFirstLevel}).warnings(), 1);
}

// Goal: a leader never asks for fewer replicas than the controllers assume, as eligible leader
// replicas require. Method: every combination of values, for each number of replicas.
TEST(BrokerLayers, LeaderAsksForNoLessThanTheControllers) {
  const std::string values[] = {"", "1", "2", "3"};
  for (std::size_t pick = 0; pick < 512; ++pick) {
    const Places each{.file = values[pick % 4],
                      .controllers = values[pick / 4 % 4],
                      .cluster = values[pick / 16 % 4],
                      .stored = values[pick / 64 % 4],
                      .level = pick < 256 ? base::kFirstLevel : base::kLevelMax};
    const auto leaders = each.with_layers([](const BrokerLayers& layers) {
      return TopicConfig::resolve({}, layers).min_insync_replicas;
    });
    std::optional<std::int32_t> theirs;
    if (each.level == base::kFirstLevel) theirs = base::kFirstMinInSync;
    if (!each.controllers.empty()) theirs = std::stoi(each.controllers);
    if (!each.cluster.empty()) theirs = std::stoi(each.cluster);
    for (std::size_t replicas = 1; replicas <= 5; ++replicas)
      EXPECT_GE(base::min_in_sync(leaders, replicas, 0), base::min_in_sync(theirs, replicas, 0))
          << "combination " << pick << " with " << replicas << " replicas";
  }
}

// Goal: a broker syncs as often as it or the controllers want, and has no say in elections.
TEST(BrokerLayers, DurabilityIsTheStricterOneAndElectionsAreTheControllers) {
  const std::string key = "moldau.durability";
  EXPECT_EQ((Places{.key = key, .file = "fsync", .controllers = "replicated"}).value(), "fsync");
  EXPECT_EQ((Places{.key = key, .file = "replicated", .controllers = "interval"}).value(),
            "interval");
  EXPECT_EQ((Places{.key = key, .file = "interval"}).value(), "fsync");
  EXPECT_EQ((Places{.key = key, .file = "interval"}).warnings(), 1);
  EXPECT_EQ((Places{.key = key, .file = "fsync"}).warnings(), 0);
  const Places unclean{.key = "unclean.leader.election.enable", .file = "true"};
  EXPECT_EQ(unclean.value(), "false");
  EXPECT_EQ(unclean.warnings(), 1);
}

// Goal: what the first release started with still starts, with a warning that names the key.
TEST(BrokerConfig, DoubtfulValuesStartWithAWarning) {
  for (const auto& [key, value] : Overrides{{"log.retention.ms", "0"},
                                            {"log.retention.hours", "0"},
                                            {"log.cleaner.min.compaction.lag.ms", "2000"},
                                            {"moldau.cluster.id", "prod"}}) {
    const auto config = from({{key, value}, {"log.cleaner.max.compaction.lag.ms", "1000"}});
    ASSERT_TRUE(config) << key;
    EXPECT_FALSE(config->cluster_id);
    const auto warnings = warnings_at_start(config->given);
    ASSERT_EQ(warnings.size(), 1) << key;
    EXPECT_TRUE(warnings.front().starts_with("test: " + key)) << warnings.front();
  }
  const auto overridden = from({{"log.retention.ms", "1000"}, {"log.retention.hours", "0"}});
  EXPECT_TRUE(warnings_at_start(overridden->given).empty());
}

}  // namespace
}  // namespace config
