// Checks the listing, the description and the lag of groups with scripted coordinators.
#include "common/admin/groups.h"

#include <gmock/gmock.h>

#include "common/admin/test_partitions.h"
#include "common/wire/msg/consumer_group_describe_request.h"
#include "common/wire/msg/consumer_group_describe_response.h"
#include "common/wire/msg/describe_groups_request.h"
#include "common/wire/msg/describe_groups_response.h"
#include "common/wire/msg/list_groups_request.h"
#include "common/wire/msg/list_groups_response.h"

namespace admin {
namespace {

class AdminGroups : public TestPartitions {
 protected:
  // Only the group "old" is a classic one. Broker 2 does not know the consumer protocol.
  AdminGroups() {
    for (client::TestBroker* broker : {&one, &two}) {
      broker->serve<wire::DescribeGroupsRequest>([](const auto& request) {
        wire::DescribeGroupsResponse response;
        for (const std::string& name : request.groups)
          response.groups.push_back(
              {.group_id = name, .group_state = name == "old" ? "Empty" : "Dead"});
        return response;
      });
    }
    one.serve<wire::ConsumerGroupDescribeRequest>([](const auto& request) {
      wire::ConsumerGroupDescribeResponse response;
      for (const std::string& name : request.group_ids) {
        auto& group = response.groups.emplace_back();
        group.group_id = name;
        if (name != "new") group.error_code = Code::kGroupIdNotFound;
        group.members.emplace_back().assignment.topic_partitions = {
            {.topic_name = "t", .partitions = {0, 1}}};
      }
      return response;
    });
  }
};

TEST_F(AdminGroups, ListingSurvivesBrokerAndNamesEachGroupOnce) {
  for (client::TestBroker* broker : {&one, &two}) {
    broker->serve<wire::ListGroupsRequest>([this, broker](const auto&) {
      return wire::ListGroupsResponse{.groups = {{broker == &one ? "z" : "a"}, {"moving"}}};
    });
  }
  const auto name = [](const char* text) { return testing::Field(&ListedGroup::name, text); };
  EXPECT_THAT(run(list_groups(kafka()))->groups,
              testing::ElementsAre(name("a"), name("moving"), name("z")));
  two.fault = Fault::kSilence;
  const GroupListing rest = run(list_groups(kafka())).value();
  EXPECT_THAT(rest.groups, testing::ElementsAre(name("moving"), name("z")));
  EXPECT_EQ(rest.errors.size(), 1U);
}

// Goal: a list that lacks a coordinator's partition does not pass for a whole one.
TEST_F(AdminGroups, ListingNamesAPartitionBetweenTwoLeaders) {
  for (client::TestBroker* broker : {&one, &two}) {
    broker->serve<wire::ListGroupsRequest>([](const wire::ListGroupsRequest& request) {
      EXPECT_TRUE(request.moldau_wants_coverage);
      return wire::ListGroupsResponse{.moldau_coverage = {1, 0}};
    });
  }
  const GroupListing listing = run(list_all_groups(kafka())).value();
  EXPECT_THAT(listing.errors.at(0).what, testing::HasSubstr("__consumer_offsets-1"));
}

TEST_F(AdminGroups, DescribesBothProtocolsTogether) {
  const auto found = run(describe_groups(kafka(), {{.name = "new", .coordinator = 1},
                                                   {.name = "none", .coordinator = 1},
                                                   {.name = "new", .coordinator = 2},
                                                   {.name = "old"}}));
  EXPECT_EQ(found[0].value().type, "consumer");
  EXPECT_EQ(found[1].error().code, Code::kGroupIdNotFound);
  EXPECT_EQ(found[2].error().code, Code::kGroupIdNotFound);
  EXPECT_EQ(found[3].value().type, "classic");
  EXPECT_EQ(found[3]->coordinator, 1);
}

TEST_F(AdminGroups, FetchesOffsetsOfManyGroupsInFewRequests) {
  std::vector<ListedGroup> groups{{.name = "denied", .coordinator = 1}};
  for (std::size_t i = 0; i < kGroupsPerRequestMax + 2; ++i)
    groups.push_back({.name = std::to_string(i), .coordinator = i == 5 ? 2 : 1});
  const auto found = run(fetch_committed_of(kafka(), groups));
  EXPECT_THAT(fetched_group_counts, testing::UnorderedElementsAre(kGroupsPerRequestMax, 2, 1));
  EXPECT_EQ(found.front().error().code, Code::kGroupAuthorizationFailed);
  for (std::size_t i = 1; i < found.size(); ++i) EXPECT_EQ(found[i].value().size(), 1U) << i;
}

TEST_F(AdminGroups, LagIsNeverNegativeAndUnknownWithoutLeader) {
  Group group = run(describe_with_lag(kafka(), "new")).value();
  EXPECT_EQ(group.total_lag(), kEnd - committed);
  EXPECT_EQ(group.member_of(group.partitions.at({"t", 1})), &group.members.front());
  EXPECT_EQ(group.unknown_lags(), 0);
  committed = kEnd + 1;
  EXPECT_EQ(run(describe_with_lag(kafka(), "new"))->partitions.at({"t", 0}).lag(), 0);
  refusal_count = kLeaderAttemptsMax;
  group = run(describe_with_lag(kafka(), "new")).value();
  EXPECT_EQ(group.unknown_lags(), 1);
  EXPECT_EQ(group.errors.size(), 1U);
}

TEST(AdminLag, SumNeedsCommitsAndEveryEnd) {
  const PartitionOffsets ends{.offsets = {{{"t", 0}, 9}, {{"t", 1}, 9}}};
  EXPECT_EQ(lag_of({{{"t", 0}, {4}}, {{"t", 1}, {7}}}, ends), 7);
  EXPECT_EQ(lag_of({{{"t", 0}, {4}}, {{"t", 2}, {7}}}, ends), std::nullopt);
  EXPECT_EQ(lag_of({}, ends), std::nullopt);
}

}  // namespace
}  // namespace admin
