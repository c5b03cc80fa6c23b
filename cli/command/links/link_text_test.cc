// Formats links that are hostile, large or damaged, and checks what a reader learns.
#include "cli/command/links/link_text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "cli/command/links/link_change_text.h"
#include "common/admin/test_links.h"

namespace cli {
namespace {

using testing::HasSubstr;

TEST(LinkText, NothingFromTheSourceSteersTheTerminal) {
  const std::string hostile = "\x1b[1m\x1b[2J\rx";
  admin::LinkDescription link = admin::test_link();
  const admin::MirrorTopic& topic = admin::add_test_mirror(
      link, "t", {{.problem = admin::MirrorPartition::GAP, .message = hostile}});
  admin::add_test_group(link, hostile, proto::LinkSyncStatus::Group::BEHIND, 0);
  link.mutable_sync()->set_error(hostile);
  link.mutable_sync()->add_skipped()->set_name(hostile);
  proto::PreviewLinkReply preview;
  preview.set_source_cluster_id(hostile);
  preview.add_topics()->set_name(hostile);
  preview.add_topics()->set_skipped_because(hostile);
  preview.add_groups(hostile);
  preview.add_missing_permissions()->set_name(hostile);
  preview.add_warnings(hostile);
  for (const bool wide : {false, true}) {
    const std::string text = link_status_text(link, {.wide = wide}) + resync_text({&topic}) +
                             link_preview_text(preview, link.link(), {.wide = wide});
    EXPECT_EQ(text.find_first_of("\x1b\r"), std::string::npos) << text;
  }
}

TEST(LinkText, StatusOfManyTopicsIsShortAndShowsThoseInTrouble) {
  admin::LinkDescription link = admin::test_link();
  for (int i = 0; i < 500; ++i) admin::add_test_mirror(link, "t" + std::to_string(i));
  admin::add_test_mirror(link, "u-slow", {{.end = 0, .source_end = 1234, .lag_ms = 90'000}});
  admin::add_test_mirror(
      link, "u-cut", {{.problem = admin::MirrorPartition::TRUNCATED, .message = "It is gone."}});
  const std::string text = link_status_text(link, {.connection = " -b here:1"});
  EXPECT_LT(std::ranges::count(text, '\n'), 60);
  for (const char* part :
       {"1,234 records, 90 s", "u-slow", "472 more topics", "partition u-cut-0: It is gone.",
        "moldau link resync old --topics u-cut -b here:1"})
    EXPECT_THAT(text, HasSubstr(part));
  EXPECT_THAT(link_status_text(link, {.wide = true}), HasSubstr("t499"));
}

TEST(LinkText, FailoverTellsKnownLagFromUnknown) {
  admin::LinkDescription link = admin::test_link();
  link.mutable_sync()->set_groups_age_ms(42'000);
  const admin::MirrorTopic& topic =
      admin::add_test_mirror(link, "t",
                             {{.end = 3, .report_age_ms = 300'000},
                              {.report_age_ms = -1, .problem = admin::MirrorPartition::GAP}});
  std::string text = failover_text(link, {&topic}, false);
  std::ranges::replace(text, '\n', ' ');
  for (const char* part : {"lack 7 records", "5 min ago", "1 partition is unknown",
                           "the gap of 1 partition", "42 s ago"})
    EXPECT_THAT(text, HasSubstr(part));
}

TEST(LinkText, ResyncSaysThatAPartitionMayBeCopiedAgain) {
  for (const auto problem :
       {admin::MirrorPartition::MISSED_TOMBSTONES, admin::MirrorPartition::TRUNCATED}) {
    admin::LinkDescription link = admin::test_link();
    std::string text = resync_text({&admin::add_test_mirror(link, "t", {{.problem = problem}})});
    std::ranges::replace(text, '\n', ' ');
    EXPECT_THAT(text,
                HasSubstr("discard all their records, and copy the source's partition again"));
  }
}

}  // namespace
}  // namespace cli
