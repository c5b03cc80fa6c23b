// Renders what all Pods of the operator have in common, and the Deployment of a stateless program
// such as the gateway. Everything here passes Pod security `restricted`. This code is pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "operator/types/json.h"

namespace kube {

// ---- parts of every Pod. `given` is a `template` field of the spec.

Json container_security();
// The probe uses the container's port "http".
Json http_probe(const char* path, int period_s, int failures, int timeout_s);
// Returns a Pod's spec without containers and volumes. The Pods that `selector` matches prefer
// different Kubernetes Nodes.
Json pod_spec(const Json& selector, const Json& given, bool assigned_ids);
// Merges template.container and template.pod into a complete Pod spec.
void overlay_template(const Json& given, Json& spec);

// ---- a stateless program that serves HTTP on one port

struct Workload {
  Json metadata;  // The Deployment and the budget both have it.
  Json selector;  // These labels select the Pods.
  Json labels;    // The Pods have these labels too.
  std::int32_t replicas = 0;
  std::string container;
  std::string image;
  Json command;
  Json args = Json::array();
  Json env = Json::array();
  int port = 0;
  bool has_tls = false;  // The port is then named "https" instead of "http".
  int metrics_port = 0;  // Unless it is zero, the container has this port too, named "metrics".
  const char* live_path = "";
  const char* ready_path = "";
  Json resources = Json::object();
  Json given = Json::object();
  bool assigned_ids = false;
  Json volumes = Json::array();
  Json mounts = Json::array();
  Json init_containers = Json::array();
  int start_seconds = 120;    // The program is restarted if it does not answer by then.
  int ready_failures = 3;     // So many failed probes in a row make a Pod unready.
  int min_ready_seconds = 0;  // An update waits so long after each new Pod has become ready.

  // Adds a read-only volume, and returns the directory at which it is mounted.
  std::string mount(const std::string& name, Json source);
  void mount_at(const std::string& folder, const std::string& name, Json source);
};

// These return the source of a volume with a whole Secret, with one of its keys, or with the file
// `token`, which has a token of the Pod's ServiceAccount.
Json secret_source(const std::string& name);
Json secret_key_source(const std::string& name, const char* key);
Json token_source(const std::string& audience);

inline const char* scheme_of(bool has_tls) { return has_tls ? "https" : "http"; }

// An update stops an old Pod only once a new one is ready. The Pod template has the annotation
// moldau.dev/revision, which changes whenever the template does.
Json render_deployment(const Workload& workload);
// The budget lets one Pod be evicted at a time.
Json render_workload_budget(const Workload& workload);

// What the status of a Deployment says.
struct Rollout {
  std::int64_t ready = 0;    // This counts old and new Pods.
  bool has_old_pods = true;  // It is also true while the status is outdated.
  bool is_complete = false;  // All Pods are new and ready.
  bool is_overdue = false;   // It has made no progress for minutes.
  std::string refusal;       // Kubernetes cannot create a Pod, for this reason.
  std::string revision;      // New Pods have this revision.
};
// `deployment` may be null.
Rollout rollout_of(const Json* deployment);

}  // namespace kube
