// Additional volumes of brokers: added, expanded, removed from the spec and given up. Plans run
// against the world of test_world.h.
#include "operator/plan/cluster/volumes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "operator/plan/test_run.h"

namespace kube {
namespace {

constexpr const char* kSecondPvc = "PersistentVolumeClaim/data-demo-broker-3-two";
constexpr const char* kBothDirectories =
    "--set=log.dirs=/var/lib/moldau/logs,/var/lib/moldau-volumes/two/logs";

Json with_second_volume(const std::string& size = "5Gi") {
  Json spec;
  spec["brokers"]["storage"]["additionalVolumes"][0] = {{"name", "two"}, {"size", size}};
  return spec;
}

std::string last_argument(test::World& world) {
  return (*world.pod("demo-broker-3"))["spec"]["containers"][0]["args"].back().get<std::string>();
}

TEST(AdditionalVolumes, AreAddedByARollOfTheBrokers) {
  test::World world = test::installed();
  const Json first = *world.at("PersistentVolumeClaim/data-demo-broker-3");
  world.cluster["spec"] = with_second_volume();
  test::run(world, {}, test::one_at_a_time(world));
  EXPECT_THAT(world.restarted,
              testing::ElementsAre("demo-broker-1", "demo-broker-2", "demo-broker-3"));
  EXPECT_EQ(last_argument(world), kBothDirectories);
  EXPECT_EQ((*world.pod("demo-broker-3"))["spec"]["volumes"].back()["persistentVolumeClaim"],
            Json({{"claimName", "data-demo-broker-3-two"}}));
  EXPECT_EQ(*world.at("PersistentVolumeClaim/data-demo-broker-3"), first);
  EXPECT_EQ(world.condition("Stable"), "True AsWanted");
}

TEST(AdditionalVolumes, GrowAndNeverShrink) {
  test::World world = test::installed(with_second_volume());
  for (const char* size : {"1.5Ti", "1Gi"}) {
    world.cluster["spec"] = with_second_volume(size);
    test::run(world);
    EXPECT_EQ((*world.at(kSecondPvc))["spec"]["resources"]["requests"]["storage"], "1.5Ti");
  }
  EXPECT_THAT(world.restarted, testing::IsEmpty());
}

TEST(AdditionalVolumes, StayInUseUntilTheirPvcIsDeleted) {
  test::World world = test::installed(with_second_volume());
  world.cluster["spec"] = Json::object();
  world.objects.erase("Pod/demo-broker-3");
  test::run(world);
  EXPECT_THAT(world.restarted, testing::IsEmpty());
  EXPECT_EQ(last_argument(world), kBothDirectories);
  EXPECT_EQ(world.condition("Degraded"), "True VolumeInUse");
  (*world.at(kSecondPvc))["metadata"]["deletionTimestamp"] = timestamp(world.now);
  test::run(world);
  EXPECT_THAT(world.restarted, testing::ElementsAre("demo-broker-3"));
  EXPECT_NE(last_argument(world), kBothDirectories);
  EXPECT_FALSE(world.at(kSecondPvc));
}

// As after a misspelt StorageClass.
TEST(AdditionalVolumes, ThatWereNeverBoundCanBeTakenBack) {
  test::World world = test::installed();
  world.cluster["spec"] = with_second_volume();
  world.cluster["spec"]["updatePolicy"]["paused"] = true;
  for (const Action& each : world.plan().actions) world.act(each);
  ASSERT_TRUE(world.at(kSecondPvc));
  world.cluster["spec"] = Json::object();
  test::run(world);
  EXPECT_FALSE(world.at(kSecondPvc));
  EXPECT_THAT(world.restarted, testing::IsEmpty());
}

TEST(AdditionalVolumes, FollowTheDeletionPolicy) {
  for (const std::string policy : {"Retain", "Delete"}) {
    Json spec = with_second_volume();
    spec["deletionPolicy"] = policy;
    test::World world = test::installed(spec);
    world.cluster["spec"]["brokers"]["replicas"] = 2;
    test::run(world);
    EXPECT_EQ(world.at(kSecondPvc) != nullptr, policy == "Retain");
    EXPECT_TRUE(world.at("PersistentVolumeClaim/data-demo-broker-2-two"));
  }
}

TEST(AdditionalVolumes, SurviveTheLossOfTheFirstOne) {
  Json spec = with_second_volume();
  spec["deletionPolicy"] = "Delete";
  test::World world = test::installed(spec);
  const Json uid = (*world.at(kSecondPvc))["metadata"]["uid"];
  world.objects.erase("Pod/demo-broker-3");
  world.objects.erase("PersistentVolumeClaim/data-demo-broker-3");
  test::run(world);
  EXPECT_EQ((*world.at(kSecondPvc))["metadata"]["uid"], uid);
  EXPECT_EQ(last_argument(world), kBothDirectories);
}

// Kubernetes stores a size that is not a whole number of bytes in thousandths.
TEST(Amounts, WithAFractionEqualWhatKubernetesStores) {
  EXPECT_EQ(amount_of("1.5Ti"), amount_of("1536Gi"));
  EXPECT_EQ(amount_of("1.1Ti"), amount_of("1209462790553600m"));
  EXPECT_EQ(amount_of("1.1T"), amount_of("1100G"));
}

}  // namespace
}  // namespace kube
