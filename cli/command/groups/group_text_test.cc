// Describes made-up groups in states that the transcripts of tests/cli cannot hold still.
#include "cli/command/groups/group_text.h"

#include <gmock/gmock.h>

namespace cli {
namespace {

using testing::HasSubstr;

std::string without_padding(std::string text) {
  const auto repeated =
      std::ranges::unique(text, [](char a, char b) { return a == ' ' && b == ' '; });
  text.erase(repeated.begin(), repeated.end());
  return text;
}

TEST(GroupText, ShowsWhoHoldsWhichRecords) {
  using enum admin::InFlightRange::State;
  GroupReport report{.group = {.name = "workers", .type = "share"}};
  report.group.partitions[{"jobs", 0}] = {.committed = 4, .end = 20, .reported_lag = 12};
  report.group.partitions[{"jobs", 1}] = {.error = wire::ErrorCode::kCoordinatorNotAvailable};
  report.windows.partitions[{"jobs", 0}] = {
      .counts = {.delayed = 1, .acquired = 3, .archiving = 2},
      .dead_letter_error = "the disk is full",
      .ranges = {{4, 6, kAcquired, 2, "m1", "worker", "/10.0.0.1", 11'500},
                 {9, 9, kDelayed, 3, std::nullopt, "", "", 200}}};
  const std::string text = without_padding(group_text(report, {}, false));
  EXPECT_THAT(text, HasSubstr("at least 12 (unknown for 1 unavailable partition)"));
  EXPECT_THAT(text, HasSubstr("Blocked 2 records, because the disk is full"));
  EXPECT_THAT(text, HasSubstr("jobs 0 4 20 12 3 1\njobs 1 - - - - -\n"));
  EXPECT_THAT(
      without_padding(group_text(report, {.in_flight = true}, false)),
      HasSubstr("jobs 0 4-6 acquired 2 12 s /10.0.0.1 worker\njobs 0 9 delayed 3 1 s - -\n"));
  const Json json = group_json(report);
  EXPECT_EQ(json["partitions"][0]["in_flight"]["ranges"][0]["member_id"], "m1");
  EXPECT_TRUE(json["partitions"][1]["in_flight"].is_null());
  EXPECT_EQ(report.windows.held_by_members().at("m1"), 3);
}

TEST(GroupText, ShowsTheOldestRecordAndTheCauseOfAStall) {
  GroupReport report{.group = {.name = "workers", .type = "share"}};
  auto& windows = report.windows.partitions;
  windows[{"jobs", 0}] = {.oldest_age_ms = 40'000, .removed_count = 3};
  windows[{"jobs", 1}] = {.counts = {.delayed = 100}, .is_full = true, .oldest_age_ms = 2'000};
  windows[{"jobs", 2}] = {.is_full = true, .removed_count = 4};
  const std::string text = without_padding(group_text(report, {}, false));
  EXPECT_THAT(text, HasSubstr("Oldest record 40 s old\nStalled partition jobs-1 has reached"));
  EXPECT_THAT(text, HasSubstr("100 delayed, 0 available and 0 archiving records (2 partitions"));
  EXPECT_THAT(text, HasSubstr("Removed 7 unfinished records"));
}

TEST(GroupText, ShowsTasksAndTopology) {
  GroupReport report{.group = {.name = "app", .type = "streams"}};
  report.group.topology.push_back({"0", {"orders"}, {}, {"app-totals-changelog"}});
  report.group.members.push_back({.client_id = "one", .host = "/10.0.0.1"});
  report.group.members[0].streams = {.active_tasks = {{"0", {0, 2}}}, .warmup_tasks = {{"0", {1}}}};
  EXPECT_THAT(without_padding(group_text(report, {.members = true}, false)),
              HasSubstr("one 0_0,0_2 - 0_1\n"));
  EXPECT_THAT(without_padding(group_text(report, {.topology = true}, false)),
              HasSubstr("0 source orders\n0 changelog app-totals-changelog\n"));
  EXPECT_EQ(group_json(report)["members"][0]["warmup_tasks"][0], "0_1");
}

}  // namespace
}  // namespace cli
