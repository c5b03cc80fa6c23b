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

// Goal: a producer that has aborted does not wait for the batches that it has given up.
TEST(RefusedBatches, AreGivenUpByAnAbort) {
  for (const bool is_transactional : {false, true}) {
    RefusedBatches refused;
    const RefusedBatches::Key own{.is_transactional = is_transactional};
    const base::Instant now{};
    refused.note(own, 0, now);
    for (const std::int32_t sequence : {1, 2}) {
      EXPECT_TRUE(refused.follows_refused(own, sequence, now));
      refused.note(own, sequence, now);
    }
    EXPECT_EQ(refused.follows_refused(own, 1, now), !is_transactional);
  }
}

}  // namespace
}  // namespace broker
