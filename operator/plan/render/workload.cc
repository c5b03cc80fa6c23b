#include "operator/plan/render/workload.h"

#include <utility>

#include "operator/plan/labels.h"

namespace kube {
namespace {

constexpr std::int64_t kPodUser = 10001;
// A rollout is overdue if a new Pod takes this much longer than its program may take to start.
constexpr int kImagePullSeconds = 60;

Json pod_security(bool assigned_ids) {
  Json out = {{"runAsNonRoot", true},
              {"fsGroupChangePolicy", "OnRootMismatch"},
              {"seccompProfile", {{"type", "RuntimeDefault"}}}};
  if (!assigned_ids) out["runAsUser"] = out["runAsGroup"] = out["fsGroup"] = kPodUser;
  return out;
}

Json anti_affinity(const Json& selector) {
  const Json term = {{"topologyKey", "kubernetes.io/hostname"},
                     {"labelSelector", {{"matchLabels", selector}}}};
  return {{"podAntiAffinity",
           {{"preferredDuringSchedulingIgnoredDuringExecution",
             Json::array({{{"weight", 100}, {"podAffinityTerm", term}}})}}}};
}

Json workload_container(const Workload& workload) {
  const auto probe = [&](const char* path, int period_s, int failures) {
    Json out = http_probe(path, period_s, failures, 5);
    out["httpGet"]["port"] = scheme_of(workload.has_tls);
    if (workload.has_tls) out["httpGet"]["scheme"] = "HTTPS";
    return out;
  };
  const Json port = {
      {"name", scheme_of(workload.has_tls)}, {"containerPort", workload.port}, {"protocol", "TCP"}};
  Json out = {{"name", workload.container},
              {"image", workload.image},
              {"command", workload.command},
              {"args", workload.args},
              {"ports", Json::array({port})},
              {"securityContext", container_security()},
              {"startupProbe", probe(workload.live_path, 1, workload.start_seconds)},
              {"livenessProbe", probe(workload.live_path, 10, 6)},
              {"readinessProbe", probe(workload.ready_path, 2, workload.ready_failures)},
              {"terminationMessagePolicy", "FallbackToLogsOnError"}};
  if (workload.metrics_port != 0)
    out["ports"].push_back(
        {{"name", "metrics"}, {"containerPort", workload.metrics_port}, {"protocol", "TCP"}});
  if (!workload.env.empty()) out["env"] = workload.env;
  if (!workload.resources.empty()) out["resources"] = workload.resources;
  if (!workload.mounts.empty()) out["volumeMounts"] = workload.mounts;
  return out;
}

}  // namespace

Json container_security() {
  return {{"allowPrivilegeEscalation", false},
          {"readOnlyRootFilesystem", true},
          {"capabilities", {{"drop", Json::array({"ALL"})}}}};
}

Json http_probe(const char* path, int period_s, int failures, int timeout_s) {
  return {{"httpGet", {{"path", path}, {"port", "http"}}},
          {"periodSeconds", period_s},
          {"failureThreshold", failures},
          {"timeoutSeconds", timeout_s}};
}

Json pod_spec(const Json& selector, const Json& given, bool assigned_ids) {
  Json out = {
      {"restartPolicy", "Always"},
      {"automountServiceAccountToken", false},
      // Variables of a Service named moldau-... would be taken for configuration.
      {"enableServiceLinks", false},
      {"securityContext", pod_security(assigned_ids)},
      {"terminationGracePeriodSeconds", number_at(given, {"terminationGracePeriodSeconds"}, 60)},
      {"affinity", anti_affinity(selector)}};
  for (const char* field : {"nodeSelector", "affinity", "tolerations", "topologySpreadConstraints",
                            "imagePullSecrets", "priorityClassName"}) {
    if (const Json* value = find(given, {field})) out[field] = *value;
  }
  return out;
}

void overlay_template(const Json& given, Json& spec) {
  overlay(spec["containers"][0], object_at(given, {"container"}));
  overlay(spec, object_at(given, {"pod"}));
}

std::string Workload::mount(const std::string& name, Json source) {
  std::string folder = "/run/moldau/" + name;
  mount_at(folder, name, std::move(source));
  return folder;
}

void Workload::mount_at(const std::string& folder, const std::string& name, Json source) {
  source["name"] = name;
  volumes.push_back(std::move(source));
  mounts.push_back({{"name", name}, {"mountPath", folder}, {"readOnly", true}});
}

Json secret_source(const std::string& name) { return {{"secret", {{"secretName", name}}}}; }

Json secret_key_source(const std::string& name, const char* key) {
  Json out = secret_source(name);
  out["secret"]["items"] = Json::array({{{"key", key}, {"path", key}}});
  return out;
}

Json token_source(const std::string& audience) {
  const Json token = {{"serviceAccountToken", {{"path", "token"}, {"audience", audience}}}};
  return {{"projected", {{"sources", Json::array({token})}}}};
}

Json render_deployment(const Workload& workload) {
  Json pod;
  Json& labels = pod["metadata"]["labels"] = object_at(workload.given, {"labels"});
  labels.update(workload.labels);
  labels.update(workload.selector);
  // With this label, a Pod would be admitted to the nodes' internal ports.
  labels.erase(label::kCluster);
  pod["metadata"]["annotations"] = object_at(workload.given, {"annotations"});
  pod["spec"] = pod_spec(workload.selector, workload.given, workload.assigned_ids);
  pod["spec"]["containers"] = Json::array({workload_container(workload)});
  if (!workload.volumes.empty()) pod["spec"]["volumes"] = workload.volumes;
  if (!workload.init_containers.empty()) pod["spec"]["initContainers"] = workload.init_containers;
  overlay_template(workload.given, pod["spec"]);
  const std::string revision = hash_of(pod);
  pod["metadata"]["annotations"][annotation::kRevision] = revision;
  Json out = {{"apiVersion", "apps/v1"}, {"kind", "Deployment"}, {"metadata", workload.metadata}};
  out["spec"] = {{"replicas", workload.replicas},
                 {"revisionHistoryLimit", 2},
                 {"progressDeadlineSeconds", workload.start_seconds + kImagePullSeconds},
                 {"selector", {{"matchLabels", workload.selector}}},
                 {"template", std::move(pod)}};
  if (workload.min_ready_seconds > 0) out["spec"]["minReadySeconds"] = workload.min_ready_seconds;
  out["spec"]["strategy"] = {{"type", "RollingUpdate"},
                             {"rollingUpdate", {{"maxUnavailable", 0}, {"maxSurge", 1}}}};
  return out;
}

Json render_workload_budget(const Workload& workload) {
  Json out = {{"apiVersion", "policy/v1"},
              {"kind", "PodDisruptionBudget"},
              {"metadata", workload.metadata}};
  out["spec"] = {{"maxUnavailable", 1},
                 {"unhealthyPodEvictionPolicy", "AlwaysAllow"},
                 {"selector", {{"matchLabels", workload.selector}}}};
  return out;
}

Rollout rollout_of(const Json* deployment) {
  if (deployment == nullptr) return {};
  const Json& status = object_at(*deployment, {"status"});
  Rollout out{.ready = number_at(status, {"readyReplicas"}),
              .revision = text_at(*deployment, {"spec", "template", "metadata", "annotations",
                                                annotation::kRevision})};
  if (number_at(status, {"observedGeneration"}) <
      number_at(*deployment, {"metadata", "generation"}))
    return out;
  const std::int64_t wanted = number_at(*deployment, {"spec", "replicas"});
  out.has_old_pods = number_at(status, {"replicas"}) > number_at(status, {"updatedReplicas"});
  out.is_complete = !out.has_old_pods && out.ready == wanted;
  for (const Json& each : list_at(status, {"conditions"})) {
    if (text_at(each, {"reason"}) == "ProgressDeadlineExceeded") out.is_overdue = true;
    if (text_at(each, {"type"}) == "ReplicaFailure" && text_at(each, {"status"}) == "True")
      out.refusal = text_at(each, {"message"});
  }
  return out;
}

}  // namespace kube
