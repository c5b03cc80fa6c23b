// These tests are in a shell, because they start threads.
#include "broker/membership/published.h"

#include <gtest/gtest.h>

#include <thread>
#include <vector>

namespace broker {
namespace {

// Goal: threads share no reference count, and an idle thread does not keep a former value alive.
TEST(Published, CountsReferencesByThread) {
  auto first = std::make_shared<const int>(1);
  const std::weak_ptr<const int> weak = first;
  Published<int> published(std::move(first));
  auto here = published.load();
  const auto owners = here.use_count();
  std::shared_ptr<const int> there;
  std::thread([&] { there = published.load(); }).join();
  EXPECT_EQ(here, there);
  EXPECT_EQ(here.use_count(), owners);
  published.store(std::make_shared<const int>(2));
  EXPECT_EQ(*published.load(), 2);
  here = nullptr;
  EXPECT_FALSE(weak.expired());
  there = nullptr;
  EXPECT_TRUE(weak.expired());
}

// Goal: no thread gets an earlier value than any thread has seen. Method: readers tell each other
// what they have seen while the value rises.
TEST(Published, NeverGoesBack) {
  constexpr int kLast = 5'000;
  Published<int> published(std::make_shared<const int>(0));
  std::atomic<int> seen{0};
  const auto read = [&] {
    for (int value = 0; value < kLast; seen = value) {
      const int earlier = seen;
      value = *published.load();
      ASSERT_GE(value, earlier);
    }
  };
  std::vector<std::jthread> readers(3);
  for (auto& each : readers) each = std::jthread(read);
  for (int value = 1; value <= kLast; ++value) published.store(std::make_shared<const int>(value));
}

}  // namespace
}  // namespace broker
