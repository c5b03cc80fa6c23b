#include "broker/link/core/verified_range.h"

#include <gmock/gmock.h>

#include "broker/link/core/limits.h"

namespace broker {
namespace {

struct VerifiedRange : testing::Test {
  RangeChange update(std::int64_t source_end, std::int64_t mirror_end) {
    return update_range(partition, {.source_end = source_end, .mirror_end = mirror_end}, options,
                        waited_in_vain_ms);
  }

  VerifiedPartition partition;
  RangeOptions options;
  std::int64_t waited_in_vain_ms = 0;
};

// Goal: the mirror of a busy source need only reach the end that was seen first.
TEST_F(VerifiedRange, WaitsForTheSourcesFirstEnd) {
  EXPECT_EQ(update(70, 60).difference, "");
  EXPECT_FALSE(partition.has_range);
  EXPECT_EQ(update(90, 80).uncompared_count, 0);
  EXPECT_TRUE(partition.has_range);
  EXPECT_EQ(partition.log.end, 80);
}

// Goal: a mirror that stays behind is a difference, and the next one is not awaited as long.
TEST_F(VerifiedRange, NamesWhatTheMirrorDoesNotReach) {
  partition.failing_ms = kVerifyShortGracePeriod.count();
  EXPECT_EQ(update(70, 0).difference, "");
  partition.failing_ms = kVerifyGracePeriod.count();
  const RangeChange change = update(90, 0);
  EXPECT_EQ(change.uncompared_count, 70);
  EXPECT_THAT(change.difference, testing::HasSubstr("0 to 69 were not compared"));
  EXPECT_TRUE(partition.log.is_done());
  partition = {.failing_ms = kVerifyShortGracePeriod.count()};
  EXPECT_EQ(update(70, 30).uncompared_count, 40);
  EXPECT_EQ(update(70, 30).uncompared_count, 0);
}

// Goal: what the caller leaves out is counted, and what the mirror drops meanwhile is a difference.
TEST_F(VerifiedRange, AccountsForAllOtherOffsets) {
  options.last_records = 20;
  const RangeChange change = update(70, 70);
  EXPECT_EQ(change.uncompared_count, 50);
  EXPECT_EQ(change.difference, "");
  EXPECT_THAT(update(70, 60).difference, testing::HasSubstr("60 to 69"));
}

}  // namespace
}  // namespace broker
