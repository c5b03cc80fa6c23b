#include "controller/cluster/security/callers.h"

#include <gtest/gtest.h>

#include <string>

#include "proto/link_methods.h"
#include "proto/quorum.pb.h"

namespace controller::cluster {
namespace {

namespace methods = proto::methods;

bool may(const std::string& path, const std::string& method, const std::string& request = "") {
  return may_call(base::NodeIdentity::parse("moldau://c/" + path).value(), method, request);
}

// Goal: each role reaches only its own services. Method: one method of each service for each role.
TEST(Callers, KeepToTheirServices) {
  const auto roles_for = [](const std::string& method) {
    std::string roles;
    for (const std::string path : {"operator", "broker/0", "controller/0"}) {
      if (may(path, method)) roles += path.front();
    }
    return roles;
  };
  EXPECT_EQ(roles_for(methods::kAlterAccess), "ob");
  EXPECT_EQ(roles_for(methods::kHeartbeat), "b");
  EXPECT_EQ(roles_for(methods::kAlterMirrors), "ob");
  EXPECT_EQ(roles_for(methods::kReportLinks), "b");
  EXPECT_EQ(roles_for(methods::kSyncLink), "b");
  EXPECT_EQ(roles_for(methods::kQuorumProbe), "c");
  EXPECT_EQ(roles_for(methods::kQuorumMembers), "obc");
  EXPECT_EQ(roles_for(methods::kDescribeQuorum), "obc");
  EXPECT_EQ(roles_for("Other/Method"), "");
}

// Goal: a broker cannot speak for another. Method: send each of its requests with both IDs. This
// fails if a request keeps the ID in another field than BrokerRequestHead does.
TEST(Callers, ABrokerSpeaksOnlyForItself) {
  const auto check = [](const std::string& method, auto request) {
    request.set_broker_id(2);
    EXPECT_TRUE(may("broker/2", method, request.SerializeAsString())) << method;
    EXPECT_FALSE(may("broker/3", method, request.SerializeAsString())) << method;
  };
  check(methods::kRegisterBroker, proto::RegisterBrokerRequest());
  check(methods::kHeartbeat, proto::HeartbeatRequest());
  check(methods::kAlterPartition, proto::AlterPartitionRequest());
  check(methods::kAllocateProducerIds, proto::AllocateProducerIdsRequest());
  check(methods::kReportLinks, proto::ReportLinksRequest());
  check(methods::kSyncLink, proto::SyncLinkRequest());
  check(methods::kMetadata, proto::MetadataRequest());
  EXPECT_FALSE(may("broker/0", methods::kHeartbeat, "\xff"));
}

// Goal: a controller cannot send Raft messages as another. Method: hide one behind its own.
TEST(Callers, AControllerSpeaksOnlyForItself) {
  proto::QuorumStepRequest step;
  step.add_messages()->set_from(1);
  EXPECT_TRUE(may("controller/1", methods::kQuorumStep, step.SerializeAsString()));
  step.add_messages()->set_from(2);
  EXPECT_FALSE(may("controller/1", methods::kQuorumStep, step.SerializeAsString()));
}

}  // namespace
}  // namespace controller::cluster
