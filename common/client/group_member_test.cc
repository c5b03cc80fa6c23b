#include "common/client/group_member.h"

#include "common/client/test_cluster.h"
#include "common/wire/msg/heartbeat_request.h"
#include "common/wire/msg/heartbeat_response.h"
#include "common/wire/msg/join_group_request.h"
#include "common/wire/msg/offset_commit_request.h"
#include "common/wire/msg/offset_commit_response.h"
#include "common/wire/msg/sync_group_request.h"
#include "common/wire/msg/sync_group_response.h"

namespace client {
namespace {

// The coordinator makes the only member the leader, and answers everything else with `code`.
class GroupMemberTest : public TestCluster {
 protected:
  GroupMemberTest() {
    one.serve<wire::JoinGroupRequest>([this](const wire::JoinGroupRequest& request) {
      joined_as.push_back(request.member_id);
      wire::JoinGroupResponse response{.leader = "m", .member_id = "m"};
      if (request.member_id.empty()) response.error_code = Code::kMemberIdRequired;
      response.members = {{.member_id = "m", .metadata = request.protocols.at(0).metadata}};
      return response;
    });
    one.serve<wire::SyncGroupRequest>([](const wire::SyncGroupRequest& request) {
      return wire::SyncGroupResponse{.assignment = request.assignments.at(0).assignment};
    });
    one.serve<wire::HeartbeatRequest>(
        [this](const auto&) { return wire::HeartbeatResponse{.error_code = code}; });
    one.serve<wire::OffsetCommitRequest>([this](const auto&) {
      return wire::OffsetCommitResponse{.topics = {{.partitions = {{.error_code = code}}}}};
    });
  }
  Try<Membership> heartbeat_after(int seconds) {
    world.run_for(std::chrono::seconds(seconds));
    return run(member.heartbeat());
  }

  Code code = Code::kNone;
  std::vector<std::string> joined_as;
  GroupMember member{kafka(), "g", {"t"}, {}};
};

// Goal: a member keeps its ID through a rebalance, and drops one that the coordinator has lost.
// Method: join after each of the two errors.
TEST_F(GroupMemberTest, JoinsAgainWithTheRightId) {
  EXPECT_EQ(run(member.join()).value(), (Assignment{{"t", {0}}}));
  EXPECT_EQ(member.assigned_counts(), (std::map<std::string, std::int32_t>{{"t", 1}}));
  EXPECT_EQ(member.committer().member_id, "m");
  code = Code::kRebalanceInProgress;
  EXPECT_EQ(heartbeat_after(4), Membership::kLost);
  ASSERT_TRUE(run(member.join()));
  code = Code::kUnknownMemberId;
  EXPECT_EQ(run(member.commit({{{"t", 0}, {.offset = 5}}})), Membership::kLost);
  ASSERT_TRUE(run(member.join()));
  EXPECT_EQ(joined_as, (std::vector<std::string>{"", "m", "m", "", "m"}));
}

// Goal: only the end of the session costs the membership. Method: the coordinator stays busy, and
// finally denies access.
TEST_F(GroupMemberTest, OutlastsACoordinatorThatIsAway) {
  ASSERT_TRUE(run(member.join()));
  code = Code::kCoordinatorLoadInProgress;
  EXPECT_EQ(heartbeat_after(40), Membership::kKept);
  EXPECT_EQ(heartbeat_after(6), Membership::kLost);
  code = Code::kGroupAuthorizationFailed;
  EXPECT_EQ(heartbeat_after(4).error().code, code);
}

}  // namespace
}  // namespace client
