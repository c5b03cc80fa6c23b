#include "broker/api/groups/copied_offsets.h"

#include <gtest/gtest.h>

#include "broker/link/core/test_link_image.h"

namespace broker::api {
namespace {

using wire::ErrorCode;

// A consumer asks by partition for offset 30, which a healthy link has copied.
class CopiedOffsets : public testing::Test, protected TestLinkImage {
 protected:
  CopiedOffsets() {
    add_topic("t", mirror("t"));
    asked.request.group_id = "g";
    asked.request.topics.emplace();
    fetched.partitions.push_back({.at = {"t", 0}, .offset = 30, .is_followed = true});
  }
  group::FetchedOffset& offset() { return fetched.partitions.front(); }
  void fail_over() { set_mirror("t", mirror("t", meta::MirrorState::kFailedOver)); }
  void begin_copy_at(std::int64_t first) {
    meta::Mirror late = mirror("t");
    late.created_ms = 1;  // Otherwise it would count as taken over.
    late.first_offsets = {first};
    set_mirror("t", late);
  }
  void ask_for_listing() {
    asked.request.topics.reset();
    asked.require_stable = false;
  }
  // Without bounds, the leader has not answered.
  OffsetFetchEffects fetch(std::optional<FollowedBounds> bounds) {
    PromotionOffsets known;
    if (bounds) known[{"t", 0}] = *bounds;
    return apply_bounds(*image, asked, partitions_to_look_up(*image, asked, fetched), known,
                        fetched);
  }

  AskedOffsets asked{
      .require_stable = true, .can_commit = true, .reader = 7, .may_read = [](const meta::Topic&) {
        return true;
      }};
  group::FetchedOffsets fetched{.is_link_current = true};
};

TEST_F(CopiedOffsets, AMonitorCausesAWriteOnlyWhileTheLinkIsBehind) {
  ask_for_listing();
  EXPECT_TRUE(partitions_to_look_up(*image, asked, fetched).empty());
  fetched.is_link_current = false;
  EXPECT_EQ(fetch({{0}}).repeats.partitions.at(0).repeat_end, group::Repeat::kUnknownEnd);
  EXPECT_TRUE(fetch({{0}}).repeats.partitions.empty());
}

TEST_F(CopiedOffsets, AfterAFailoverNoGroupStartsBeyondTheCopiedRecords) {
  fail_over();
  EXPECT_TRUE(fetch({{0, 20}}).repeats.partitions.empty());
  EXPECT_EQ(offset().offset, 20);
}

TEST_F(CopiedOffsets, AfterAFailoverAConsumerWaitsForTheLeader) {
  fail_over();
  fetch(std::nullopt);
  EXPECT_EQ(offset().error, ErrorCode::kUnstableOffsetCommit);
}

TEST_F(CopiedOffsets, AListingRaisesADeletedOffsetOnlyForKafkaClients) {
  fail_over();
  ask_for_listing();
  asked.wants_repeats = true;
  const OffsetFetchEffects of_tool = fetch({{40, 90}});
  EXPECT_TRUE(of_tool.losses.empty() && of_tool.repeats.partitions.empty());
  EXPECT_EQ(offset().offset, 30);

  asked.wants_repeats = false;
  const OffsetFetchEffects of_client = fetch({{40, 90}});
  EXPECT_EQ(offset().offset, 40);
  EXPECT_EQ(of_client.losses.at(0).application, "g");
  EXPECT_EQ(of_client.repeats.partitions.at(0).repeat_end, 90);
}

TEST_F(CopiedOffsets, AMemberGoesOnAtTheLogStartWhileTheEndOfItsRepeatExists) {
  fetched.has_members = true;
  offset().is_followed = false;
  offset().repeat = {30, 50, {7}};
  EXPECT_FALSE(fetch({{51}}).deleted.at(0).continues_at_log_start());
  EXPECT_EQ(offset().offset, 30);
  EXPECT_EQ(fetch({{50}}).deleted.at(0).offset, 30);
  EXPECT_EQ(offset().offset, 50);
}

TEST_F(CopiedOffsets, AProvisionalOffsetStaysAtTheFirstCopiedRecordWhenThatIsDeleted) {
  begin_copy_at(40);
  offset().metadata = kProvisionalOffsetMetadata;
  for (const std::int64_t log_start : {40, 70}) {
    offset().offset = 30;  // Only the repeat is stored.
    EXPECT_TRUE(fetch({{log_start}}).losses.empty());
    EXPECT_EQ(offset().offset, 40);
    ask_for_listing();
  }
}

TEST_F(CopiedOffsets, AGroupThatHadLostItsPlaceKeepsItUnlessAClientGotALaterOffset) {
  begin_copy_at(40);
  EXPECT_TRUE(fetch({{40}}).losses.empty());
  EXPECT_EQ(offset().offset, 30);

  offset().repeat = {30, 90, {7}};
  fetch({{40}});
  EXPECT_EQ(offset().offset, 40);

  offset().offset = 30;
  fetched.has_members = true;
  EXPECT_EQ(fetch({{60}}).deleted.at(0).offset, 40);
}

TEST_F(CopiedOffsets, AClientGetsNoOffsetWhoseRepeatIsNotStored) {
  fail_over();
  ask_for_listing();
  fetch({{0, 90}});
  apply_stored_repeats(asked, group::OffsetsCommitted(), fetched);
  EXPECT_EQ(fetched.error, ErrorCode::kNone);
  apply_stored_repeats(asked, std::unexpected(ErrorCode::kNotEnoughReplicas), fetched);
  EXPECT_EQ(fetched.error, ErrorCode::kCoordinatorLoadInProgress);
}

TEST_F(CopiedOffsets, ALinkLearnsHowFarAGroupWouldPassLostRecords) {
  proto::Record record;
  *record.mutable_loss() = meta::record_of(meta::Loss{.id = 1,
                                                      .kind = meta::LossKind::kSkipped,
                                                      .topic_id = test_topic_id("t"),
                                                      .partition = 0,
                                                      .start = base::Offset(30),
                                                      .end = base::Offset(35),
                                                      .is_acknowledged = true});
  apply(record);
  asked.image = image;
  asked.wants_repeats = true;
  EXPECT_EQ(visible_repeat_end(asked, offset()), 35);
  offset().offset = 29;
  EXPECT_EQ(visible_repeat_end(asked, offset()), 0);
}

TEST_F(CopiedOffsets, InAPromotedTopicTheLinkEndsTheRepeatOfAnAddedGroup) {
  set_mirror("t", mirror("t", meta::MirrorState::kPromoted));
  offset().metadata = kProvisionalOffsetMetadata;
  link.first_offsets_since = 1;
  store_link();
  EXPECT_EQ(fetch({{0, 90}}).repeats.partitions.at(0).repeat_end, group::Repeat::kUnknownEnd);
  store_link(true);
  EXPECT_EQ(fetch({{0, 90}}).repeats.partitions.at(0).repeat_end, 90);
}

TEST_F(CopiedOffsets, OnlyLinksSeeTheMarkOfAnOverdueOffset) {
  apply_first_offset(asked, {.mirrored = {{"t", 0}}}, FirstOffset::kOverdue, fetched);
  EXPECT_EQ(offset().offset, 0);
  EXPECT_EQ(visible_metadata(asked, offset()), "");
  asked.is_link = true;
  EXPECT_EQ(visible_metadata(asked, offset()), kProvisionalOffsetMetadata);
}

}  // namespace
}  // namespace broker::api
