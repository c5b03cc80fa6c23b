// Which losses let a consumer pass.
#include "common/meta/tier/loss.h"

#include <gtest/gtest.h>

namespace meta {
namespace {

Loss lost(LossKind kind, std::int64_t start, std::int64_t end) {
  return {.kind = kind, .start = base::Offset(start), .end = base::Offset(end)};
}

// Goal: losses join in any order, but not across an open gap or a single readable record.
TEST(GivenUpEnd, StopsAtTheFirstRecordThatMayBeRead) {
  const Loss dropped = lost(LossKind::kDropped, 5, 10);
  Loss gap = lost(LossKind::kGap, 10, 20);
  const Loss later = lost(LossKind::kSkipped, 21, 30);
  const auto end_from = [&](std::int64_t from) {
    return given_up_end({&later, &gap, &dropped}, base::Offset(from), false).value();
  };
  EXPECT_EQ(end_from(4), 4);
  EXPECT_EQ(end_from(7), 10);
  gap.is_acknowledged = true;
  EXPECT_EQ(end_from(7), 20);
  EXPECT_EQ(end_from(21), 30);
  gap.end = Loss::kUnknownEnd;
  EXPECT_EQ(end_from(7), 10);
}

TEST(Loss, AnAcknowledgedAbortDoesNotCoverALaterOneAmongItsRecords) {
  Loss first = lost(LossKind::kAborted, 1, 8);
  const Loss later = lost(LossKind::kAborted, 2, 5);
  first.is_acknowledged = false;
  EXPECT_TRUE(first.covers(later));
  first.is_acknowledged = true;
  EXPECT_FALSE(first.covers(later));
  EXPECT_TRUE(first.covers(lost(LossKind::kAborted, 1, 8)));
}

// Goal: offsets that new records take, or whose records still exist, are not passed.
TEST(GivenUpEnd, IgnoresTheOtherKinds) {
  using enum LossKind;
  for (const LossKind kind : {kCut, kApplication, kAborted, kUnclean, kNotRestored}) {
    const Loss loss = lost(kind, 0, 10);
    EXPECT_EQ(given_up_end({&loss}, base::Offset(0), false).value(), 0);
    EXPECT_EQ(given_up_end({&loss}, base::Offset(0), true).value(), kind == kNotRestored ? 10 : 0);
  }
}

}  // namespace
}  // namespace meta
