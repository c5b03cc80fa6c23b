// This fixture runs the plans of a ClusterLink against a small model of the API server and the
// controller.
#pragma once

#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <string>
#include <variant>

#include "common/base/base64.h"
#include "operator/plan/labels.h"
#include "operator/plan/links/link_plan.h"
#include "operator/plan/links/link_request.h"
#include "operator/plan/readiness.h"

namespace kube {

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
  std::string result() const { return text_at(have.resource, {"status", "request", "message"}); }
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
  Outcome outcome = Outcome::kPossible;       // The controller says this about each mirror.
  std::map<std::string, Outcome> exceptions;  // It says this about these topics instead.
  bool ends_reversals_at_once = false;
  int reversals = 0;  // The setting `reverse` was turned on so often.
  int status_writes = 0;
  std::string published;  // This has every status and event.

 private:
  static bool selects(const AlterMirrors& call, const std::string& topic) {
    return call.topics.front() == "*" || call.topics.front() == topic;
  }

  Outcome outcome_of(const std::string& topic) const {
    return exceptions.contains(topic) ? exceptions.at(topic) : outcome;
  }

  bool once() {
    have.steps.clear();
    const auto spec = link_spec(have.resource);
    const auto question = spec ? mirrors_question(have.resource, *spec, now) : std::nullopt;
    for (const auto& [name, topic] : have.link.value_or(LinkSeen()).topics) {
      if (question && selects(*question, name))
        have.steps.push_back(
            {name, topic.is_promoted ? Outcome::kPossible : outcome_of(name), "Why."});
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
    if (it.settings.reverse && !have.link->settings.reverse) ++reversals;
    have.link->settings = it.settings;
    if (ends_reversals_at_once) have.link->settings.reverse = false;
  }
  void carry_out(const AlterMirrors& it) {
    EXPECT_EQ(state(), "Running");
    for (auto& [name, topic] : have.link->topics) {
      if (!selects(it, name) || outcome_of(name) != Outcome::kPossible) continue;
      topic.is_promoted = it.action != LinkAction::kResync;
      topic.needs_resync = false;
    }
  }
  void carry_out(const auto& other) { ADD_FAILURE() << describe(Action(other)); }

  int version_ = 0;
};

}  // namespace kube
