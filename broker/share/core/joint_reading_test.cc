#include "broker/share/core/joint_reading.h"

#include <gtest/gtest.h>

namespace broker::share {
namespace {

constexpr Allowance kWholeResponse{.records = 10, .bytes = 1000};

// Goal: two parts that have selected with the same room cannot both use it.
TEST(JointReading, RefusesAnOutdatedSelection) {
  JointReading reading(kWholeResponse, 2);
  EXPECT_TRUE(reading.take(0, kWholeResponse, {6, 100}, false));
  EXPECT_FALSE(reading.take(1, kWholeResponse, {6, 100}, false));
  const Allowance rest{.records = 4, .bytes = 900, .is_first = false};
  EXPECT_EQ(reading.left(), rest);
  EXPECT_TRUE(reading.take(1, rest, {6, 100}, false));
  EXPECT_EQ(reading.left().records, 0);
}

// Goal: nothing joins the last bytes, or a record that must be delivered alone.
TEST(JointReading, IsFullAfterAllBytesOrAnIsolatedRecord) {
  for (const bool is_isolated : {false, true}) {
    JointReading reading(kWholeResponse, 2);
    reading.take(0, kWholeResponse, {1, is_isolated ? 1 : 1000}, is_isolated);
    EXPECT_EQ(reading.left().records, 0);
  }
}

// Goal: a request starts over only once it has no records, and then waits only if it is undivided.
TEST(JointReading, StartsOverWithoutRecords) {
  JointReading reading(kWholeResponse, 2);
  reading.take(0, reading.left(), {1, 1}, false);
  reading.take(1, reading.left(), {1, 1}, false);
  EXPECT_TRUE(reading.reach(JointReading::Phase::kOver));
  EXPECT_FALSE(reading.reach(JointReading::Phase::kDue));
  EXPECT_FALSE(reading.give_back(0));
  EXPECT_EQ(reading.left().records, 8);
  EXPECT_TRUE(reading.give_back(1));
  EXPECT_EQ(reading.left(), kWholeResponse);
  EXPECT_EQ(reading.phase(), JointReading::Phase::kDue);

  JointReading undivided(kWholeResponse, 1);
  undivided.reach(JointReading::Phase::kOver);
  EXPECT_TRUE(undivided.give_back(0));
  EXPECT_EQ(undivided.phase(), JointReading::Phase::kWaiting);
}

}  // namespace
}  // namespace broker::share
