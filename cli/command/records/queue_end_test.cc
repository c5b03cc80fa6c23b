#include "cli/command/records/queue_end.h"

#include <gtest/gtest.h>

namespace cli {
namespace {

constexpr admin::PartitionLag kBehind{.committed = 10, .end = 100, .reported_lag = 85};

// Goal: every unfinished record counts, also one that has been released.
TEST(UndeliveredCount, IsTheLag) {
  EXPECT_EQ(undelivered_count(kBehind, {}, std::nullopt), 85);
  EXPECT_EQ(undelivered_count(kBehind, {.available = 3}, std::nullopt), 85);
  EXPECT_EQ(undelivered_count({.end = 100}, {}, std::nullopt), 0);
}

// Goal: the records from an open transaction on are not expected.
TEST(UndeliveredCount, EndsAtAnOpenTransaction) {
  EXPECT_EQ(undelivered_count(kBehind, {}, 40), 25);
  EXPECT_EQ(undelivered_count(kBehind, {}, 10), 0);
}

// Goal: the command does not wait for records that somebody else has to finish.
TEST(UndeliveredCount, IsZeroWhileRecordsAreHeld) {
  EXPECT_EQ(undelivered_count(kBehind, {.acquired = 1}, std::nullopt), 0);
  EXPECT_EQ(undelivered_count(kBehind, {.delayed = 1}, std::nullopt), 0);
  EXPECT_EQ(undelivered_count(kBehind, {.archiving = 1}, std::nullopt), 0);
}

}  // namespace
}  // namespace cli
