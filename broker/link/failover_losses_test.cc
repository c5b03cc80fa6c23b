#include "broker/link/failover_losses.h"

#include <gtest/gtest.h>

#include "broker/link/core/test_link_image.h"

namespace broker {
namespace {

// Goal: an acknowledged loss does not hide the next failover.
TEST(FailoverLosses, DifferForEachFailover) {
  EXPECT_FALSE(loss_by_early_failover({.groups_ahead_since = 5}));
  const auto first = loss_by_early_failover({.early_failover_at = 7});
  EXPECT_FALSE(first.value().covers(loss_by_early_failover({.early_failover_at = 9}).value()));
}

// Goal: only a failover interrupts a reversal, because a promotion waits for the results.
TEST(FailoverLosses, NameAnUnfinishedReversal) {
  TestLinkImage here;
  here.link.reverse = true;
  here.add_topic("t", here.mirror("t", meta::MirrorState::kPromoted));
  EXPECT_FALSE(loss_by_unfinished_reversal(here.link, *here.image));
  here.set_mirror("t", here.mirror("t", meta::MirrorState::kFailedOver));
  EXPECT_TRUE(loss_by_unfinished_reversal(here.link, *here.image));
  here.link.reverse = false;
  EXPECT_FALSE(loss_by_unfinished_reversal(here.link, *here.image));
}

}  // namespace
}  // namespace broker
