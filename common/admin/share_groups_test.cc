// Checks the description, lag and seek of share and Streams groups with scripted brokers. Broker 1
// has the share group "queue" and the Streams group "app".
#include "common/admin/share_groups.h"

#include <gmock/gmock.h>

#include "common/admin/seek.h"
#include "common/admin/test_partitions.h"
#include "common/wire/msg/alter_share_group_offsets_request.h"
#include "common/wire/msg/alter_share_group_offsets_response.h"
#include "common/wire/msg/describe_share_group_offsets_request.h"
#include "common/wire/msg/describe_share_group_offsets_response.h"
#include "common/wire/msg/share_group_describe_request.h"
#include "common/wire/msg/share_group_describe_response.h"
#include "common/wire/msg/streams_group_describe_request.h"
#include "common/wire/msg/streams_group_describe_response.h"

namespace admin {
namespace {

class AdminShareGroups : public TestPartitions {
 protected:
  AdminShareGroups() {
    one.serve<wire::ShareGroupDescribeRequest>([](const auto& request) {
      wire::ShareGroupDescribeResponse response;
      auto& group = response.groups.emplace_back();
      group.group_id = request.group_ids.at(0);
      if (group.group_id != "queue") group.error_code = Code::kGroupIdNotFound;
      group.members.emplace_back().assignment.topic_partitions = {
          {.topic_name = "t", .partitions = {0}}};
      return response;
    });
    one.serve<wire::StreamsGroupDescribeRequest>([](const auto& request) {
      wire::StreamsGroupDescribeResponse response;
      auto& group = response.groups.emplace_back();
      group.group_id = request.group_ids.at(0);
      if (group.group_id != "app") group.error_code = Code::kGroupIdNotFound;
      group.topology.emplace().subtopologies.emplace().push_back({"0", {"t"}});
      group.members.resize(2);
      group.members[0].assignment.standby_tasks = {{"0", {0}}};
      group.members[1].assignment.active_tasks = {{"0", {1, 0}}};
      return response;
    });
    one.serve<wire::DescribeShareGroupOffsetsRequest>([this](const auto& request) {
      wire::DescribeShareGroupOffsetsResponse response;
      response.groups.push_back(
          {request.groups.at(0).group_id, {{.topic_name = "t", .partitions = {start}}}});
      return response;
    });
  }

  wire::DescribeShareGroupOffsetsResponse::DescribeShareGroupOffsetsResponsePartition start{
      .start_offset = 30, .lag = 7};
};

TEST_F(AdminShareGroups, TellsTheTypesApart) {
  EXPECT_TRUE(run(describe_group(kafka(), "queue")).value().is_share());
  EXPECT_TRUE(run(describe_group(kafka(), "app")).value().is_streams());
  EXPECT_EQ(run(describe_group(kafka(), "none")).error().what, "group none does not exist");
  EXPECT_TRUE(run(is_share_group(kafka(), "queue")).value());
  EXPECT_FALSE(run(is_share_group(kafka(), "app")).value());
}

TEST_F(AdminShareGroups, BrokerWithoutTheApiHasNoShareGroups) {
  leader = 2;
  EXPECT_FALSE(run(is_share_group(kafka(), "queue")).value());
}

TEST_F(AdminShareGroups, PartitionOfStreamsGroupBelongsToTheActiveTask) {
  const Group group = run(describe_with_lag(kafka(), "app")).value();
  EXPECT_THAT(task_names(group.members[1].streams.value().active_tasks),
              testing::ElementsAre("0_0", "0_1"));
  ASSERT_EQ(group.partitions.size(), 1U);  // The topic has no partition 1.
  EXPECT_EQ(group.partitions.at({"t", 0}).member, 1U);
  EXPECT_EQ(group.total_lag(), kEnd - committed);
}

TEST_F(AdminShareGroups, LagLeavesOutFinishedRecordsIfTheCoordinatorCountsThem) {
  const struct {
    std::int64_t start_offset, reported;
    Code error;
    std::int64_t lag, unknown;
  } cases[] = {{30, 7, Code::kNone, 7, 0},
               {30, -1, Code::kNone, kEnd - 30, 0},
               {-1, -1, Code::kNone, 0, 0},
               {30, 7, Code::kCoordinatorNotAvailable, 0, 1}};
  for (const auto& each : cases) {
    start = {.start_offset = each.start_offset, .lag = each.reported, .error_code = each.error};
    const Group group = run(describe_with_lag(kafka(), "queue")).value();
    EXPECT_EQ(group.total_lag(), each.lag);
    EXPECT_EQ(group.unknown_lags(), each.unknown);
    EXPECT_EQ(std::ssize(group.errors), each.unknown);
    EXPECT_EQ(group.partitions.at({"t", 0}).member, std::nullopt);
  }
}

TEST_F(AdminShareGroups, OffsetsOfMixedTypesKeepTheirOrder) {
  const auto found = run(fetch_offsets_of(
      kafka(), {{.name = "a"}, {.name = "queue", .type = "share"}, {.name = "denied"}}));
  EXPECT_EQ(found[0].value().at({"t", 0}).committed, committed);
  EXPECT_EQ(lag_of(found[1].value(), {}), 7);
  EXPECT_EQ(found[2].error().code, Code::kGroupAuthorizationFailed);
}

TEST_F(AdminShareGroups, SeekCoversUnreadPartitionsAndNeedsEveryStartOffset) {
  Seek seek{.group = "queue", .shift_by = -5, .is_share = true};
  EXPECT_EQ(run(plan_seek(kafka(), seek)).value().at({"t", 0}).to.offset, 25);
  start.start_offset = -1;
  EXPECT_TRUE(is_nothing_to_shift(run(plan_seek(kafka(), seek)).error()));
  seek.shift_by.reset();
  EXPECT_EQ(run(plan_seek(kafka(), seek)).value().at({"t", 0}).to.offset, kStart);
  start.error_code = Code::kCoordinatorNotAvailable;
  EXPECT_EQ(run(plan_seek(kafka(), seek)).error().code, Code::kCoordinatorNotAvailable);
}

TEST_F(AdminShareGroups, SeekReportsTheErrorOfAPartition) {
  one.serve<wire::AlterShareGroupOffsetsRequest>([](const auto& request) {
    EXPECT_EQ(request.topics.at(0).partitions.at(0).start_offset, 12);
    wire::AlterShareGroupOffsetsResponse response;
    response.responses.push_back(
        {.topic_name = "t", .partitions = {{0, Code::kTopicAuthorizationFailed}}});
    return response;
  });
  EXPECT_EQ(run(commit_seek(kafka(), "queue", {{{"t", 0}, 12}}, true)).error().code,
            Code::kTopicAuthorizationFailed);
}

TEST_F(AdminShareGroups, PartitionWithoutLeaderHasNoWindow) {
  const Group group = run(describe_with_lag(kafka(), "queue")).value();
  leader = -1;
  const ShareWindows windows = run(describe_share_windows(kafka(), group));
  EXPECT_EQ(windows.errors.size(), 1U);
  EXPECT_FALSE(windows.total().has_value());
}

}  // namespace
}  // namespace admin
