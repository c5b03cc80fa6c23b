#include "broker/node/zone_traffic.h"

#include <gtest/gtest.h>

namespace broker {
namespace {

using Cause = ZoneTraffic::Cause;
using Consumers = std::vector<std::pair<std::string, double>>;

base::Instant at(int seconds) { return base::Instant(std::chrono::seconds(3000 + seconds)); }

ZoneTraffic::Rates rates_of(const ZoneTraffic& traffic, int seconds) {
  ZoneTraffic::Rates rates;
  traffic.add_rates_to(rates, at(seconds));
  return rates;
}

// Goal: a zone is known only if both ends have a rack.
TEST(ZoneTraffic, NeedsBothRacks) {
  EXPECT_EQ(zone_of("a", "a"), Zone::kSame);
  EXPECT_EQ(zone_of("b", "a"), Zone::kOther);
  EXPECT_EQ(zone_of("", "a"), Zone::kUnknown);
  EXPECT_EQ(zone_of("a", ""), Zone::kUnknown);
  EXPECT_EQ(zone_of("", ""), Zone::kUnknown);
}

// Goal: a steady load has its true rate at any time of a window. When it ends, the rates and the
// names go away, and the total stays.
TEST(ZoneTraffic, RatesFollowTheLoad) {
  constexpr std::size_t kFlow = 3;
  ZoneTraffic traffic;
  for (int second = 0; second < 200; ++second) {
    if (second >= 30) {
      const auto rates = rates_of(traffic, second);
      EXPECT_DOUBLE_EQ(rates.flows[kFlow], 1000) << second;
      EXPECT_DOUBLE_EQ(rates.consumers.at("billing"), 1000) << second;
      EXPECT_EQ(rates.flows[0], 0);
    }
    traffic.add(Cause::kConsume, Zone::kUnknown, 1000, at(second));
    traffic.add_consumer_without_rack("billing", 1000, at(second));
  }
  EXPECT_EQ(rates_of(traffic, 240).flows[kFlow], 0);
  EXPECT_TRUE(rates_of(traffic, 240).consumers.empty());
  EXPECT_EQ(traffic.total(ZoneTraffic::kFlows[kFlow]).value(), 200'000u);
}

// Goal: many client IDs fill a bounded table, of which the busiest are reported. One that found no
// room gets it in the next window.
TEST(ZoneTraffic, BoundsTheConsumers) {
  ZoneTraffic traffic;
  for (std::uint64_t i = 0; i < 1000; ++i)
    traffic.add_consumer_without_rack(std::to_string(i), 30 * i, at(0));
  const auto rates = rates_of(traffic, 0);
  EXPECT_EQ(rates.consumers.size(), ZoneTraffic::kWindowConsumersMax);
  ASSERT_EQ(rates.busiest_consumers().size(), ZoneTraffic::kReportedConsumersMax);
  EXPECT_EQ(rates.busiest_consumers().front(), Consumers::value_type("255", 255));
  traffic.add_consumer_without_rack("999", 30'000, at(30));
  EXPECT_EQ(rates_of(traffic, 30).busiest_consumers().front().first, "999");
}

// Goal: client IDs that are the same once they are cut and cleaned are one consumer, also across
// reactors, because Prometheus refuses a series that appears twice.
TEST(ZoneTraffic, MergesClientIdsThatLookAlike) {
  const std::string longest(ZoneTraffic::kClientIdBytesMax, 'x');
  ZoneTraffic one;
  ZoneTraffic other;
  one.add_consumer_without_rack("a\xFF", 30, at(0));
  other.add_consumer_without_rack("a\n", 30, at(0));
  one.add_consumer_without_rack(longest + "1", 60, at(0));
  one.add_consumer_without_rack(longest + "2", 60, at(0));
  auto rates = rates_of(one, 0);
  other.add_rates_to(rates, at(0));
  EXPECT_EQ(rates.busiest_consumers(), (Consumers{{longest, 4}, {"a?", 2}}));
}

}  // namespace
}  // namespace broker
