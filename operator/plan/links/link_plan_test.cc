// These tests run the plans of a ClusterLink against a small model of the API server and the
// controller, and look at the resulting link, Secret and status.
#include "operator/plan/links/link_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <utility>

#include "common/base/base64.h"
#include "operator/plan/labels.h"
#include "operator/plan/links/link_credentials.h"
#include "operator/plan/links/test_link_plans.h"
#include "operator/plan/secret.h"

namespace kube {
namespace {

TEST_F(LinkPlans, ApplyEverySetting) {
  start_mirroring();
  EXPECT_EQ(have.link->settings,
            (LinkSettings{.source = {"kafka:9092"}, .topics = {"*"}, .acls = true}));
  EXPECT_TRUE(have.mounted.object.is_null());
  edit(Json::parse(R"({"excludeTopics": ["x"], "groups": ["g*"], "excludeGroups": ["gx"],
      "acls": false, "forwardWrites": true, "throttleBytesPerSecond": 5000000000, "paused": true})"));
  run();
  EXPECT_EQ(have.link->settings, (LinkSettings{{"kafka:9092"},
                                               "",
                                               {"*"},
                                               {"x"},
                                               {"g*"},
                                               {"gx"},
                                               false,
                                               true,
                                               5'000'000'000,
                                               true,
                                               false}));
  EXPECT_EQ(shown("CaughtUp"), "False LinkPaused");
}

TEST_F(LinkPlans, WaitInADrill) {
  have.cluster["spec"]["restore"]["readOnly"] = true;
  run();
  EXPECT_EQ(shown("Ready"), "False ReadOnly");
  EXPECT_FALSE(have.link);
  have.resource["metadata"]["annotations"][annotation::kRunInDrill] = "true";
  start_mirroring();
}

TEST_F(LinkPlans, RefuseAnInvalidSpec) {
  const Json valid = have.resource["spec"];
  const std::pair<const char*, const char*> cases[] = {
      {R"({"source": {"bootstrapServers": "kafka"}})", "HOST:PORT"},
      {R"({"source": {"bootstrapServers": "a\nssl.key.location=x:1"}})", "HOST:PORT"},
      {R"({"clusterRef": {"namespace": "other"}})", "unknown field"},
      {R"({"source": {"authentication": {"type": "tls", "secretName": "s"}}})", "tls: is required"},
      {R"({"request": {"action": "Failover", "token": "t"}})", "topics: is required"},
      {R"({"request": {"action": "Reverse", "token": "t"}})", "discardRecords"},
      {R"({"request": {"action": "Resync", "token": "t", "topics": ["*"]}})", "discardRecords"}};
  for (const auto& [patch, problem] : cases) {
    have.resource["spec"] = valid;
    edit(Json::parse(patch));
    run(1);
    EXPECT_THAT(status("message").dump(), testing::HasSubstr(problem));
    EXPECT_FALSE(have.link);
  }
}

TEST_F(LinkPlans, WaitForTheFeatureVersion) {
  have.feature_version = 6;
  run();
  EXPECT_EQ(shown("Degraded"), "True LinkNeedsLevel");
  EXPECT_FALSE(have.link || is_held());
}

TEST_F(LinkPlans, ReportLagTwiceAMinuteAndProblemsSooner) {
  start_mirroring();
  status_writes = 0;
  for (int second = 1; second <= 120; ++second) {
    have.link->topics["a"] = {.lag_records = second, .lag_ms = 9'500};
    run(1);
  }
  EXPECT_THAT(status_writes, testing::AllOf(testing::Ge(4), testing::Le(5)));
  EXPECT_EQ(status("lagSeconds"), 9);
  EXPECT_EQ(shown("CaughtUp"), "False CatchingUp");
  have.link->errors = {"No route."};
  run();
  EXPECT_EQ(shown("Progressing"), "True SourceUnreachable");
  run(130);
  EXPECT_EQ(shown("Degraded"), "True SourceUnreachable");
  have.link->problems.assign(500, {"a", 3, "Gap", "Records are missing."});
  run();
  EXPECT_EQ(shown("Degraded"), "True PartitionsStopped");
  EXPECT_EQ(status("problems").size(), 20U);
}

TEST_F(LinkPlans, DeliverAndRotateCredentials) {
  Json pod = {{"metadata", {{"name", "new"}}}};
  pod["spec"]["volumes"][0]["name"] = kLinkCredentialsVolume;
  have.broker_pods = {pod};
  use_password("first-word");
  start_mirroring();
  have.mounted.object["data"]["other.properties"] = base::to_base64("kept");
  const Json annotated = have.broker_pods[0];
  set_password("second-word");
  run();
  EXPECT_EQ(have.link->settings.credentials, "old");
  EXPECT_THAT(data_of(have.mounted)["old.properties"], testing::HasSubstr("second-word"));
  EXPECT_NE(have.broker_pods[0], annotated);
  EXPECT_FALSE(find(have.broker_pods[0], {"metadata", "annotations", annotation::kRestart}));
  EXPECT_THAT(published + have.broker_pods[0].dump(), testing::Not(testing::HasSubstr("-word")));

  have.broker_pods.push_back({{"metadata", {{"name", "earlier"}}}});
  run();
  EXPECT_EQ(text_at(have.broker_pods[1], {"metadata", "annotations", annotation::kRestart}),
            "true");
  edit(Json::parse(R"({"source": {"authentication": null}})"));
  run();
  EXPECT_EQ(data_of(have.mounted), (SecretData{{"other.properties", "kept"}}));
}

TEST_F(LinkPlans, LeaveAForeignSecretAlone) {
  const Json foreign = {{"metadata", {{"name", "demo-link-credentials"}}}};
  have.mounted.object = foreign;
  use_password("word");
  run();
  EXPECT_EQ(shown("Degraded"), "True SecretRefused");
  EXPECT_EQ(have.mounted.object, foreign);
  EXPECT_FALSE(have.link);
}

TEST_F(LinkPlans, FailOverWithoutTheSecrets) {
  use_password("word");
  start_mirroring();
  have.secrets.clear();
  edit(Json::parse(R"({"source": {"bootstrapServers": "other:1"}})"));
  run();
  EXPECT_EQ(shown("Degraded"), "True SecretRefused");
  EXPECT_EQ(have.link->settings.source.front(), "kafka:9092");
  request("Failover", "*");
  run();
  EXPECT_EQ(promoted(), "ab");
  EXPECT_EQ(shown("Ready"), "True Promoted");
}

TEST_F(LinkPlans, DeleteTheLinkOnlyAfterItsPromotion) {
  use_password("word");
  start_mirroring();
  delete_resource();
  run();
  EXPECT_EQ(shown("Stalled"), "True MirrorsRemain");
  EXPECT_TRUE(is_held() && have.link);
  request("Promote", "*");
  run();
  EXPECT_FALSE(is_held() || have.link);
  EXPECT_THAT(data_of(have.mounted), testing::IsEmpty());
}

TEST_F(LinkPlans, RetainTheLinkWithAWarning) {
  use_password("word");
  start_mirroring();
  edit({{"deletionPolicy", "Retain"}});
  delete_resource();
  run();
  EXPECT_TRUE(!is_held() && have.link && data_of(have.mounted).contains("old.properties"));
  EXPECT_THAT(published, testing::HasSubstr("LinkRetained"));
}

TEST_F(LinkPlans, WaitForTheControllersOnlyWhileTheClusterExists) {
  start_mirroring();
  have.link.reset();
  have.control_error = "The controllers are down.";
  delete_resource();
  run();
  EXPECT_TRUE(is_held());
  have.cluster = nullptr;
  run();
  EXPECT_FALSE(is_held());
}

TEST_F(LinkPlans, ClaimNothingAboutTheLagWithoutAController) {
  start_mirroring();
  ASSERT_EQ(shown("CaughtUp"), "True AsWanted");
  const auto link = std::exchange(have.link, std::nullopt);
  have.control_error = "The controllers are down.";
  run();
  EXPECT_EQ(shown("CaughtUp"), "False ClusterUnreachable");
  EXPECT_TRUE(status("lagRecords").is_null() && status("lagSeconds").is_null());
  have.link = link;
  have.control_error.clear();
  run();
  EXPECT_EQ(shown("CaughtUp"), "True AsWanted");
  EXPECT_EQ(status("lagSeconds"), 0);
}

}  // namespace
}  // namespace kube
