#include "common/admin/coverage.h"

#include <gmock/gmock.h>

namespace admin {
namespace {

client::Try<void> check(const std::vector<std::vector<std::int8_t>>& lists) {
  Coverage coverage;
  for (const auto& listed : lists) coverage.add(listed);
  return coverage.check("offsets");
}

// Goal: each partition must be in a list, and may be in two while its coordinator moves.
TEST(Coverage, NamesAPartitionThatNobodyHasListed) {
  EXPECT_TRUE(check({{1, 1, 0}, {0, 1, 1}}));
  const auto gap = check({{1, 0, 0}, {0, 0, 1}});
  ASSERT_FALSE(gap);
  EXPECT_THAT(gap.error().what, testing::HasSubstr("offsets-1"));
  EXPECT_TRUE(gap.error().retriable);
}

// Goal: lists from before and after a change of the partition count do not add up.
TEST(Coverage, RefusesDifferentPartitionCounts) { EXPECT_FALSE(check({{1, 1}, {0, 0, 1}})); }

// Goal: a broker that does not tell its partitions may have listed any of them.
TEST(Coverage, AcceptsBrokersThatDoNotTell) {
  EXPECT_TRUE(check({{1, 0}, {}}));
  EXPECT_TRUE(check({{}, {1, 0}}));
}

}  // namespace
}  // namespace admin
