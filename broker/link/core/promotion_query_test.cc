// Checks which partitions have their promotion offset looked up, and which answers count.
#include "broker/link/core/promotion_query.h"

#include <gmock/gmock.h>

#include "broker/link/core/test_link_image.h"

namespace broker {
namespace {

// Goal: a lookup follows every failover. Otherwise it takes records that were or may be lost.
TEST(PromotionQueries, AreNeededWhereRecordsMayBeLost) {
  TestLinkImage here;
  const auto is_needed_as = [&](meta::MirrorState state, std::int32_t promoted_epoch = 0) {
    meta::Mirror mirror = here.mirror("t", state);
    mirror.promoted_epoch = base::LeaderEpoch(promoted_epoch);
    here.set_mirror("t", mirror);
    return needs_promotion_offset(*here.image, {"t", 0});
  };
  using enum meta::MirrorState;
  here.add_topic("own", std::nullopt);
  here.add_topic("t", here.mirror("t"));
  EXPECT_FALSE(is_needed_as(kMirroring));
  EXPECT_FALSE(is_needed_as(kPromoted, 1));
  EXPECT_TRUE(is_needed_as(kFailedOver, 1));
  EXPECT_FALSE(needs_promotion_offset(*here.image, {"t", 1}));

  here.elect_uncleanly("own");
  here.elect_uncleanly("t");
  EXPECT_FALSE(needs_promotion_offset(*here.image, {"own", 0}));
  EXPECT_TRUE(is_needed_as(kMirroring));
  EXPECT_FALSE(is_needed_as(kResyncing));
  EXPECT_TRUE(is_needed_as(kPromoted, 1));
  EXPECT_FALSE(is_needed_as(kPromoted, TestLinkImage::kLeaderEpoch + 1));

  proto::Record offline;
  meta::to_proto(test_topic_id("t"), offline.mutable_partition_change()->mutable_topic_id());
  offline.mutable_partition_change()->set_leader(meta::kNoBroker.value());
  here.apply(offline);
  EXPECT_TRUE(is_needed_as(kResyncing));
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
  EXPECT_TRUE(query.offsets(ends).empty());
  query.on_log_starts({.topics = {{"mirror", {{.offset = 3}}}, {"t", {{.offset = 4}}}}});
  EXPECT_EQ(query.offsets(ends), (PromotionOffsets{{{"mirror", 0}, {3}}}));
  query.on_high_watermarks({.topics = {{"t", {{.offset = 50}}}}});
  ends.topics[0].partitions[0].error_code = wire::ErrorCode::kFencedLeaderEpoch;
  EXPECT_EQ(query.offsets(ends), (PromotionOffsets{{{"t", 0}, {4, 10}}}));
}

// Goal: an offset that a planned promotion has copied exactly behaves as it did at the source.
TEST(PromotionQueries, RaiseOnlyOffsetsThatMayBeHeld) {
  TestLinkImage here;
  here.add_topic("t", here.mirror("t"));
  EXPECT_FALSE(may_be_held(*here.image, {"t", 0}, kHeldOffsetEpoch));
  here.set_mirror("t", here.mirror("t", meta::MirrorState::kPromoted));
  EXPECT_TRUE(may_be_held(*here.image, {"t", 0}, kHeldOffsetEpoch));
  EXPECT_FALSE(may_be_held(*here.image, {"t", 0}, -1));
  here.set_mirror("t", here.mirror("t", meta::MirrorState::kFailedOver));
  EXPECT_TRUE(may_be_held(*here.image, {"t", 0}, 3));
}

}  // namespace
}  // namespace broker
