#include "cli/command/cluster/top_rates.h"

#include <gmock/gmock.h>

#include <cmath>

namespace cli {
namespace {

// Goal: the rates of several brokers add up by row, and a new row counts from zero.
TEST(TopRates, AddUpOverBrokers) {
  const std::vector<std::string> a{"a"};
  const std::vector<std::string> b{"b"};
  TrafficByRow rates;
  const Traffic sum =
      add_rates({{a, {.bytes_in = 30, .bytes_out = 8}}, {b, {.bytes_in = 4, .operations = 6}}},
                {{a, {.bytes_in = 10}}}, 2, rates);
  EXPECT_EQ(sum.bytes_in, 12);
  EXPECT_EQ(sum.bytes_out, 4);
  EXPECT_EQ(sum.operations, 3);
  EXPECT_EQ(add_rates({{a, {.bytes_in = 5}}}, {}, 1, rates).bytes_in, 5);
  EXPECT_EQ(rates[a].bytes_in, 15);
  EXPECT_EQ(rates[b].bytes_in, 2);
}

// Goal: a broker that has restarted shows no negative rate.
TEST(TopRates, IgnoreCountersThatWereReset) {
  const std::vector<std::string> a{"a"};
  TrafficByRow rates;
  EXPECT_EQ(add_rates({{a, {.bytes_in = 1}}}, {{a, {.bytes_in = 900}}}, 1, rates).bytes_in, 0);
}

// Goal: only a disk whose logs grow is predicted to fill up.
TEST(TopRates, ExtrapolateGrowth) {
  const DiskUsage now{.log_bytes = 200, .free_bytes = 4800};
  EXPECT_DOUBLE_EQ(days_until_full(now, {.log_bytes = 100}, 3600), 2);
  EXPECT_TRUE(std::isinf(days_until_full(now, now, 3600)));
  EXPECT_TRUE(std::isinf(days_until_full(now, {.log_bytes = 300}, 3600)));
}

// Goal: an application is not hidden because its ID resembles a broker's.
TEST(TopRates, RecognizeInternalClients) {
  for (const char* id : {"moldau-top", "broker-1-fetcher", "broker-12-txn"})
    EXPECT_TRUE(is_internal_client(id)) << id;
  for (const char* id : {"moldau-cli", "broker-audit", "price-fetcher"})
    EXPECT_FALSE(is_internal_client(id)) << id;
}

}  // namespace
}  // namespace cli
