// These tests give a Schema's plan scripted answers of the registry.
#include "operator/plan/gateway/subject_plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace kube {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class SubjectPlanTest : public testing::Test {
 protected:
  void answer(const std::string& call, int status, const char* body) {
    registry[call] = {status, Json::parse(body), status == 200 ? "" : "an error"};
  }

  // Plans once, writes the status and finalizers, and returns the calls that change the registry.
  std::vector<std::string> plan() {
    have.spec = subject_spec(have.resource);
    have.cluster_spec = cluster_spec({{"spec", cluster}}).value();
    have.answers.clear();
    SubjectStep step = plan_subject(have, 0);
    for (; step.question; step = plan_subject(have, 0)) {
      const auto found = registry.find(step.question->method + " " + step.question->path);
      const HttpAnswer absent{404, {{"error_code", 40401}}, "not found"};
      EXPECT_FALSE(have.answers.contains(step.question->what));
      have.answers[step.question->what] = found == registry.end() ? absent : found->second;
    }
    std::vector<std::string> out;
    for (const Action& action : step.plan.actions) {
      if (const auto* it = std::get_if<PatchStatus>(&action)) have.resource["status"] = it->status;
      if (const auto* it = std::get_if<PatchFinalizers>(&action))
        have.resource["metadata"]["finalizers"] = it->finalizers;
      if (const auto* it = std::get_if<CallHttp>(&action)) {
        out.push_back(it->method + " " + it->path);
        last_body = it->body;
      }
    }
    return out;
  }
  std::string ready() const {
    const Json& found = condition_of(have.resource, "Ready");
    return text_at(found, {"reason"}) + ": " + text_at(found, {"message"});
  }
  void register_version() {
    answer("POST /subjects/orders?normalize=false", 200, R"({"id": 7, "version": 1})");
    answer("GET /subjects/orders/versions/latest", 200, R"({"version": 2})");
  }
  Json& spec() { return have.resource["spec"]; }

  SubjectHave have{.resource = Json::parse(R"({"kind": "Schema",
                       "metadata": {"name": "orders", "namespace": "n", "generation": 1},
                       "spec": {"clusterRef": {"name": "demo"}, "schema": "text"}})"),
                   .has_cluster = true};
  Json cluster = {{"gateway", Json::object()}};
  std::map<std::string, HttpAnswer> registry;
  Json last_body;
};

// Goal: the level is set before the schema is registered, with its references resolved.
TEST_F(SubjectPlanTest, SetsTheLevelAndThenRegisters) {
  spec().update(Json::parse(R"({"subject": ":.eu:a/b", "type": "JSON", "compatibility": "FULL",
      "normalize": true, "references": [{"name": "x.json", "subject": "x"}]})"));
  EXPECT_THAT(plan(), ElementsAre("PUT /config/%3A.eu%3Aa%2Fb"));
  answer("GET /config/%3A.eu%3Aa%2Fb", 200, R"({"compatibilityLevel": "FULL"})");
  EXPECT_THAT(plan(), IsEmpty());
  EXPECT_THAT(ready(), HasSubstr("WaitingForReference"));
  answer("GET /subjects/x/versions/latest", 200, R"({"version": 4})");
  EXPECT_THAT(plan(), ElementsAre("POST /subjects/%3A.eu%3Aa%2Fb/versions?normalize=true"));
  EXPECT_EQ(last_body, Json::parse(R"({"schemaType": "JSON", "schema": "text",
      "references": [{"name": "x.json", "subject": "x", "version": 4}]})"));
}

// Goal: only a level that the operator has set is reset.
TEST_F(SubjectPlanTest, ResetsOnlyItsOwnLevel) {
  register_version();
  answer("GET /config/orders", 200, R"({"compatibilityLevel": "FULL"})");
  EXPECT_THAT(plan(), IsEmpty());
  have.resource["status"]["compatibility"] = "FULL";
  EXPECT_THAT(plan(), ElementsAre("DELETE /config/orders"));
  answer("GET /config/orders", 200, R"({"compatibilityLevel": "NONE"})");
  EXPECT_THAT(plan(), IsEmpty());
  EXPECT_FALSE(have.resource["status"].contains("compatibility"));
}

// Goal: the status has the registry's reasons, and keeps the last registered ID.
TEST_F(SubjectPlanTest, ReportsWhatTheRegistrySays) {
  register_version();
  EXPECT_THAT(plan(), IsEmpty());
  EXPECT_EQ(
      ready(),
      "Ready: The schema is version 1 and has the ID 7. The subject also has the newer version 2.");
  answer("POST /subjects/orders?normalize=false", 404, R"({"error_code": 40403})");
  answer("POST /compatibility/subjects/orders/versions?normalize=false&verbose=true", 200,
         R"({"is_compatible": false, "messages": ["The field price has no default."]})");
  EXPECT_THAT(plan(), IsEmpty());
  EXPECT_EQ(
      ready(),
      "Incompatible: The schema is incompatible with the subject: The field price has no default.");
  EXPECT_EQ(have.resource["status"]["id"], 7);
  EXPECT_EQ(condition_of(have.resource, "Stalled")["status"], "True");
  answer("POST /subjects/orders?normalize=false", 422,
         R"({"error_code": 42201, "message": "line 1"})");
  EXPECT_THAT(plan(), IsEmpty());
  EXPECT_EQ(ready(), "InvalidSchema: The registry rejects the schema: line 1");
}

// Goal: an outage changes nothing, while a refusal or a foreign 404 is reported.
TEST_F(SubjectPlanTest, TellsAnOutageFromARefusal) {
  for (const auto& [status, reason] : {std::pair(0, "Ready"),
                                       {503, "Ready"},
                                       {401, "GatewayUnreachable"},
                                       {404, "GatewayUnreachable"}}) {
    register_version();
    plan();
    answer("POST /subjects/orders?normalize=false", status, "null");
    EXPECT_THAT(plan(), IsEmpty());
    EXPECT_THAT(ready(), testing::StartsWith(reason)) << status;
  }
}

// Goal: nothing is written for a Schema that may not or cannot be registered.
TEST_F(SubjectPlanTest, RefusesBeforeItWrites) {
  const auto expect_refusal = [this](const char* reason) {
    EXPECT_THAT(plan(), IsEmpty()) << reason;
    EXPECT_THAT(ready(), testing::StartsWith(reason));
  };
  cluster["gateway"]["readOnly"] = true;
  expect_refusal("NotAllowed");
  cluster.erase("gateway");
  expect_refusal("NoGateway");
  have.resource["metadata"]["creationTimestamp"] = "2026-01-02T00:00:00Z";
  have.rivals = {{"older", "u", "2026-01-01T00:00:00Z"}};
  expect_refusal("Conflict");
  have.has_cluster = false;
  expect_refusal("ClusterNotFound");
  for (const char* subject : {":.:orders", ":.__GLOBAL:", ":.eu:", ":.eu", "__GLOBAL", "a\nb"}) {
    spec()["subject"] = subject;
    expect_refusal("InvalidSpec: spec.subject");
  }
}

// Goal: a Schema of another namespace reaches only the subjects of its granted topics.
TEST_F(SubjectPlanTest, StaysWithinItsGrant) {
  spec()["clusterRef"]["namespace"] = "kafka";
  const auto allows = [this](const char* prefix, const char* subject) {
    return !check_subject_grant(have.resource, subject, {{"prefix", prefix}});
  };
  EXPECT_TRUE(allows("pay-", "pay-orders-value") && allows("pay-", "pay-common") &&
              allows("pay-", "pay-orders-com.acme.Order") && allows("pay-", "pay-money.proto") &&
              allows("", "a"));
  EXPECT_FALSE(allows("pay-", "pay-Order") || allows("pay-", "pay-com.acme.Order"));
  EXPECT_FALSE(allows("pay-", "pay-value") || allows("pay-", "web-key") ||
               allows("", "__x-value") || allows("", ":.eu:a"));
  EXPECT_THAT(plan(), IsEmpty());
  EXPECT_THAT(ready(), HasSubstr("does not list this namespace"));
  have.grant = {{"prefix", "ord"}, {"allowDeletion", false}};
  spec()["references"] = Json::parse(R"([{"name": "a", "subject": "secret"}])");
  EXPECT_THAT(plan(), IsEmpty());
  EXPECT_THAT(ready(), HasSubstr("rules out the subject secret"));
  spec()["deletionPolicy"] = "Delete";
  EXPECT_THAT(plan(), IsEmpty());
  EXPECT_THAT(ready(), HasSubstr("LimitExceeded"));
}

// Goal: a Schema of another namespace neither registers nor deletes through an alias.
TEST_F(SubjectPlanTest, FollowsNoAliasForAnotherNamespace) {
  spec()["clusterRef"]["namespace"] = "kafka";
  spec()["deletionPolicy"] = "Delete";
  have.grant = {{"prefix", "ord"}};
  plan();
  EXPECT_THAT(plan(), ElementsAre("POST /subjects/orders/versions?normalize=false"));
  answer("GET /config/orders", 200, R"({"alias": "secret-value"})");
  EXPECT_THAT(plan(), IsEmpty());
  EXPECT_THAT(ready(), HasSubstr("NotAllowed: The subject orders is an alias"));
  have.resource["status"]["id"] = 7;
  have.resource["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z";
  EXPECT_THAT(plan(), IsEmpty());
  EXPECT_FALSE(has_finalizer(have.resource, kSchemaFinalizer));
}

// Goal: a subject is deleted only by the one Schema that has registered it and asks for that.
TEST_F(SubjectPlanTest, DeletesOnlyWhatIsItsOwn) {
  register_version();
  spec()["deletionPolicy"] = "Delete";
  plan();
  plan();
  have.resource["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z";
  const SubjectHave deleted = have;
  const std::function<void()> reasons_to_keep[] = {
      [this] { spec()["deletionPolicy"] = "Retain"; },
      [this] { have.resource["status"].erase("id"); },
      [this] { have.rivals = {{"younger", "u", "2027-01-01T00:00:00Z"}}; },
      [this] { spec()["clusterRef"]["namespace"] = "kafka"; }};
  for (const auto& change : reasons_to_keep) {
    have = deleted;
    change();
    EXPECT_THAT(plan(), IsEmpty());
    EXPECT_FALSE(has_finalizer(have.resource, kSchemaFinalizer));
  }
  have = deleted;
  have.no_access = Readiness::pending(reason::kGatewayUnreachable, "");
  EXPECT_THAT(plan(), IsEmpty());
  EXPECT_TRUE(has_finalizer(have.resource, kSchemaFinalizer));
  have = deleted;
  have.failures = {{"delete subject orders", "it is referenced"}};
  EXPECT_THAT(plan(), ElementsAre("DELETE /subjects/orders"));
  EXPECT_EQ(ready(), "ActionFailed: delete subject orders: it is referenced");
  EXPECT_THAT(plan(), ElementsAre("DELETE /subjects/orders"));
  EXPECT_FALSE(has_finalizer(have.resource, kSchemaFinalizer));
}

}  // namespace
}  // namespace kube
