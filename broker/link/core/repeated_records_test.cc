#include "broker/link/core/repeated_records.h"

#include <gtest/gtest.h>

#include <vector>

#include "broker/link/core/test_link_image.h"

namespace broker {
namespace {

class LinkRepeatedRecords : public testing::Test, protected TestLinkImage {
 protected:
  LinkRepeatedRecords() {
    add_topic("t", meta::Mirror{.link = "old", .first_offsets = {20}, .created_ms = 1});
    add_topic("__consumer_offsets", std::nullopt);
  }
  DeletedPosition below(std::int64_t start) const {
    return {*image->topic("t"), repeat, 10, start};
  }
  wire::ListGroupsResponse searched(bool is_confirmed) const {
    wire::ListGroupsResponse response;
    response.moldau_shards.resize(image->topic("__consumer_offsets")->partitions.size(),
                                  {is_confirmed, {repeat}});
    return response;
  }

  GroupRepeat repeat{"g", "t", 0, 10, 50};
};

// Goal: the consumer gets an error exactly if it would have got one at its former offset.
TEST_F(LinkRepeatedRecords, AConsumerGoesOnWhileTheEndOfItsRepeatExists) {
  EXPECT_TRUE(below(50).continues_at_log_start());
  EXPECT_FALSE(below(51).continues_at_log_start());
}

TEST_F(LinkRepeatedRecords, ARepeatEndsWithTheCopiedRecords) {
  EXPECT_EQ(limited_repeat_end(INT64_MAX, {30}), INT64_MAX);
  EXPECT_EQ(limited_repeat_end(INT64_MAX, {30, 50}), 50);
  EXPECT_EQ(limited_repeat_end(50, {50, 50}), 50);
  EXPECT_LT(limited_repeat_end(INT64_MAX, {70, 70}), 70);
}

TEST_F(LinkRepeatedRecords, EachGroupGetsOneLossOfEachOutcome) {
  EXPECT_FALSE(below(20).new_loss(*image, {}));
  std::vector losses{below(30).new_loss(*image, {}).value_or(meta::Loss())};
  EXPECT_EQ(losses[0].subject(), "application g in t-0, offsets 20 to 29");
  EXPECT_FALSE(below(40).new_loss(*image, losses));
  EXPECT_TRUE(below(60).new_loss(*image, losses));
  repeat.group_id = "other";
  EXPECT_TRUE(below(40).new_loss(*image, losses));
  losses.resize(16, meta::Loss(losses[0]));
  for (int i = 0; meta::Loss & each : losses) each.application = "client.id=" + std::to_string(i++);
  EXPECT_TRUE(below(40).new_loss(*image, losses));
  repeat.group_id = "client.id=16";
  EXPECT_FALSE(below(40).new_loss(*image, losses));
}

TEST_F(LinkRepeatedRecords, ASearchNeedsEveryShard) {
  RepeatSearch search(*image, "job");
  const base::BrokerId leader = image->partition("__consumer_offsets", 0)->leader;
  wire::ListGroupsResponse grown = searched(true);
  grown.moldau_shards.emplace_back();
  search.on_response(leader, grown);
  search.on_response(leader, searched(false));
  search.on_response(leader, {.error_code = wire::ErrorCode::kCoordinatorNotAvailable});
  EXPECT_FALSE(search.is_complete());
  RepeatSearch of_earlier_release = search;
  of_earlier_release.on_response(leader, {});
  EXPECT_TRUE(of_earlier_release.is_complete());
  search.on_response(leader, searched(true));
  EXPECT_TRUE(search.is_complete());
}

TEST_F(LinkRepeatedRecords, ASearchFindsOnlyOffsetsWithinARepeat) {
  RepeatSearch search(*image, "job");
  search.on_response(base::BrokerId(1), searched(true));
  for (const std::int64_t offset : {9, 10, 49, 50})
    EXPECT_EQ(search.decide(*image->topic("t"), 0, offset, {60}).has_value(),
              offset == 10 || offset == 49);
  EXPECT_FALSE(search.decide(*image->topic("t"), 1, 10, {60}));
}

TEST_F(LinkRepeatedRecords, ARepeatAppliesUnlessTheClientIsKnownOnlyInAnotherGroup) {
  using group::RepeatMatch;
  RepeatSearch search(*image, "job");
  const auto add = [&](const char* group, RepeatMatch match, bool is_confirmed = true) {
    repeat = {group, "t", 0, 10, 50, std::to_underlying(match)};
    search.on_response(base::BrokerId(1), searched(is_confirmed));
  };
  const auto outcome = [&](std::int64_t log_start) -> std::string {
    const auto position = search.decide(*image->topic("t"), 0, 10, {log_start});
    if (!position) return "none";
    return position->repeat.group_id +
           (position->continues_at_log_start() ? " goes on" : " is reset");
  };
  add("g", RepeatMatch::kOtherRepeat, false);
  EXPECT_EQ(outcome(30), "none");
  add("g", RepeatMatch::kOtherRepeat);
  EXPECT_EQ(outcome(30), "client.id=job goes on");
  add("h", RepeatMatch::kOwnPosition);
  EXPECT_EQ(outcome(30), "h is reset");
  EXPECT_EQ(outcome(51), "none");
  add("i", RepeatMatch::kOwnRepeat);
  EXPECT_EQ(outcome(30), "i goes on");
  EXPECT_EQ(outcome(51), "i is reset");
}

TEST_F(LinkRepeatedRecords, ADefaultClientIdBelongsToAnotherGroupOnlyAtItsOffset) {
  RepeatSearch search(*image, "kafka-python-2.2.15");
  repeat.match = std::to_underlying(group::RepeatMatch::kOtherRepeat);
  search.on_response(base::BrokerId(1), searched(true));
  repeat = {"h", "t", 0, 20, INT64_MAX, std::to_underlying(group::RepeatMatch::kOwnPosition)};
  search.on_response(base::BrokerId(1), searched(true));
  for (const std::int64_t offset : {19, 20, 21}) {
    const auto position = search.decide(*image->topic("t"), 0, offset, {30});
    EXPECT_EQ(position && position->continues_at_log_start(), offset != 20);
  }
}

}  // namespace
}  // namespace broker
