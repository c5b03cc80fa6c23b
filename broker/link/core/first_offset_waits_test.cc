#include "broker/link/core/first_offset_waits.h"

#include <gtest/gtest.h>

#include <string>

namespace broker {
namespace {

// Goal: a group waits once for each topic, and not again while it keeps asking.
TEST(LinkFirstOffsetWaits, EndForEachGroupAndTopic) {
  FirstOffsetWaits waits;
  base::Instant now{};
  EXPECT_FALSE(waits.is_over("g", "t", now));
  now += FirstOffsetWaits::kWaitMax;
  EXPECT_FALSE(waits.is_over("g", "u", now));
  EXPECT_FALSE(waits.is_over("h", "t", now));
  for (int i = 0; i < 3; ++i, now += FirstOffsetWaits::kForgetAfter)
    EXPECT_TRUE(waits.is_over("g", "t", now));
  EXPECT_FALSE(waits.is_over("h", "t", now));
}

TEST(LinkFirstOffsetWaits, AreBounded) {
  FirstOffsetWaits waits;
  for (std::size_t i = 0; i < FirstOffsetWaits::kCountMax; ++i)
    ASSERT_FALSE(waits.is_over(std::to_string(i), "t", {}));
  EXPECT_TRUE(waits.is_over("g", "t", {}));
  EXPECT_FALSE(waits.is_over("0", "t", {}));
}

}  // namespace
}  // namespace broker
