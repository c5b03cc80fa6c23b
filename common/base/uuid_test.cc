#include "common/base/uuid.h"

#include <gtest/gtest.h>

#include "common/base/timed_uuid.h"

namespace base {
namespace {

// Goal: text and value agree both ways, and wrong text is refused.
TEST(Uuid, RoundTripsThroughText) {
  Random random(1);
  for (int i = 0; i < 1'000; ++i) {
    const Uuid id = Uuid::random(random);
    const std::string text = id.to_string();
    EXPECT_EQ(text.size(), 22u);
    EXPECT_NE(text.front(), '-');
    EXPECT_EQ(Uuid::parse(text), id);
  }
  EXPECT_EQ(Uuid{}.to_string(), "AAAAAAAAAAAAAAAAAAAAAA");
  EXPECT_EQ((Uuid{0xfbff000000000000, 1}.to_string()), "-_8AAAAAAAAAAAAAAAAAAQ");
  EXPECT_FALSE(Uuid::parse("short"));
  EXPECT_FALSE(Uuid::parse("AAAAAAAAAAAAAAAAAAAAA*"));
}

// Goal: timed IDs of the same millisecond differ, and keep their time when they are signed. Random
// IDs have no time.
TEST(Uuid, TimedOneTellsItsTime) {
  constexpr WallMs kNow = 1'800'000'000'123;
  Random random(1);
  Uuid last;
  for (int i = 0; i < 1000; ++i) {
    const Uuid untimed = Uuid::random(random);
    const Uuid id = timed_uuid(kNow, random);
    EXPECT_EQ(time_of(untimed), std::nullopt);
    EXPECT_EQ(time_of(id.signed_by(untimed)), kNow);
    EXPECT_NE(id, last);
    last = id;
  }
}

}  // namespace
}  // namespace base
