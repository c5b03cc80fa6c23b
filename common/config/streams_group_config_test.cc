#include "common/config/streams_group_config.h"

#include <gtest/gtest.h>

namespace config {
namespace {

// Goal: a group has Kafka's defaults, and the broker's and its own values override them in turn.
TEST(StreamsGroupConfig, FallsBackFromGroupToBroker) {
  StreamsGroupConfig expected{.session_timeout_ms = 45'000,
                              .heartbeat_interval_ms = 5'000,
                              .initial_rebalance_delay_ms = 3'000,
                              .warmup_replicas = 2,
                              .task_offset_interval_ms = 60'000,
                              .acceptable_recovery_lag = 10'000};
  EXPECT_EQ(StreamsGroupConfig::resolve({}, {}), expected);

  const GivenValues given = {{"group.streams.acceptable.recovery.lag", {"5000000000", "test"}},
                             {"group.streams.rack.aware.assignment.tags", {"zone, host", "test"}}};
  const Overrides group = {{"streams.num.standby.replicas", "7"},
                           {"streams.task.offset.interval.ms", "1"}};
  expected.acceptable_recovery_lag = 5'000'000'000;
  expected.rack_aware_tags = {"zone", "host"};
  expected.standby_replicas = 2;
  expected.task_offset_interval_ms = 15'000;
  EXPECT_EQ(StreamsGroupConfig::resolve(group, {.given = &given}), expected);
}

// Goal: a config with only one bound is checked against that one.
TEST(StreamsGroupConfig, ChecksOneSidedBounds) {
  EXPECT_TRUE(check_streams_groups({}));
  EXPECT_TRUE(check_streams_group({{"streams.task.offset.interval.ms", "2147483647"}}, {}));
  EXPECT_FALSE(check_streams_group({{"streams.task.offset.interval.ms", "14999"}}, {}));
  EXPECT_TRUE(check_streams_group({{"streams.num.standby.replicas", "0"}}, {}));
  EXPECT_FALSE(check_streams_group({{"streams.num.standby.replicas", "3"}}, {}));
}

}  // namespace
}  // namespace config
