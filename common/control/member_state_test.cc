#include "common/control/member_state.h"

#include <gtest/gtest.h>

#include "common/wire/error_code.h"
#include "proto/controller.pb.h"

namespace control {
namespace {

// Goal: only NOT_CONTROLLER sends the client to another member. Method: replies with each kind of
// error, and one that cannot be parsed.
TEST(MemberState, OnlyNotControllerDeniesLeadership) {
  proto::DescribeQuorumReply reply;
  reply.mutable_error()->set_code(static_cast<int>(wire::ErrorCode::kNotController));
  reply.mutable_error()->set_leader_id(3);
  EXPECT_FALSE(judge(reply.SerializeAsString()).leads);
  EXPECT_EQ(judge(reply.SerializeAsString()).leader, 3);
  reply.mutable_error()->set_code(static_cast<int>(wire::ErrorCode::kInvalidRequest));
  EXPECT_TRUE(judge(reply.SerializeAsString()).leads);
  EXPECT_TRUE(judge("\xff").leads);
}

// Goal: the error blames a missing majority exactly when there is none. Method: one member of
// three is down, and then one of two.
TEST(MemberState, ErrorSaysWhetherAMajorityRuns) {
  std::vector<NamedMember> members = {
      {.id = 1, .address = "a:1", .state = MemberState::unreachable("x: Connection refused")},
      {.id = 2, .state = MemberState::running({})},
      {.id = 3}};
  EXPECT_EQ(no_leader_error(members),
            "no controller leads: controller 1 at a:1 is unreachable, controller 2 is running, "
            "controller 3 has not been asked");
  members.pop_back();
  EXPECT_TRUE(no_leader_error(members).contains("a majority is not running"));
}

}  // namespace
}  // namespace control
