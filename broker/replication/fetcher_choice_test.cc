#include "broker/replication/fetcher_choice.h"

#include <gtest/gtest.h>

#include <vector>

namespace broker {
namespace {

constexpr base::Uuid kChosenTopic{1, 1};

// Goal: all fetchers get equally many partitions, also if the brokers' number divides theirs.
TEST(FetcherChoice, SpreadsEvenlySpacedPartitions) {
  FetcherChoice choice;
  std::vector<std::vector<int>> counts(3, std::vector<int>(15));
  for (std::int32_t index = 0; index < 90; ++index) {
    auto& of_leader = counts.at(static_cast<std::size_t>(index % 3));
    ++of_leader.at(choice.of(kChosenTopic, index, base::BrokerId(index % 3), 15));
  }
  EXPECT_EQ(counts, std::vector(3, std::vector(15, 2)));
}

// Goal: a partition keeps its fetcher through other leaders and counts, until it is forgotten.
TEST(FetcherChoice, KeepsAChoiceUntilItIsForgotten) {
  FetcherChoice choice;
  const base::BrokerId leader(1);
  for (std::int32_t index = 0; index < 4; ++index) choice.of(kChosenTopic, index, leader, 8);
  EXPECT_EQ(choice.of(kChosenTopic, 2, base::BrokerId(2), 8), 0U);
  EXPECT_EQ(choice.of(kChosenTopic, 2, leader, 1), 2U);
  choice.forget(kChosenTopic, 2, 3);
  EXPECT_EQ(choice.of(kChosenTopic, 1, leader, 8), 1U);
  EXPECT_EQ(choice.of(kChosenTopic, 2, leader, 8), 4U);
  EXPECT_EQ(choice.of(kChosenTopic, 3, leader, 8), 3U);
}

}  // namespace
}  // namespace broker
