// How long clients wait.
#include "common/auth/quota.h"

#include <gtest/gtest.h>

#include <cmath>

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

// Goal: quotas apply in the order that Kafka documents. Method: list them.
TEST(Quota, EntitiesAreInOrderOfPrecedence) {
  std::string order;
  for (const QuotaEntity& each : entities_of("u", "c")) order += each.to_string() + "; ";
  EXPECT_EQ(order,
            "user u, client-id c; user u, client-id <default>; user u; "
            "user <default>, client-id c; user <default>, client-id <default>; user <default>; "
            "client-id c; client-id <default>; ");
}

// Goal: a quota that could not be enforced is rejected. Method: both sides of each rule.
TEST(Quota, ValidatesEntitiesAndValues) {
  const QuotaKey bytes{.entity = {.user = "u"}, .kind = QuotaKind::kProduce};
  const QuotaKey connections{.entity = {.ip = "::1"}, .kind = QuotaKind::kConnection};
  EXPECT_FALSE(bytes.why_invalid(1e10));
  EXPECT_FALSE(bytes.why_invalid(std::nullopt));
  for (const double value : {0.0, -1.0, 0.5, 1e19, std::nan("")})
    EXPECT_TRUE(bytes.why_invalid(value)) << value;
  EXPECT_FALSE((QuotaKey{.entity = {.user = "u"}, .kind = QuotaKind::kRequest}.why_invalid(0.5)));
  EXPECT_FALSE(connections.why_invalid(1));
  EXPECT_TRUE(connections.why_invalid(1e10));
  for (const QuotaEntity& entity :
       {QuotaEntity{}, QuotaEntity{.user = "u"}, QuotaEntity{.ip = "host"},
        QuotaEntity{.user = "u", .ip = "::1"}}) {
    EXPECT_TRUE((QuotaKey{.entity = entity, .kind = QuotaKind::kConnection}.why_invalid(1)))
        << entity.to_string();
  }
}

// Goal: a throttle time fits the protocol's 32 bits. Method: a huge amount at a tiny limit.
TEST(Quota, ThrottleTimeIsBounded) {
  SampledRate rate({});
  rate.add(1e18, {});
  EXPECT_EQ(rate.wait(1e-9, {}), std::chrono::milliseconds(INT32_MAX));
}

}  // namespace
}  // namespace auth
