#include "broker/shell/awaited.h"

#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <optional>

namespace broker::shell {
namespace {

// Goal: a scrape gets an answer that has arrived, survives one that is late, and does not wait for
// one that cannot come. Method: call the callback at once, after the deadline, and never.
TEST(Awaited, EndsWithOrWithoutAnAnswer) {
  const auto now = std::chrono::steady_clock::now();
  EXPECT_EQ(Awaited<int>::from([](const auto& done) { done(7); }).until(now), 7);
  std::function<void(int)> late;
  EXPECT_EQ(Awaited<int>::from([&](const auto& done) { late = done; }).until(now), std::nullopt);
  late(7);
  auto dropped = Awaited<int>::from([](const auto&) {});
  EXPECT_EQ(dropped.until(now + std::chrono::hours(1)), std::nullopt);
}

}  // namespace
}  // namespace broker::shell
