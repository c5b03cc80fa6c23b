#include "broker/producer/refused_batches.h"

#include <gtest/gtest.h>

namespace broker {
namespace {

// Goal: later batches wait until the first refused one is back, and not for ever.
TEST(RefusedBatches, HoldBackLaterSequences) {
  RefusedBatches refused;
  const base::Instant now{};
  refused.note({}, 0, now);
  refused.note({}, 5, now);
  EXPECT_TRUE(refused.follows_refused({}, 5, now));
  EXPECT_FALSE(refused.follows_refused({.partition = 1}, 5, now));
  EXPECT_FALSE(refused.follows_refused({}, 0, now));
  EXPECT_FALSE(refused.follows_refused({}, 5, now));
  refused.note({}, 0, now);
  EXPECT_FALSE(refused.follows_refused({}, 5, now + RefusedBatches::kMemory));
}

// Goal: a refusal that finds no room still protects its batch.
TEST(RefusedBatches, HoldBackAllWhenFull) {
  RefusedBatches refused;
  const base::Instant now{};
  for (std::int32_t i = 0; i < 1000; ++i) refused.note({.partition = i}, 0, now);
  EXPECT_TRUE(refused.follows_refused({.partition = 999}, 5, now));
  EXPECT_FALSE(refused.follows_refused({.partition = 999}, 5, now + RefusedBatches::kMemory));
  EXPECT_TRUE(refused.empty());
}

}  // namespace
}  // namespace broker
