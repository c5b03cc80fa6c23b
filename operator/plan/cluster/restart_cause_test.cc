#include "operator/plan/cluster/restart_cause.h"

#include <gmock/gmock.h>

#include "operator/plan/test_run.h"

namespace kube {
namespace {

// Goal: a request is named before a change, and a Pod that is terminating needs no restart.
TEST(RestartCause, IsTheFirstThatApplies) {
  test::World world = test::installed(
      Json::parse(R"({"brokers": {"replicas": 1}, "controllers": {"replicas": 1}})"));
  const auto cause = [&] {
    const ClusterHave have = world.observe();
    Draft draft(have, world.settings, cluster_spec(have.resource).value(), world.now);
    check_change(draft);
    return restart_cause(draft, *draft.live(Role::kBroker).at(0));
  };
  EXPECT_EQ(cause(), RestartCause::kNone);
  world.cluster["spec"]["image"] = "another:1";
  EXPECT_EQ(cause(), RestartCause::kChange);
  Json& metadata = (*world.pod("demo-broker-1"))["metadata"];
  metadata["annotations"][annotation::kRestart] = "true";
  EXPECT_EQ(cause(), RestartCause::kRequest);
  metadata["deletionTimestamp"] = timestamp(world.now);
  EXPECT_EQ(cause(), RestartCause::kNone);
}

}  // namespace
}  // namespace kube
