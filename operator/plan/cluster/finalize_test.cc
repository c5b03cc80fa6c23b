// Tests when a new feature version is finalized, and what may not happen before and after.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "operator/plan/test_run.h"

namespace kube {
namespace {

class PlanLevels : public testing::Test {
 protected:
  PlanLevels() {
    world.feature_version = 1;
    want("first");
  }
  void want(const char* image) {
    world.restarted.clear();
    world.cluster["spec"]["image"] = image;
    wait(0);
  }
  void wait(base::WallMs seconds) {
    world.now += seconds * 1000;
    test::run(world);
    test::run(world);  // it may have ended with a Pod that fails
  }
  std::string status(const char* field) const { return text_at(world.cluster, {"status", field}); }

  test::World world;
};

// Goal: a rollback is possible while the new release is watched; then its version is finalized.
TEST_F(PlanLevels, RollsWatchesAndFinalizes) {
  want("second");
  wait(200);
  EXPECT_EQ(world.condition("Progressing"), "True Finalizing");
  want("first");
  wait(1000);
  EXPECT_EQ(status("version"), "first");
  want("second");
  EXPECT_EQ(world.feature_version, 1);
  wait(300);
  EXPECT_EQ(world.cluster["status"]["level"], base::kLevelMax);
  EXPECT_EQ(world.cluster["status"]["featureVersion"], base::kLevelMax);
  EXPECT_EQ(world.cluster["status"]["images"][0]["featureVersion"], base::kLevelMax);
  EXPECT_EQ(world.condition("Stable"), "True AsWanted");
}

TEST_F(PlanLevels, ManualLeavesItToPeople) {
  world.cluster["spec"]["updatePolicy"]["finalize"] = "Manual";
  want("second");
  wait(100'000);
  EXPECT_EQ(world.feature_version, 1);
  EXPECT_EQ(world.condition("Stable"), "True AsWanted");
}

// Goal: an image that is too old is refused: at once if it is known, else after one broker has
// tried.
TEST_F(PlanLevels, RefusesADowngrade) {
  want("second");
  wait(300);
  want("first");
  EXPECT_THAT(world.restarted, testing::IsEmpty());
  EXPECT_EQ(status("message"), "first supports feature versions up to 1, but feature version " +
                                   std::to_string(base::kLevelMax) +
                                   " is finalized. The nodes keep running second.");
  want("first-by-another-name");
  EXPECT_THAT(world.restarted, testing::ElementsAre("demo-broker-1", "demo-broker-1"));
  EXPECT_EQ(world.condition("UpgradeBlocked"), "True DowngradeRefused");
  EXPECT_EQ(status("brokersReady"), "3/3");
}

// Goal: no node finds a key in its file that its release, or one that may be put back, refuses.
TEST_F(PlanLevels, HoldsBackConfigsOfALaterLevel) {
  const auto is_written = [&] {
    return world.at("ConfigMap/demo-broker-1-config")->dump().contains("scrub");
  };
  world.cluster["spec"]["config"]["moldau.scrub.interval.ms"] = 0;
  want("second");
  EXPECT_FALSE(is_written());
  EXPECT_EQ(status("message"),
            "spec.config.moldau.scrub.interval.ms is not applied yet, because it requires a "
            "feature version higher than 1.");
  wait(300);
  EXPECT_TRUE(is_written());
  EXPECT_EQ(world.condition("Stable"), "True AsWanted");
}

}  // namespace
}  // namespace kube
