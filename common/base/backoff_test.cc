#include "common/base/backoff.h"

#include <gtest/gtest.h>

namespace base {
namespace {

using namespace std::chrono_literals;

// Goal: pauses double, stop at the limit, and begin again after a success. Method: a table.
TEST(Backoff, DoublesUpToItsLimit) {
  Backoff backoff(100ms, 1s);
  for (const Duration pause : {100ms, 200ms, 400ms, 800ms, 1000ms, 1000ms}) {
    EXPECT_EQ(backoff.next(), pause);
  }
  EXPECT_EQ(backoff.failures(), 6);
  backoff.reset();
  EXPECT_EQ(backoff.next(), 100ms);
}

// Goal: who failed together comes back apart, never sooner than the pause. Method: many draws.
TEST(Backoff, SpreadsOverAQuarterMore) {
  Random random(1);
  Duration least = 1h;
  Duration most{};
  for (int i = 0; i < 1000; ++i) {
    const Duration pause = spread(100ms, random);
    least = std::min(least, pause);
    most = std::max(most, pause);
  }
  EXPECT_GE(least, 100ms);
  EXPECT_LT(least, 102ms);
  EXPECT_LE(most, 125ms);
  EXPECT_GT(most, 124ms);
}

// Goal: a long row of failures does not overflow.
TEST(Backoff, EndlessFailuresStayAtTheLimit) {
  EXPECT_EQ(doubled(1ms, std::uint64_t{1} << 40, 10s), Duration(10s));
}

}  // namespace
}  // namespace base
