// These tests run the plans of a ClusterLink against a small model of the API server and the
// controller, and look at the resulting link, Secret and status.
#include "operator/plan/links/link_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/base/base64.h"
#include "operator/plan/labels.h"
#include "operator/plan/links/link_credentials.h"
#include "operator/plan/links/link_request.h"
#include "operator/plan/readiness.h"
#include "operator/plan/secret.h"

namespace kube {
namespace {

class LinkPlans : public testing::Test {
 protected:
  using Outcome = MirrorStepSeen::Outcome;

  LinkPlans() {
    have.cluster = Json::parse(
        R"({"kind": "Cluster", "metadata": {"name": "demo", "namespace": "ns", "uid": "c"}})");
    have.feature_version = 7;
    have.resource = Json::parse(R"({
      "metadata": {"name": "old", "namespace": "ns", "uid": "first", "generation": 1},
      "spec": {"clusterRef": {"name": "demo"}, "source": {"bootstrapServers": "kafka:9092"},
               "topics": ["*"]}})");
  }

  // Reconciles once per second for that long, and as often as something changes in between.
  void run(int seconds = 7) {
    for (int second = 0; second < seconds; ++second, now += 1000) {
      for (int round = 0; round < 10 && once(); ++round) continue;
    }
  }
  void start_mirroring() {
    run();
    have.link->topics = {{"a", {}}, {"b", {}}};
    have.link->topics_age_ms = 100;
    run();
    ASSERT_EQ(shown("Ready"), "True Ready");
  }
  void edit(const Json& patch) {
    have.resource["spec"].merge_patch(patch);
    Json& generation = have.resource["metadata"]["generation"];
    generation = generation.get<int>() + 1;
  }
  Json request(const char* action, const char* topic) {
    Json out = {{"action", action}, {"token", status("requestToken")}, {"discardRecords", true}};
    if (topic != nullptr) out["topics"] = Json::array({topic});
    edit({{"request", nullptr}});
    have.resource["spec"]["request"] = out;
    return out;
  }
  void set_password(const std::string& password) {
    have.secrets["user"].object = {
        {"metadata", {{"labels", {{label::kShared, "true"}}}}},
        {"data", {{"username", base::to_base64("u")}, {"password", base::to_base64(password)}}}};
  }
  void use_password(const std::string& password) {
    set_password(password);
    edit(Json::parse(R"({"source": {"authentication": {"secretName": "user"}}})"));
  }
  void delete_resource() {
    have.resource["metadata"]["deletionTimestamp"] = timestamp(now);
    edit(Json::object());
  }

  Json status(const char* field) const { return have.resource.at("status").value(field, Json()); }
  std::string state() const { return text_at(have.resource, {"status", "request", "state"}); }
  std::string shown(const char* type) const {
    const Json& condition = condition_of(have.resource, type);
    return text_at(condition, {"status"}) + " " + text_at(condition, {"reason"});
  }
  std::string promoted() const {
    std::string out;
    for (const auto& [name, topic] : have.link->topics) out += topic.is_promoted ? name : "";
    return out;
  }
  bool is_held() const { return has_finalizer(have.resource, kLinkFinalizer); }

  LinkHave have;
  base::WallMs now = 1'800'000'000'000;
  Outcome outcome = Outcome::kPossible;  // The controller says this about each mirror.
  int status_writes = 0;
  std::string published;  // This has every status and event.

 private:
  static bool selects(const AlterMirrors& call, const std::string& topic) {
    return call.topics.front() == "*" || call.topics.front() == topic;
  }

  bool once() {
    have.steps.clear();
    const auto spec = link_spec(have.resource);
    const auto question = spec ? mirrors_question(have.resource, *spec, now) : std::nullopt;
    for (const auto& [name, topic] : have.link.value_or(LinkSeen()).topics) {
      if (question && selects(*question, name))
        have.steps.push_back({name, topic.is_promoted ? Outcome::kPossible : outcome, "Why."});
    }
    const Plan plan = plan_link(have, now);
    for (const Action& action : plan.actions)
      std::visit([this](const auto& each) { carry_out(each); }, action);
    return !plan.actions.empty();
  }
  void carry_out(const PatchStatus& it) {
    const Json& schema = object_at(link_schema(), {"properties", "status"});
    EXPECT_EQ(describe(check(schema, it.status, "status")), "");
    have.resource["status"] = it.status;
    published += it.status.dump();
    ++status_writes;
  }
  void carry_out(const PatchFinalizers& it) {
    have.resource["metadata"]["finalizers"] = it.finalizers;
  }
  void carry_out(const EmitEvent& it) { published += it.reason + ": " + it.note; }
  void carry_out(const WriteSecret& it) {
    have.mounted.object.merge_patch(it.object);
    have.mounted.object["metadata"]["resourceVersion"] = std::to_string(++version_);
  }
  void carry_out(const AnnotatePod& it) {
    for (Json& pod : have.broker_pods) {
      if (pod["metadata"]["name"] == it.pod.name)
        pod["metadata"]["annotations"].merge_patch(it.annotations);
    }
  }
  void carry_out(const AlterLink& it) {
    EXPECT_TRUE(is_held());
    if (it.kind == AlterLink::Kind::kDelete) return have.link.reset();
    if (it.kind == AlterLink::Kind::kCreate) have.link = LinkSeen();
    have.link->settings = it.settings;
  }
  void carry_out(const AlterMirrors& it) {
    EXPECT_EQ(state(), "Running");
    for (auto& [name, topic] : have.link->topics) {
      if (!selects(it, name) || outcome != Outcome::kPossible) continue;
      topic.is_promoted = it.action != LinkAction::kResync;
      topic.needs_resync = false;
    }
  }
  void carry_out(const auto& other) { ADD_FAILURE() << describe(Action(other)); }

  int version_ = 0;
};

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
  EXPECT_EQ(state(), "Done");
  EXPECT_FALSE(have.link->settings.reverse);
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

}  // namespace
}  // namespace kube
