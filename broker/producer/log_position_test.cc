// The order and the stored form of positions in a log.
#include "broker/producer/log_position.h"

#include <gtest/gtest.h>

namespace broker {
namespace {

base::Bytes position(std::uint64_t topic, std::int32_t epoch, std::int64_t offset,
                     std::int32_t sequence = -1) {
  return log_position({.high = topic}, base::LeaderEpoch(epoch), base::Offset(offset), sequence);
}

// Goal: a later leader's record comes later, even at a lower offset.
TEST(LogPosition, OrdersByLeaderEpochAndThenByOffset) {
  EXPECT_TRUE(is_before(position(1, 2, 255), position(1, 2, 256)));
  EXPECT_TRUE(is_before(position(1, 127, 900), position(1, 128, 5)));
  EXPECT_FALSE(is_before(position(1, 3, 5), position(1, 2, 900)));
  EXPECT_FALSE(is_before(position(1, 2, 5), position(1, 2, 5)));
}

// Goal: a later record never counts as earlier because restored controllers have lowered the epoch.
TEST(LogPosition, NeedsTheSequenceToAgree) {
  EXPECT_TRUE(is_before(position(1, 2, 4, 7), position(1, 12, 9, 7)));
  EXPECT_TRUE(is_before(position(1, 2, 4, INT32_MAX), position(1, 12, 9, 0)));
  EXPECT_FALSE(is_before(position(1, 2, 4, 8), position(1, 12, 9, 7)));
  EXPECT_FALSE(is_before(position(1, 2, 4, 0), position(1, 12, 9, INT32_MAX)));
  EXPECT_FALSE(is_before(position(1, 2, 4, 0), position(1, 12, 9, -1)));
}

// Goal: a topic that was created again owes nothing to the aborts in its predecessor.
TEST(LogPosition, IgnoresOtherTopicsAndOtherBytes) {
  EXPECT_FALSE(is_before(position(1, 0, 0), position(2, 9, 9)));
  base::Bytes shortened = position(1, 9, 9);
  shortened.pop_back();
  EXPECT_FALSE(is_before(position(1, 0, 0), shortened));
  EXPECT_FALSE(is_before(position(1, 0, 0), {}));
}

}  // namespace
}  // namespace broker
