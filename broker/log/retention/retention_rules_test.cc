// The rules of retention, without a log or a disk.
#include "broker/log/retention/retention_rules.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <vector>

namespace broker {
namespace {

// Four segments of 100 bytes end at offsets 10 to 40, and have timestamps from 1000 to 4000.
class RetentionRules : public testing::Test {
 protected:
  RetentionRules() {
    for (std::int64_t i = 1; i <= 4; ++i) {
      segments.push_back({.end = base::Offset(10 * i), .size = 100, .largest_timestamp = 1000 * i});
    }
  }
  std::int64_t first_retained(RetentionLimits limits, base::WallMs now = 0) const {
    const RetentionCheck check{.limits = limits, .now = now, .upper_bound = upper_bound};
    return first_retained_offset(segments, start, check).value();
  }

  std::vector<RetentionSegment> segments;
  base::Offset start{0};
  base::Offset upper_bound{40};
};

// Goal: nothing is deleted without a limit, and a log without segments keeps its start.
TEST_F(RetentionRules, KeepsEverythingWithoutLimits) {
  EXPECT_EQ(first_retained({}, INT64_MAX), 0);
  segments.clear();
  start = base::Offset(7);
  EXPECT_EQ(first_retained({.ms = 0, .bytes = 0}, INT64_MAX), 7);
}

// Goal: a segment expires when it is older than the limit, and not when it is exactly as old.
TEST_F(RetentionRules, DeletesByTime) {
  EXPECT_EQ(first_retained({.ms = 500}, 2500), 10);
  EXPECT_EQ(first_retained({.ms = 500}, 2501), 20);
  EXPECT_EQ(first_retained({.ms = 0}, 4001), 40);
  EXPECT_EQ(first_retained({.ms = INT64_MAX}, INT64_MAX), 0);
}

// Goal: a segment with a future or an unknown timestamp protects the expired segments behind it.
TEST_F(RetentionRules, StopsAtTheFirstSegmentThatHasNotExpired) {
  segments[1].largest_timestamp = 1'000'000;
  EXPECT_EQ(first_retained({.ms = 0}, 9000), 10);
  segments[1].largest_timestamp.reset();
  EXPECT_EQ(first_retained({.ms = 0}, 9000), 10);
}

// Goal: the log never becomes smaller than the limit, as in Kafka.
TEST_F(RetentionRules, DeletesBySize) {
  EXPECT_EQ(first_retained({.bytes = 301}), 0);
  EXPECT_EQ(first_retained({.bytes = 300}), 10);
  EXPECT_EQ(first_retained({.bytes = 1}), 30);
  EXPECT_EQ(first_retained({.bytes = 0}), 40);
  EXPECT_EQ(first_retained({.bytes = INT64_MAX}), 0);
}

// Goal: a small segment is not deleted while a large one before it has to stay.
TEST_F(RetentionRules, LeavesNoGap) {
  segments[0].size = 1000;
  EXPECT_EQ(first_retained({.bytes = 400}), 0);
}

// Goal: the stricter limit decides, and size also deletes what time would keep forever.
TEST_F(RetentionRules, AppliesBothLimits) {
  EXPECT_EQ(first_retained({.ms = 0, .bytes = 300}, 2001), 20);
  segments[1].largest_timestamp = 1'000'000;
  EXPECT_EQ(first_retained({.ms = 0, .bytes = 100}, 2001), 30);
}

// Goal: a segment stays if any of its records is at or above the bound, but it counts as size.
TEST_F(RetentionRules, RespectsTheUpperBound) {
  upper_bound = base::Offset(29);
  EXPECT_EQ(first_retained({.ms = 0}, 9000), 20);
  EXPECT_EQ(first_retained({.bytes = 0}), 20);
  EXPECT_EQ(first_retained({.bytes = 200}), 20);
}

// Goal: the start never moves back, and a segment that awaits its removal does not delay others.
// Method: DeleteRecords has moved the start into the second segment.
TEST_F(RetentionRules, BeginsAtTheLogStartOffset) {
  start = base::Offset(15);
  segments[0].size = 1000;
  EXPECT_EQ(first_retained({.ms = 0}, 1001), 15);
  EXPECT_EQ(first_retained({.bytes = 201}), 15);
  EXPECT_EQ(first_retained({.bytes = 200}), 20);
}

}  // namespace
}  // namespace broker
