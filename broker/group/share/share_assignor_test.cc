#include "broker/group/share/share_assignor.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "common/base/random.h"

namespace broker::group {
namespace {

constexpr base::Uuid kFirstQueue{1, 1};
constexpr base::Uuid kSecondQueue{1, 2};

void expect_even_shares(const std::vector<Partitions>& shares, std::size_t partition_count) {
  std::map<PartitionId, std::size_t> holders;
  for (const Partitions& share : shares) {
    for (const PartitionId& at : share) ++holders[at];
  }
  ASSERT_EQ(holders.size(), partition_count);
  const std::size_t sharing = (shares.size() + partition_count - 1) / partition_count;
  for (const auto& [at, count] : holders) ASSERT_EQ(count, sharing);
  const auto [least, most] = std::ranges::minmax(shares, {}, &Partitions::size);
  ASSERT_GE(least.size(), 1U);
  ASSERT_LE(most.size() - least.size(), 1U);
}

// Goal: whatever the members had before, the assignment is even, and repeating it changes nothing.
// Method: members come and go and the topic grows at random, each step starting from the last.
TEST(ShareAssignor, IsEvenAndStableAfterAnyChange) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    base::Random random(seed);
    AssignablePartitions assignable{{kFirstQueue, {0}}};
    std::vector<ShareSubscriber> members{{.topics = {kFirstQueue}}};
    for (int step = 0; step < 30; ++step) {
      auto& partitions = assignable[kFirstQueue];
      if (random.chance(1, 4)) partitions.insert(*partitions.rbegin() + 1);
      if (random.chance(1, 2)) members.push_back({.topics = {kFirstQueue}});
      if (random.chance(1, 4) && members.size() > 1) {
        members.erase(members.begin() + static_cast<std::ptrdiff_t>(random.below(members.size())));
      }
      const auto shares = assign_shares(members, assignable);
      ASSERT_NO_FATAL_FAILURE(expect_even_shares(shares, partitions.size())) << "seed " << seed;
      for (std::size_t i = 0; i < members.size(); ++i) members[i].current = shares[i];
      ASSERT_EQ(assign_shares(members, assignable), shares) << "seed " << seed;
    }
  }
}

// Goal: a new member takes partitions from the others, and nothing else moves.
TEST(ShareAssignor, MovesOnlyWhatANewMemberNeeds) {
  const AssignablePartitions assignable{{kFirstQueue, {0, 1, 2, 3, 4, 5}}};
  std::vector<ShareSubscriber> members(2, {.topics = {kFirstQueue}});
  const auto before = assign_shares(members, assignable);
  members = {{{kFirstQueue}, {}}, {{kFirstQueue}, before[0]}, {{kFirstQueue}, before[1]}};
  const auto after = assign_shares(members, assignable);
  expect_even_shares(after, 6);
  EXPECT_TRUE(std::ranges::includes(before[0], after[1]));
  EXPECT_TRUE(std::ranges::includes(before[1], after[2]));
}

// Goal: members get only partitions of their own topics, and a topic without any harms nobody.
TEST(ShareAssignor, FollowsDifferentSubscriptions) {
  const base::Uuid empty{1, 3};
  const auto shares = assign_shares(
      {{{kFirstQueue}, {{kSecondQueue, 0}}}, {{kFirstQueue, kSecondQueue}, {}}, {{empty}, {}}},
      {{kFirstQueue, {0}}, {kSecondQueue, {0}}, {empty, {}}});
  const std::vector<Partitions> expected{
      {{kFirstQueue, 0}}, {{kFirstQueue, 0}, {kSecondQueue, 0}}, {}};
  EXPECT_EQ(shares, expected);
}

}  // namespace
}  // namespace broker::group
