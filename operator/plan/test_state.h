// The state of the world in test_world.h, which tests read and change between plans.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/base/level.h"
#include "operator/plan/cluster/cluster.h"
#include "operator/plan/labels.h"

namespace kube::test {

struct State {
  Json* pod(const std::string& name) { return at("Pod/" + name); }
  Json* at(const std::string& key) {
    const auto it = objects.find(key);
    return it == objects.end() ? nullptr : &it->second;
  }
  bool is_ready(const std::string& name) {
    const Json* it = pod(name);
    return it && !list_at(*it, {"status", "conditions"}).empty() &&
           text_at(list_at(*it, {"status", "conditions"})[0], {"status"}) == "True";
  }
  std::string condition(const std::string& type) const {
    for (const Json& each : list_at(cluster, {"status", "conditions"})) {
      if (text_at(each, {"type"}) == type) {
        return text_at(each, {"status"}) + " " + text_at(each, {"reason"});
      }
    }
    return "";
  }
  std::set<std::string> pods() const {
    std::set<std::string> out;
    for (const auto& [key, object] : objects) {
      if (key.starts_with("Pod/")) out.insert(key.substr(4));
    }
    return out;
  }
  int not_ready(const std::string& component) {
    int out = 0;
    for (const std::string& name : pods()) {
      const std::string of = text_at(*pod(name), {"metadata", "labels", label::kComponent});
      if (of == component && !is_ready(name)) ++out;
    }
    return out;
  }

  Json cluster;
  std::map<std::string, Json> objects;  // by "Kind/name"
  std::map<std::string, SecretSeen> secrets;
  std::map<std::string, NodeReport> reports;
  std::set<std::int32_t> voters;
  std::map<std::int32_t, BrokerSeen> brokers;
  std::map<std::string, std::string> configs;
  std::set<std::string> broken_images;
  std::set<std::string> foreign;                   // "Kind/name" of others' objects
  std::function<bool(const Json&)> rejects;        // a new Pod
  std::int32_t feature_version = base::kLevelMax;  // images named "first..." know only the first
  std::map<std::string, std::string> node_racks;
  std::map<std::string, std::string> nodes_without_rack;
  std::map<std::string, std::string> lost_volumes;
  ReplicasSeen replicas;
  std::optional<CopySeen> copying;
  BucketSeen bucket;
  bool under_replicated = false;
  std::vector<FindingSeen> findings;  // more of them
  bool stuck_drains = false;
  bool fails_listing = false;  // The controller does not answer a request for all topics.
  bool refuses_restarts = false;
  bool shares_nothing = false;  // no two brokers have a partition in common
  OperatorSettings settings;
  base::WallMs now = 1'800'000'000'000;
  int writes = 0;
  int questions = 0;
  std::vector<std::string> restarted;
  std::vector<std::string> done;  // describe() of each action but statuses and events
};

}  // namespace kube::test
