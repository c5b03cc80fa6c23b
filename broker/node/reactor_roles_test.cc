#include "broker/node/reactor_roles.h"

#include <gtest/gtest.h>

namespace broker {
namespace {

// Goal: a small machine uses every reactor, and sends no further requests or messages.
TEST(ReactorRoles, SmallMachinesDivideNothing) {
  for (std::size_t reactors = 1; reactors <= 4; ++reactors) {
    EXPECT_EQ(serving_reactor_count(reactors), reactors);
    EXPECT_EQ(default_fetchers_per_leader(reactors, 3), 1U);
    EXPECT_EQ(reactors_per_share_group(reactors), 1U);
  }
  EXPECT_EQ(default_fetchers_per_leader(2, 1), 1U);
  EXPECT_EQ(default_fetchers_per_leader(2, 2), 1U);
}

// Goal: up to 32 reactors, none gets more than twice its share of one group's partitions.
TEST(ReactorRoles, AShareGroupUsesHalfOfALargeMachine) {
  for (std::size_t reactors = 8; reactors <= 32; reactors += 2) {
    EXPECT_EQ(2 * reactors_per_share_group(reactors), reactors);
    EXPECT_LE(reactors_per_share_group(reactors), serving_reactor_count(reactors));
  }
  EXPECT_EQ(reactors_per_share_group(128), 16U);
}

// Goal: no reactor gets more than twice its share of the fetchers, which are placed in turn.
// Method: all sizes of large machines and clusters.
TEST(ReactorRoles, FetchersCoverTheServingReactors) {
  for (std::size_t reactors = 8; reactors <= 128; ++reactors) {
    const std::size_t serving = serving_reactor_count(reactors);
    for (std::size_t brokers = 2; brokers <= 200; ++brokers) {
      const std::size_t fetchers = default_fetchers_per_leader(reactors, brokers) * (brokers - 1);
      const std::size_t most = (fetchers + serving - 1) / serving;
      EXPECT_LE(most * reactors, 2 * fetchers) << reactors << " reactors, " << brokers;
      EXPECT_LE(fetchers, std::max(serving, brokers - 1));
    }
  }
}

}  // namespace
}  // namespace broker
