#include "broker/link/core/repeated_records.h"

#include <gmock/gmock.h>

#include <vector>

#include "broker/link/core/test_link_image.h"

namespace broker {
namespace {

class LinkRepeatedRecords : public testing::Test, protected TestLinkImage {
 protected:
  static constexpr base::WallMs kDay = 86'400'000;

  LinkRepeatedRecords() {
    add_topic("t", meta::Mirror{.link = "old", .first_offsets = {20}, .created_ms = 1});
  }
  meta::Loss notice(base::WallMs now, RepeatingReader reader = {"g", true}) const {
    return repeat_notice(*image->topic("t"), reader, losses, now);
  }
  PassedFetch fetch(std::int64_t from, std::int64_t start = 50) const {
    return {*image->topic("t"), 0, base::Offset(from), base::Offset(start), losses, "app"};
  }

  std::vector<meta::Loss> losses;
};

// Goal: a notice lasts as long as it says, and an old one does not stand for a new one.
TEST_F(LinkRepeatedRecords, ANoticeEndsWithTheNextDay) {
  EXPECT_FALSE(fetch(30).continues_at_log_start(0));
  losses = {notice(5)};
  EXPECT_THAT(losses[0].message, testing::HasSubstr("the end of 1970-01-02 "));
  EXPECT_TRUE(fetch(30).continues_at_log_start((2 * kDay) - 1));
  EXPECT_FALSE(fetch(30).continues_at_log_start(2 * kDay));
  EXPECT_TRUE(losses[0].covers(notice(kDay - 1)));
  EXPECT_FALSE(losses[0].covers(notice(kDay)));
}

// Goal: a monitor changes nothing for other clients, and many of them add no further notices.
TEST_F(LinkRepeatedRecords, ANoticeWithoutMembersIsForOneClient) {
  losses = {notice(0, {.client_id = "app"})};
  EXPECT_TRUE(fetch(30).continues_at_log_start(0));
  losses.clear();
  for (int i = 0; i < 32; ++i) losses.push_back(notice(0, {.client_id = std::to_string(i)}));
  EXPECT_FALSE(fetch(30).continues_at_log_start(0));
  EXPECT_EQ(notice(0, {.client_id = "3"}), losses[3]);
  EXPECT_EQ(notice(0, {.group = "other", .client_id = "20"}), losses[20]);
  losses.push_back(notice(0, {.client_id = "app"}));
  EXPECT_EQ(notice(0), losses.back());
  EXPECT_TRUE(fetch(30).continues_at_log_start(0));
}

// Goal: a group is recognized whichever client asks, and the longest message is stored whole.
TEST_F(LinkRepeatedRecords, ANoticeNamesItsGroup) {
  const std::string name(1000, 'g');
  losses = {notice(5, {name, false, name.substr(0, kNoticeClientIdBytesMax)})};
  EXPECT_LE(losses[0].message.size(), meta::kLossTextBytesMax);
  EXPECT_EQ(notice_time_of_group(name, losses, kDay), 5);
  EXPECT_FALSE(notice_time_of_group(name, losses, 2 * kDay));
  EXPECT_FALSE(notice_time_of_group("g", losses, kDay));
}

// Goal: a consumer that was passed is reported once, and goes on until that is acknowledged.
TEST_F(LinkRepeatedRecords, ALossLastsUntilItIsAcknowledged) {
  EXPECT_TRUE(fetch(30).needs_loss());
  losses = {fetch(30).loss()};
  EXPECT_EQ(losses[0].subject(), "t-0, offsets 30 to 49");
  EXPECT_FALSE(fetch(60, 70).needs_loss());
  EXPECT_TRUE(fetch(60, 70).continues_at_log_start(9 * kDay));
  losses[0].is_acknowledged = true;
  EXPECT_TRUE(fetch(60, 70).needs_loss());
  EXPECT_FALSE(fetch(60, 70).continues_at_log_start(0));
}

// Goal: many groups and partitions do not fill the metadata.
TEST_F(LinkRepeatedRecords, ATopicHasFewLosses) {
  for (int i = 0; i < 200; ++i) {
    const std::string group = std::to_string(i / 10);
    PassedFetch passed = fetch(30);
    passed.group = group;
    passed.partition = i % 10;
    if (passed.needs_loss()) losses.push_back(passed.loss());
  }
  ASSERT_EQ(losses.size(), 16U);
  EXPECT_EQ(losses[1].subject(), "application 1 in t-0, offsets 30 to 49");
}

// Goal: offsets from before the copy are neither reported nor kept, except for the link's own 0.
TEST_F(LinkRepeatedRecords, RecordsBeforeTheCopyDoNotCount) {
  losses = {notice(0)};
  for (const int from : {-1, 1, 19}) EXPECT_FALSE(fetch(from).continues_at_log_start(0)) << from;
  EXPECT_TRUE(fetch(0).continues_at_log_start(0));
  EXPECT_FALSE(fetch(0, 20).needs_loss());
  EXPECT_EQ(fetch(0).loss().start.value(), 20);
}

}  // namespace
}  // namespace broker
