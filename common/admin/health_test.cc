// Checks the findings that result from given replies of the controller and from metadata.
#include "common/admin/health.h"

#include <gtest/gtest.h>

#include "common/admin/brokers.h"
#include "proto/controller.pb.h"

namespace admin {
namespace {

TEST(AdminHealth, OnlyBadFindingsMakeClusterUnhealthy) {
  proto::ClusterHealthReply reply;
  reply.set_healthy(true);
  auto* draining = reply.add_findings();
  draining->set_kind(proto::FINDING_KIND_BROKER_DRAINING);
  draining->set_broker_id(2);
  reply.add_notices()->set_kind(proto::FINDING_KIND_STRAY_REPLICAS);
  reply.add_notices();  // It is of an unknown kind.
  const Health health = health_of(reply);
  EXPECT_TRUE(health.healthy);
  EXPECT_EQ(command_for(health.findings.at(0)), "moldau balance status");
  EXPECT_EQ(command_for(health.findings.at(1)), "");
  ClusterFacts facts{.brokers = {{1, {}}, {2, {}}}};
  add_draining(health, facts);
  EXPECT_EQ(facts.brokers[1].state(), "up");
  EXPECT_EQ(facts.brokers[2].state(), "draining");
  reply.add_findings()->set_kind(proto::FINDING_KIND_OFFLINE);
  EXPECT_FALSE(health_of(reply).healthy);
}

TEST(AdminHealth, SilentVoterIsDown) {
  proto::DescribeQuorumReply quorum;
  quorum.set_leader_id(1);
  for (const std::int64_t silence_ms :
       {std::int64_t{-1}, kControllerSilenceMaxMs, kControllerSilenceMaxMs + 1}) {
    auto* voter = quorum.add_voters();
    voter->set_id(quorum.voters_size());
    voter->set_last_contact_ms(silence_ms);
    voter->set_log_end_offset(100 - voter->id());
  }
  quorum.add_observers()->set_log_end_offset(-1);
  Health health;
  add_quorum(quorum, health);
  EXPECT_EQ(health.controllers_live, 2);
  ASSERT_EQ(health.findings.size(), 1U);
  EXPECT_TRUE(health.findings[0].message.starts_with("Controller 3 has not answered for 2 s."));
  std::string members;
  for (const QuorumMember& each : members_of(quorum))
    members += each.status() + " " + std::to_string(each.lag) + ", ";
  EXPECT_EQ(members, "leader 0, follower 1, down 2, observer -1, ");
}

TEST(AdminHealth, WithoutControllerMetadataStillShowsPartitions) {
  const client::Error error = client::refusal("broker", wire::ErrorCode::kRequestTimedOut,
                                              "no controller leads: 1 is down");
  EXPECT_TRUE(is_controller_failure(error));
  EXPECT_FALSE(is_controller_failure({.what = "connection refused"}));
  EXPECT_FALSE(
      is_controller_failure(client::refusal("", wire::ErrorCode::kClusterAuthorizationFailed)));
  wire::MetadataResponse metadata;
  metadata.topics = {{.name = "t", .partitions = {{.leader_id = -1, .replica_nodes = {1}}, {}}}};
  const Health health = health_without_controller(error, metadata);
  EXPECT_EQ(health.partitions, 2);
  ASSERT_EQ(health.findings.size(), 2U);
  EXPECT_TRUE(health.findings[0].message.starts_with("No controller leads: 1 is down"));
  EXPECT_TRUE(health.findings[1].message.starts_with("1 partition had no leader"));
}

}  // namespace
}  // namespace admin
