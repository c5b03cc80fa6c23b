// A small world for plans: an API server that keeps what is applied, Pods that start and end step
// by step, controllers that vote, drain and restart what they are asked to. Enough to see whether
// plans come to rest, and what they do on the way there.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "common/base/level.h"
#include "operator/plan/cluster/cluster.h"
#include "operator/plan/cluster/nodes.h"
#include "operator/plan/cluster/saved_state.h"
#include "operator/plan/labels.h"
#include "operator/plan/names.h"
#include "operator/plan/status.h"
#include "operator/plan/test_state.h"

namespace kube::test {

class World : public State {
 public:
  explicit World(Json spec = Json::object()) {
    cluster = {
        {"apiVersion", kApiVersion},
        {"kind", "Cluster"},
        {"metadata", {{"name", "demo"}, {"namespace", "ns"}, {"uid", "u-demo"}, {"generation", 1}}},
        {"spec", std::move(spec)}};
  }

  // ---- what is there

  ClusterHave observe() {
    if (spec_ != cluster["spec"] && generation_ == cluster["metadata"]["generation"])
      cluster["metadata"]["generation"] = number_at(generation_, {}) + 1;
    spec_ = cluster["spec"];
    generation_ = cluster["metadata"]["generation"];
    ClusterHave have;
    have.resource = cluster;
    for (const auto& [key, object] : objects) have.objects.push_back(object);
    for (const std::string& name : cluster_lookups(have).secrets)
      have.secrets[name] = secrets[name];
    have.reports = reports;
    have.node_racks = node_racks;
    have.nodes_without_rack = nodes_without_rack;
    have.lost_volumes = lost_volumes;
    have.control_error = "nobody leads";
    if (leader() != 0) have.control = control_seen();
    const ClusterQuestions asked = cluster_questions(have, settings);
    questions += asked == ClusterQuestions{} ? 0 : 1;
    for (const Json& each : asked.new_objects) {
      const std::string key = name_of(each).kind + "/" + name_of(each).name;
      if (foreign.contains(key)) have.taken.insert(key);
    }
    for (const Json& each : asked.new_pods) {
      if (rejects && rejects(each)) have.rejected_pods[name_of(each).name] = "it is invalid";
    }
    if (!have.control) return have;
    for (const std::int32_t id : asked.may_restart) {
      have.control->may_restart[id] = {may_restart(id), {"orders-0 would be offline"}};
    }
    for (const std::int32_t id : asked.drains) {
      have.control->drains[id] = {brokers[id].replicas, 0, 0, {}, copying};
    }
    if (asked.all_topics && !fails_listing) have.control->replicas = replicas;
    if (asked.even_out) have.control->even_out_moves = moves();
    return have;
  }

  ControlSeen control_seen() {
    ControlSeen control;
    control.cluster_id = "cluster-id";
    control.leader_id = leader();
    for (const std::int32_t id : voters) control.voters.push_back({id, 0, 0});
    for (const auto& [id, broker] : brokers) control.brokers.push_back(broker);
    control.cluster_configs = configs;
    control.healthy = true;
    control.bucket = bucket;
    control.feature_version = feature_version;
    control.supported_feature_version = base::kLevelMax;
    for (const std::string& name : pods()) {
      control.supported_feature_version = std::min(
          control.supported_feature_version, is_ready(name) ? feature_version_of(*pod(name)) : 0);
    }
    if (under_replicated)
      control.findings.push_back({FindingSeen::Kind::kUnderReplicated, 1, -1, "1 partition lags."});
    control.findings.insert(control.findings.end(), findings.begin(), findings.end());
    return control;
  }

  // Another CRD changes the spec, which does not raise the generation.
  void prune_to(const Json& spec) { spec_ = cluster["spec"] = spec; }

  Plan plan() { return plan_cluster(observe(), settings, now); }

  // ---- what is done

  void act(const Action& action) {
    std::visit([this](const auto& each) { carry_out(each); }, action);
  }

  // The world goes on by one step: false when nothing happens any more.
  bool step() {
    bool moved = false;
    for (auto it = objects.begin(); it != objects.end();) {
      const bool ending = it->second["metadata"].contains("deletionTimestamp");
      if (ending) moved = true;
      it = ending ? objects.erase(it) : std::next(it);
    }
    for (auto& [key, object] : objects) {
      if (key.starts_with("Pod/")) moved = step_pod(object) || moved;
      if (key.starts_with("PersistentVolumeClaim/")) moved = step_volume(object) || moved;
    }
    found();
    for (auto& [id, broker] : brokers) {
      const bool away = !has_ready_broker(id);
      moved = moved || broker.fenced != away;
      broker.fenced = away;
      if (broker.draining && broker.replicas > 0 && !stuck_drains) {
        --broker.replicas;
        moved = true;
      }
    }
    const Json& progress = condition_of(cluster, "Progressing");
    const bool waits = progress.dump().contains("minReadySeconds") ||
                       progress.dump().contains("only just") || awaits_budget();
    now += waits ? 5000 : 1000;
    return moved || waits;
  }

 private:
  static int feature_version_of(const Json& pod) {
    return image_of(pod).starts_with("first") ? 1 : base::kLevelMax;
  }

  // The operator wants to look again soon, although it reports nothing.
  bool awaits_budget() {
    return condition("Stable") == "True AsWanted" && findings.empty() &&
           plan().look_again == std::chrono::seconds(1);
  }

  std::int32_t leader() const {
    std::int32_t first = 0;
    std::size_t there = 0;
    for (const std::int32_t id : voters) {
      const auto it = objects.find("Pod/demo-controller-" + std::to_string(id));
      if (it == objects.end() || text_at(it->second, {"status", "phase"}) != "Running") continue;
      if (it->second["metadata"].contains("deletionTimestamp")) continue;
      ++there;
      if (first == 0) first = id;
    }
    return there * 2 > voters.size() ? first : 0;
  }

  bool may_restart(std::int32_t id) const {
    if (refuses_restarts) return false;
    if (shares_nothing) return true;
    return std::ranges::none_of(
        brokers, [&](const auto& each) { return each.first != id && each.second.fenced; });
  }

  std::int32_t moves() const {
    std::int32_t out = 0;
    for (const auto& [id, broker] : brokers) out += broker.replicas == 0 ? 1 : 0;
    return out;
  }

  bool has_ready_broker(std::int32_t id) const {
    return std::ranges::any_of(objects, [&](const auto& each) {
      const Json& object = each.second;
      return each.first.starts_with("Pod/") &&
             text_at(object, {"metadata", "labels", label::kComponent}) == "broker" &&
             text_at(object, {"metadata", "labels", label::kNodeId}) == std::to_string(id) &&
             text_at(object, {"status", "phase"}) == "Running" &&
             !object["metadata"].contains("deletionTimestamp");
    });
  }

  // The first quorum: once all who are to found it run.
  void found() {
    if (!voters.empty()) return;
    std::set<std::int32_t> founders;
    for (const auto& [key, object] : objects) {
      if (!key.contains("/data-demo-controller")) continue;
      const std::string text = text_at(object, {"metadata", "annotations", annotation::kFounders});
      for (const char c : text) {
        if (c != ',') founders.insert(c - '0');
      }
    }
    if (number_at(cluster, {"spec", "controllers", "replicas"}) == 1) founders = {1};
    for (const std::int32_t id : founders) {
      const Json* it = pod("demo-controller-" + std::to_string(id));
      if (it == nullptr || text_at(*it, {"status", "phase"}) != "Running") return;
    }
    voters = founders;
  }

  bool step_pod(Json& pod) {
    const std::string name = text_at(pod, {"metadata", "name"});
    const std::string image = text_at(pod["spec"]["containers"][0], {"image"});
    const Json* volume = at("PersistentVolumeClaim/data-" + name);
    const bool lacks_claim =
        volume == nullptr && !has_empty_dir(pod) && at("ConfigMap/data-" + name);
    if (lacks_claim ||
        (volume != nullptr && (!is_bindable(*volume) || lost_volumes.contains("data-" + name)))) {
      pod["status"] = Json::parse(R"({"phase": "Pending", "conditions": [
          {"type": "PodScheduled", "status": "False", "reason": "Unschedulable"}]})");
      return false;
    }
    if ((volume == nullptr && at("ConfigMap/data-" + name) == nullptr) ||
        objects.count("ConfigMap/" + name + "-config") == 0) {
      return false;  // it waits for them
    }
    if (broken_images.contains(image)) {
      pod["status"] = {
          {"phase", "Pending"},
          {"containerStatuses",
           Json::array({{{"state",
                          {{"waiting",
                            {{"reason", "ImagePullBackOff"}, {"message", "no such image"}}}}}}})}};
      return false;
    }
    if (feature_version_of(pod) < feature_version) {
      Json& container = pod["status"]["containerStatuses"][0];
      container["state"]["waiting"]["reason"] = "CrashLoopBackOff";
      container["lastState"]["terminated"]["message"] =
          std::string(base::kTooOldWords) + "1: start";
      return false;
    }
    const std::string id = text_at(pod, {"metadata", "labels", label::kNodeId});
    const bool broker = text_at(pod, {"metadata", "labels", label::kComponent}) == "broker";
    if (broker && feature_version < base::kUsersLevel &&
        security_phase_of(pod) != SecurityPhase::kUnsecured) {
      pod["status"]["containerStatuses"][0]["state"]["waiting"]["reason"] = "CrashLoopBackOff";
      return false;
    }
    if (text_at(pod, {"status", "phase"}) != "Running") {
      pod["status"] = {
          {"phase", "Running"},
          {"containerStatuses", Json::array({{{"state", {{"running", {{"a", 1}}}}}}})}};
      return true;
    }
    if (is_ready(name) || leader() == 0) return false;
    if (!broker && !voters.contains(std::stoi(id))) return false;  // it knows of no leader
    pod["status"]["conditions"] = Json::array({{{"type", "Ready"}, {"status", "True"}}});
    pod["status"]["conditions"][0]["lastTransitionTime"] = timestamp(now);
    if (broker && !brokers.contains(std::stoi(id))) {
      brokers[std::stoi(id)] = {
          std::stoi(id), "", false, false, voters.empty() ? 0 : first_load, 0};
    }
    return true;
  }

  static bool is_bindable(const Json& volume) {
    return text_at(volume, {"spec", "storageClassName"}) != "missing";
  }

  bool step_volume(Json& volume) {
    if (!is_bindable(volume)) return false;
    const Json size = volume["spec"]["resources"]["requests"]["storage"];
    if (volume["status"]["capacity"]["storage"] == size) return false;
    volume["status"]["capacity"]["storage"] = size;
    return true;
  }

  void carry_out(const ApplyObject& it) {
    note(it);
    const std::string key =
        text_at(it.object, {"kind"}) + "/" + text_at(it.object, {"metadata", "name"});
    EXPECT_FALSE(foreign.contains(key)) << key;
    if (key.starts_with("Pod/") && rejects && rejects(it.object)) return;
    Json& there = objects[key];
    const Json before = there;
    if (there.is_null()) {
      there = it.object;
      there["metadata"]["uid"] = "u-" + std::to_string(++uids_);
    } else if (!key.starts_with("Pod/")) {
      const Json uid = there["metadata"]["uid"];
      const Json status = there.contains("status") ? there["status"] : Json();
      there = it.object;
      there["metadata"]["uid"] = uid;
      if (!status.is_null()) there["status"] = status;
      if (const Json* copy = find(before, {"metadata", "annotations", annotation::kSavedState}))
        there["metadata"]["annotations"][annotation::kSavedState] = *copy;
    }
    if (there != before) ++writes;
  }
  void carry_out(const DeleteObject& it) {
    note(it);
    if (it.object.kind == "Secret") secrets.erase(it.object.name);
    Json* there = at(it.object.kind + "/" + it.object.name);
    if (there == nullptr || text_at(*there, {"metadata", "uid"}) != it.uid) return;
    (*there)["metadata"]["deletionTimestamp"] = "2026-01-01T00:00:00Z";
    ++writes;
    lost_volumes.erase(it.object.name);
    if (it.object.kind == "Pod") restarted.push_back(it.object.name);
  }
  void carry_out(const WriteSecret& it) {
    secrets[text_at(it.object, {"metadata", "name"})].object.merge_patch(it.object);
  }
  void carry_out(const AnnotatePod& it) {
    (*pod(it.pod.name))["metadata"]["annotations"].update(it.annotations);
  }
  void carry_out(const AnnotateVolume& it) {
    (*at(it.volume.kind + "/" + it.volume.name))["metadata"]["annotations"].update(it.annotations);
  }
  void carry_out(const PatchStatus& it) {
    cluster["status"] = it.status;
    ++writes;
  }
  void carry_out(const EmitEvent& it) { events.push_back(it.reason); }
  void carry_out(const DrainBroker& it) {
    note(it);
    brokers.at(it.broker).draining = true;
  }
  void carry_out(const ResumeBroker& it) {
    note(it);
    brokers.at(it.broker).draining = false;
  }
  void carry_out(const UnregisterBroker& it) {
    note(it);
    EXPECT_TRUE(brokers.at(it.broker).fenced);
    EXPECT_EQ(brokers.at(it.broker).replicas, 0);
    brokers.erase(it.broker);
  }
  void carry_out(const AddVoter& it) {
    note(it);
    voters.insert(it.controller);
  }
  void carry_out(const RemoveVoter& it) {
    note(it);
    voters.erase(it.controller);
  }
  void carry_out(const EvenOut& it) {
    note(it);
    for (auto& [id, broker] : brokers) broker.replicas += broker.replicas == 0 ? 1 : 0;
  }
  void carry_out(const FinalizeFeatureVersion& it) { feature_version = it.feature_version; }
  void carry_out(const AlterClusterConfigs& it) {
    note(it);
    for (const auto& [key, value] : it.changes) {
      if (value) {
        configs[key] = *value;
      } else {
        configs.erase(key);
      }
    }
  }
  void carry_out(const auto&) { FAIL() << "not of a Cluster"; }

  void note(const Action& action) { done.push_back(describe(action)); }

  int uids_ = 0;
  Json spec_;  // as it was last observed
  Json generation_;

 public:
  int first_load = 2;  // replicas that a new broker gets at once
  std::vector<std::string> events;
};

}  // namespace kube::test
