#include "broker/share/queue_gauges.h"

#include <gtest/gtest.h>

#include "broker/share/core/limits.h"

namespace broker::share {
namespace {

// Goal: a queue has one series, whose counters do not fall when one reactor leaves it. They end
// some time after the last reactor has.
TEST(QueueSums, JoinTheReactorsOfAQueue) {
  QueueSums sums;
  base::Instant now{};
  sums.publish(1, {{.group = "g", .partitions = 1, .oldest_age_ms = 9, .rejected = 5}}, now);
  sums.publish(2, {{.group = "g", .partitions = 2, .oldest_age_ms = 4, .rejected = 1}}, now);
  ASSERT_EQ(sums.all(now).size(), 1U);
  EXPECT_EQ(sums.all(now)[0].group, "g");
  EXPECT_EQ(sums.all(now)[0].partitions, 3);
  EXPECT_EQ(sums.all(now)[0].oldest_age_ms, 9);
  sums.publish(1, {}, now);
  for (int i = 0; i < 4; ++i) {
    now += limits::kDroppedKeptFor / 2;
    sums.publish(2, {{.group = "g", .partitions = 2}}, now);
    EXPECT_EQ(sums.all(now).at(0).rejected, 6);
  }
  sums.publish(2, {{.group = "g", .rejected = 1}}, now);
  EXPECT_EQ(sums.all(now).at(0).partitions, 0);
  EXPECT_EQ(sums.all(now).at(0).rejected, 7);
  EXPECT_TRUE(sums.all(now + limits::kDroppedKeptFor).empty());
}

}  // namespace
}  // namespace broker::share
