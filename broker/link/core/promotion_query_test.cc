// Checks which partitions have their promotion offset looked up, and which answers count.
#include "broker/link/core/promotion_query.h"

#include <gmock/gmock.h>

#include "broker/link/core/test_link_image.h"

namespace broker {
namespace {

// Goal: only a partition that a link has filled, and that may have lost records, needs a lookup.
TEST(PromotionQueries, AreNeededAfterATruncation) {
  TestLinkImage here;
  here.add_topic("own", std::nullopt);
  here.add_topic("t", here.mirror("t", meta::MirrorState::kFailedOver));
  EXPECT_FALSE(needs_promotion_offset(*here.image, {"t", 0}));
  here.elect_uncleanly("own");
  here.elect_uncleanly("t");
  EXPECT_TRUE(needs_promotion_offset(*here.image, {"t", 0}));
  EXPECT_FALSE(needs_promotion_offset(*here.image, {"t", 1}));
  EXPECT_FALSE(needs_promotion_offset(*here.image, {"own", 0}));
  here.set_mirror("t", here.mirror("t"));
  EXPECT_TRUE(needs_promotion_offset(*here.image, {"t", 0}));
  here.set_mirror("t", here.mirror("t", meta::MirrorState::kResyncing));
  EXPECT_FALSE(needs_promotion_offset(*here.image, {"t", 0}));
}

// Goal: a promotion offset counts once it is committed, and a mirror's leader only confirms its
// epoch.
TEST(PromotionQueries, WaitForTheHighWatermark) {
  TestLinkImage here;
  here.add_topic("mirror", here.mirror("mirror"));
  here.add_topic("t", here.mirror("t", meta::MirrorState::kFailedOver));
  PromotionQuery query;
  query.add(*here.image->topic("mirror"), 0);
  query.add(*here.image->topic("t"), 0);
  ASSERT_EQ(query.high_watermarks.topics.size(), 1U);
  EXPECT_EQ(query.epoch_ends.topics.at(1).partitions.at(0).leader_epoch,
            here.image->topic("t")->mirror->promoted_epoch.value() - 1);

  wire::OffsetForLeaderEpochResponse ends{
      .topics = {{"mirror", {{.end_offset = -1}}}, {"t", {{.end_offset = 10}}}}};
  query.on_high_watermarks(
      {.topics = {{"t", {{.error_code = wire::ErrorCode::kOffsetNotAvailable}}}}});
  EXPECT_EQ(query.offsets(ends), (PromotionOffsets{{{"mirror", 0}, INT64_MAX}}));
  query.on_high_watermarks({.topics = {{"t", {{.offset = 50}}}}});
  ends.topics[0].partitions[0].error_code = wire::ErrorCode::kFencedLeaderEpoch;
  EXPECT_EQ(query.offsets(ends), (PromotionOffsets{{{"t", 0}, 10}}));
}

}  // namespace
}  // namespace broker
