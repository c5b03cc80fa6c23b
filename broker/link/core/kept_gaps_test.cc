#include "broker/link/core/kept_gaps.h"

#include <gmock/gmock.h>

namespace broker {
namespace {

using meta::LossKind;

meta::Loss given_up(LossKind kind) {
  return {
      .kind = kind, .start = base::Offset(45), .end = base::Offset(48), .is_acknowledged = true};
}

std::vector<meta::Loss> again(const meta::Loss& loss, std::int64_t start = 0,
                              std::int64_t end = 100, std::int32_t epoch = 0) {
  return losses_for_kept_gaps({loss}, base::Offset(start), base::Offset(end), "back",
                              base::LeaderEpoch(epoch));
}

// Goal: an acknowledged gap becomes a finding once more, which makes no consumer wait.
TEST(KeptGaps, AreReportedOnce) {
  meta::Loss loss = again(given_up(LossKind::kGap)).at(0);
  EXPECT_EQ(loss.kind, LossKind::kSkipped);
  EXPECT_EQ(loss.start, base::Offset(45));
  EXPECT_EQ(loss.end, base::Offset(48));
  EXPECT_FALSE(loss.is_acknowledged);
  EXPECT_THAT(loss.message, testing::HasSubstr("reverse link back"));
  EXPECT_THAT(loss.message, testing::HasSubstr("transactions that ended among them"));
  loss.is_acknowledged = true;
  EXPECT_TRUE(again(loss).empty());
  EXPECT_EQ(again(given_up(LossKind::kDropped)).at(0).kind, LossKind::kDropped);
}

// Goal: an acknowledged report does not cover that of the next reversal.
TEST(KeptGaps, AreReportedByEachReversal) {
  const meta::Loss gap = given_up(LossKind::kSkipped);
  EXPECT_FALSE(again(gap).at(0).covers(again(gap, 0, 100, 10'000).at(0)));
}

// Goal: nothing is added for offsets that the source lacks or the link copies, for a loss that
// leaves no gap, or for records that may still come back.
TEST(KeptGaps, AreOnlyGivenUpOnesAmongTheKeptRecords) {
  EXPECT_EQ(again(given_up(LossKind::kDropped), 0, 46).at(0).end, base::Offset(46));
  EXPECT_TRUE(again(given_up(LossKind::kDropped), 48, 100).empty());
  EXPECT_TRUE(again(given_up(LossKind::kDropped), 0, 45).empty());
  EXPECT_TRUE(again(given_up(LossKind::kUnclean)).empty());
  meta::Loss open = given_up(LossKind::kDropped);
  open.is_acknowledged = false;
  EXPECT_EQ(again(open).size(), 1U);
  open.kind = LossKind::kGap;
  EXPECT_TRUE(again(open).empty());
}

}  // namespace
}  // namespace broker
