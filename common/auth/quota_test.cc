// How long clients wait.
#include "common/auth/quota.h"

#include <gtest/gtest.h>

namespace auth {
namespace {

using namespace std::chrono_literals;

// Goal: Kafka's arithmetic. Method: sums worked out by hand.
TEST(Quota, WaitsUntilTheRateIsDown) {
  const base::Instant start(100s);
  SampledRate rate({});
  rate.add(1000, start);
  EXPECT_EQ(rate.wait(100, start), 0ms);
  rate.add(500, start + 2300ms);
  EXPECT_EQ(rate.wait(100, start + 2300ms), 15s - 10300ms);
  EXPECT_EQ(rate.total(start + 11s), 500);
  TokenBucket bucket({});
  EXPECT_EQ(bucket.take(110, 10, start), 0s);
  EXPECT_EQ(bucket.take(50, 10, start + 1s), 4s);
  EXPECT_EQ(bucket.take(120, 10, start + 1h), 1s);
}

// Goal: who always waits as told gets its rate. Method: ten minutes of it.
TEST(Quota, HoldsAGreedyClientToItsRate) {
  SampledRate rate({});
  double sent = 0;
  for (base::Instant now; now < base::Instant(600s); now += 1ms + rate.wait(1000, now)) {
    rate.add(100, now);
    sent += 100;
  }
  EXPECT_NEAR(sent / 600, 1000, 50);
}

}  // namespace
}  // namespace auth
