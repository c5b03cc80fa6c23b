#include "common/config/share_group_config.h"

#include <gtest/gtest.h>

#include <utility>

#include "common/config/broker_config_warnings.h"
#include "common/config/load/yaml_config.h"

namespace config {
namespace {

// Goal: a group has Kafka's defaults, and the broker's and its own values override them in turn.
TEST(ShareGroupConfig, FallsBackFromGroupToBroker) {
  ShareGroupConfig expected{.session_timeout_ms = 45'000,
                            .heartbeat_interval_ms = 5'000,
                            .record_lock_duration_ms = 30'000,
                            .delivery_count_limit = 5,
                            .record_locks_max = 2'000,
                            .renew_enabled = true,
                            .redelivery_multiplier = 2,
                            .redelivery_delay_max_ms = 300'000,
                            .dead_letter_topic_prefix = "dlq."};
  EXPECT_EQ(ShareGroupConfig::resolve({}, {}), expected);

  const GivenValues given = {{"group.share.delivery.count.limit", {"3", "test"}},
                             {"group.share.record.lock.duration.ms", {"20000", "test"}}};
  const Overrides cluster = {{"errors.deadletterqueue.auto.create.topics.enable", "TRUE"}};
  const Overrides group = {{"share.record.lock.duration.ms", "16000"},
                           {"share.partition.max.record.locks", "9000"},
                           {"share.isolation.level", "read_committed"},
                           {"share.auto.offset.reset", "earliest"},
                           {"moldau.share.redelivery.delay.multiplier", "not a number"},
                           {"errors.deadletterqueue.topic.name", "dlq.jobs"}};
  expected.delivery_count_limit = 3;
  expected.record_lock_duration_ms = 16'000;
  expected.record_locks_max = 4'000;
  expected.read_committed = true;
  expected.offset_reset.kind = ShareOffsetReset::Kind::kEarliest;
  expected.dead_letter_topic = "dlq.jobs";
  expected.dead_letter_auto_create = true;
  EXPECT_EQ(ShareGroupConfig::resolve(group, {.cluster = &cluster, .given = &given}), expected);
}

// Goal: by_duration accepts the durations of ISO 8601 that Kafka documents, and nothing else.
TEST(ShareOffsetReset, ParsesDurations) {
  const std::pair<const char*, std::int64_t> cases[] = {{"PT1H", 3'600'000},
                                                        {"P2D", 172'800'000},
                                                        {"p1dt1h1m1.5s", 90'061'500},
                                                        {"PT0S", 0},
                                                        {"", -1},
                                                        {"P", -1},
                                                        {"PT", -1},
                                                        {"P1DT", -1},
                                                        {"PT-1H", -1},
                                                        {"PT1.5H", -1},
                                                        {"PT1S1M", -1},
                                                        {"P1Y", -1},
                                                        {"PTS", -1},
                                                        {"PT1.2.3S", -1},
                                                        {"P99999999999999999999D", -1}};
  for (const auto& [text, expected] : cases) {
    const auto parsed = ShareOffsetReset::parse(std::string("by_duration:") + text);
    EXPECT_EQ(parsed ? parsed->duration_ms : -1, expected) << text;
  }
  EXPECT_FALSE(validate(Resource::kGroup, {{"share.auto.offset.reset", "none"}}));
}

// Goal: the delay grows with each attempt up to its maximum, and does not overflow.
TEST(ShareGroupConfig, DelaysGrowUpToTheMaximum) {
  ShareGroupConfig config{
      .redelivery_delay_ms = 100, .redelivery_multiplier = 3, .redelivery_delay_max_ms = 1'000};
  for (const auto& [count, delay] : {std::pair(1, 100), {2, 300}, {4, 1'000}, {32'767, 1'000}})
    EXPECT_EQ(config.redelivery_delay_after(count), delay) << count;
  config.redelivery_delay_ms = 0;
  EXPECT_EQ(config.redelivery_delay_after(32'767), 0);
}

// Goal: a group's value outside the broker's bounds is refused with the name of the bound.
TEST(ShareGroupConfig, NamesTheViolatedBound) {
  EXPECT_TRUE(check_share_group({{"share.delivery.count.limit", "10"}}, {}));
  const auto refused = check_share_group({{"share.delivery.count.limit", "11"}}, {});
  ASSERT_FALSE(refused);
  EXPECT_TRUE(refused.error().message.contains("group.share.max.delivery.count.limit"));
  EXPECT_FALSE(validate(Resource::kGroup, {{"errors.deadletterqueue.topic.name", "__dead"}}));
}

// Goal: a file whose share keys an earlier release ignored still starts. Method: load one with an
// invalid value and with a value outside the bounds.
TEST(ShareGroupConfig, FormerlyIgnoredValuesStartWithAWarning) {
  const Loaded loaded = read_settings(
      {.file_name = "server.properties",
       .file_text = "group.share.max.size=5000\ngroup.share.session.timeout.ms=9000\n"});
  EXPECT_TRUE(loaded.errors.empty());
  ASSERT_EQ(loaded.notes.size(), 1);
  EXPECT_TRUE(loaded.notes[0].contains("group.share.max.size"));
  const auto config = BrokerConfig::from(loaded.values);
  ASSERT_TRUE(config);
  EXPECT_EQ(config->group_share_max_size, 200);
  const auto warnings = warnings_at_start(config->given);
  ASSERT_EQ(warnings.size(), 1);
  EXPECT_TRUE(warnings[0].contains("group.share.min.session.timeout.ms"));
}

// Goal: only the values that earlier releases refused need feature version 8.
TEST(ShareGroupConfig, DefaultsNeedNoFeatureVersion) {
  EXPECT_EQ(level_of(Resource::kGroup, "share.auto.offset.reset", "latest"), base::kFirstLevel);
  EXPECT_EQ(level_of(Resource::kGroup, "share.auto.offset.reset", "earliest"), base::kQueueLevel);
  EXPECT_EQ(level_of(Resource::kGroup, "moldau.share.redelivery.delay.ms", "0"), base::kQueueLevel);
}

}  // namespace
}  // namespace config
