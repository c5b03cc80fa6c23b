#include "broker/replica/handover.h"

#include <gtest/gtest.h>

namespace broker {
namespace {

LogEnd at(int epoch, int offset) { return {base::LeaderEpoch(epoch), base::Offset(offset)}; }

// Goal: the last epoch decides first, and the offset only within one epoch.
TEST(Excess, ComparesEpochsBeforeOffsets) {
  const base::LeaderEpoch all(0);
  EXPECT_EQ(excess_of(at(3, 11), at(3, 10), all), Excess::kContinues);
  EXPECT_EQ(excess_of(at(3, 10), at(3, 10), all), Excess::kNone);
  EXPECT_EQ(excess_of(at(2, 99), at(3, 10), all), Excess::kNone);
  EXPECT_EQ(excess_of(at(4, 5), at(3, 10), all), Excess::kNewer);
  EXPECT_EQ(excess_of({std::nullopt, base::Offset(99)}, at(3, 10), all), Excess::kNone);
}

// Goal: any log continues one that never had a record, but not one whose records have expired.
TEST(Excess, KnowsNothingOfExpiredRecords) {
  const base::LeaderEpoch all(0);
  EXPECT_EQ(excess_of(at(3, 11), {}, all), Excess::kContinues);
  EXPECT_EQ(excess_of(at(3, 11), {std::nullopt, base::Offset(10)}, all), Excess::kNewer);
  EXPECT_EQ(excess_of(at(3, 10), {std::nullopt, base::Offset(10)}, all), Excess::kNone);
}

// Goal: records that an unclean election may have given up do not come back.
TEST(Excess, IgnoresRecordsFromBeforeAnUncleanElection) {
  EXPECT_EQ(excess_of(at(3, 11), at(3, 10), base::LeaderEpoch(4)), Excess::kNone);
  EXPECT_EQ(excess_of(at(3, 11), at(3, 10), std::nullopt), Excess::kNone);
}

}  // namespace
}  // namespace broker
