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
                              std::int64_t end = 100) {
  return losses_for_kept_gaps({loss}, base::Offset(start), base::Offset(end), "back");
}

// Goal: an acknowledged gap becomes a finding once more, which makes no consumer wait.
TEST(KeptGaps, AreReportedOnce) {
  meta::Loss loss = again(given_up(LossKind::kGap)).at(0);
  EXPECT_EQ(loss.kind, LossKind::kSkipped);
  EXPECT_EQ(loss.start, base::Offset(45));
  EXPECT_EQ(loss.end, base::Offset(48));
  EXPECT_FALSE(loss.is_acknowledged);
  EXPECT_THAT(loss.message, testing::HasSubstr("reverse link back"));
  loss.is_acknowledged = true;
  EXPECT_TRUE(again(loss).empty());
  EXPECT_EQ(again(given_up(LossKind::kDropped)).at(0).kind, LossKind::kDropped);
}

// Goal: nothing is added for offsets outside the log, for a loss that leaves no gap, or for one
// that is still a finding.
TEST(KeptGaps, AreOnlyAcknowledgedOnesInsideTheLog) {
  EXPECT_TRUE(again(given_up(LossKind::kDropped), 48, 100).empty());
  EXPECT_TRUE(again(given_up(LossKind::kDropped), 0, 45).empty());
  EXPECT_TRUE(again(given_up(LossKind::kUnclean)).empty());
  meta::Loss open = given_up(LossKind::kDropped);
  open.is_acknowledged = false;
  EXPECT_TRUE(again(open).empty());
}

}  // namespace
}  // namespace broker
