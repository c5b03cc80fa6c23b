// These tests send requests to a ClusterLink, and look at what they do to the link's topics.
#include "operator/plan/links/link_request.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string_view>
#include <tuple>

#include "operator/plan/links/test_link_plans.h"

namespace kube {
namespace {

TEST_F(LinkPlans, RunARequestOnlyOnce) {
  start_mirroring();
  const Json first = request("Promote", "a");
  run();
  EXPECT_EQ(promoted(), "a");
  EXPECT_EQ(shown("RequestDone"), "True AsWanted");
  have.link->topics["a"] = {};  // The topic has become a mirror again.
  run();
  EXPECT_EQ(promoted(), "");
  request("Promote", "b");
  run();
  edit({{"request", first}});
  run();
  EXPECT_EQ(promoted(), "b");
  EXPECT_EQ(shown("Degraded"), "True RequestIgnored");
}

TEST_F(LinkPlans, IgnoreTheRequestOfAnEarlierResource) {
  start_mirroring();
  request("Failover", "*");
  have.resource["metadata"].update({{"uid", "second"}, {"generation", 1}});
  have.resource.erase("status");
  run();
  EXPECT_EQ(state(), "Ignored");
  EXPECT_EQ(promoted(), "");
}

TEST_F(LinkPlans, IgnoreARequestThatWasWithdrawnUnseen) {
  start_mirroring();
  const Json unseen = request("Failover", "*");
  edit({{"request", nullptr}});
  have.control_error = "The controllers are down.";
  run();
  have.control_error.clear();
  edit({{"request", unseen}});
  run();
  EXPECT_EQ(state(), "Ignored");
  EXPECT_EQ(promoted(), "");
}

// Each of these requests ends unfinished, and must stay so when a promotion becomes possible.
TEST_F(LinkPlans, NeverResumeARequestThatHasEnded) {
  start_mirroring();
  const std::tuple<Outcome, int, const char*> cases[] = {{Outcome::kRefused, 15, "Failed"},
                                                         {Outcome::kWaiting, 305, "Failed"},
                                                         {Outcome::kWaiting, 0, "Cancelled"}};
  for (const auto& [answer, seconds, end] : cases) {
    outcome = answer;
    const Json given = request("Promote", "*");
    run(7);
    EXPECT_EQ(shown("Progressing"), "True RequestRunning");
    if (seconds == 0) edit({{"request", nullptr}});
    run(seconds + 1);
    outcome = Outcome::kPossible;
    edit({{"request", given}});
    run();
    EXPECT_EQ(state(), end);
    EXPECT_EQ(promoted(), "");
  }
}

TEST_F(LinkPlans, ResyncOnlyWhileAsked) {
  start_mirroring();
  have.link->topics["a"].needs_resync = true;
  request("Resync", "*");
  run();
  EXPECT_FALSE(have.link->topics["a"].needs_resync);
  have.link->topics["a"].needs_resync = true;
  run();
  EXPECT_TRUE(have.link->topics["a"].needs_resync);
}

TEST_F(LinkPlans, ReverseForOnePassOverTheSource) {
  start_mirroring();
  have.link->topics_age_ms = 60'000;
  request("Reverse", nullptr);
  run(20);
  EXPECT_TRUE(have.link->settings.reverse);
  have.link->topics_age_ms = 100;
  have.link->topics["c"] = {.is_resyncing = true};
  run();
  EXPECT_EQ(state(), "Running");
  have.link->topics["c"] = {};
  run();
  EXPECT_EQ(state(), "Running");
  have.link->settings.reverse = false;
  run();
  EXPECT_EQ(state(), "Done");
  EXPECT_FALSE(have.link->settings.reverse);
}

TEST_F(LinkPlans, PromoteAllTopicsOrNone) {
  start_mirroring();
  exceptions["b"] = Outcome::kWaiting;
  request("Promote", "*");
  run(60);
  exceptions["b"] = Outcome::kRefused;
  run(4);
  EXPECT_EQ(state(), "Running");
  EXPECT_EQ(promoted(), "");
  exceptions["b"] = Outcome::kWaiting;
  run(20);
  exceptions["b"] = Outcome::kRefused;
  run(4);
  exceptions.clear();
  run();
  EXPECT_EQ(state(), "Done");
  EXPECT_EQ(promoted(), "ab");
}

TEST_F(LinkPlans, FailAtALastingRefusalWhateverTheOtherTopicsDo) {
  start_mirroring();
  exceptions["b"] = Outcome::kRefused;
  for (const Outcome other : {Outcome::kWaiting, Outcome::kPossible}) {
    outcome = other;
    request("Promote", "*");
    run(10);
    EXPECT_EQ(state(), "Failed");
    EXPECT_EQ(promoted(), "");
  }
  request("Failover", "*");
  run(10);
  EXPECT_EQ(state(), "Failed");
  EXPECT_EQ(promoted(), "a");
}

TEST_F(LinkPlans, LeaveReverseOffOnceTheClusterHasTurnedItOff) {
  start_mirroring();
  for (const bool is_unseen : {false, true}) {
    reversals = 0;
    ends_reversals_at_once = is_unseen;
    request("Reverse", nullptr);
    run(1);
    have.link->settings.reverse = false;
    run(10);
    EXPECT_EQ(state(), "Done");
    EXPECT_EQ(reversals, 1);
  }
}

TEST_F(LinkPlans, TurnReverseOnAgainOnlyIfTheCallHasFailed) {
  start_mirroring();
  request("Reverse", nullptr);
  run(1);
  have.link->settings.reverse = false;
  have.failures.emplace_back();
  const LinkSpec spec = *link_spec(have.resource);
  EXPECT_FALSE(advance_request(have, spec, now).reverses);
  have.resource["status"]["request"].erase("reverseTime");
  EXPECT_TRUE(advance_request(have, spec, now).reverses);
}

TEST_F(LinkPlans, StopReversingWhenTheLinkIsRetained) {
  start_mirroring();
  edit({{"deletionPolicy", "Retain"}});
  run();
  request("Reverse", nullptr);
  run(1);
  ASSERT_TRUE(have.link->settings.reverse);
  delete_resource();
  run(1);
  EXPECT_FALSE(is_held() || have.link->settings.reverse);
}

TEST_F(LinkPlans, NameTheTopicsThatTheLinkSkips) {
  start_mirroring();
  have.link->skipped = {{"config", "a/x", "Why."}};
  run();
  EXPECT_EQ(shown("CaughtUp"), "True AsWanted");
  have.link->skipped.push_back({"topic", "taken", "Why."});
  run();
  EXPECT_EQ(shown("CaughtUp"), "False TopicsSkipped");
  request("Promote", "a");
  run();
  EXPECT_EQ(result(), "The request is done for 1 topics.");
  ends_reversals_at_once = true;
  for (const char* action : {"Reverse", "Failover"}) {
    request(action, std::string_view(action) == "Reverse" ? nullptr : "*");
    run(10);
    EXPECT_EQ(state(), "Done");
    EXPECT_THAT(result(), testing::HasSubstr("skips the topics taken,"));
  }
}

}  // namespace
}  // namespace kube
