#include "operator/plan/cluster/cluster.h"

#include <algorithm>
#include <iterator>
#include <ranges>
#include <utility>

#include "operator/plan/cluster/check_change.h"
#include "operator/plan/cluster/draft.h"
#include "operator/plan/gateway/gateway.h"
#include "operator/plan/labels.h"
#include "operator/plan/pull_secrets.h"
#include "operator/types/conditions.h"

namespace kube {
namespace {

constexpr std::chrono::milliseconds kSoon{1'000};
constexpr std::chrono::milliseconds kBetweenReports{5'000};
constexpr std::chrono::milliseconds kAtRest{30'000};  // Health is polled, not watched.
constexpr std::size_t kMissingFieldsShown = 8;

bool is_paused(const Json& cluster) {
  return text_at(cluster, {"metadata", "annotations", annotation::kPause}) == "true";
}

// Retain holds even while the operator does nothing else: what the Cluster owns is deleted with it.
void release_retained(const ClusterHave& have, std::vector<Action>& actions) {
  if (text_at(have.resource, {"spec", "deletionPolicy"}) == "Delete") return;
  const Names names(have.resource);
  for (const Json& each : have.objects) {
    const ObjectName called = name_of(each);
    if (called.kind != "PersistentVolumeClaim" || !names.owns(each) || is_ending(&each)) continue;
    Json want = names.object("v1", called.kind, called.name, false);
    for (const char* part : {"labels", "annotations"})
      want["metadata"][part].update(object_at(each, {"metadata", part}));
    want["metadata"]["annotations"].erase(annotation::kSavedState);
    for (const char* part : {"accessModes", "resources", "storageClassName"}) {
      if (const Json* value = find(each, {"spec", part})) want["spec"][part] = *value;
    }
    actions.emplace_back(ApplyObject{std::move(want)});
  }
  const auto seen = have.secrets.find(names.ca_secret());
  if (seen == have.secrets.end() || !names.owns(seen->second.object)) return;
  Json patch = names.object("v1", "Secret", names.ca_secret(), false);
  patch["metadata"]["ownerReferences"] = Json::array();
  patch["metadata"]["resourceVersion"] =
      text_at(seen->second.object, {"metadata", "resourceVersion"});
  actions.emplace_back(WriteSecret{std::move(patch)});
}

void report_missing_fields(Draft& draft, const std::vector<std::string>& missing) {
  if (missing.empty()) return;
  std::string message = "The operator keeps the last values of fields that the spec has lost:";
  for (const std::string& each : missing | std::views::take(kMissingFieldsShown))
    message.append(" ").append(each).append(",");
  message.back() = '.';
  message += " Apply the complete manifest again.";
  if (std::ranges::count(missing, "spec.security") > 0 && draft.spec.security.enabled)
    message += " To disable security, set spec.security.enabled to false.";
  draft.degraded.push_back({reason::kFieldsMissing, std::move(message)});
}

void decide(Draft& draft) {
  decide_controllers(draft);
  decide_brokers(draft);
  stop_nodes(draft);
  replace_volumes(draft);
  reconcile_bucket(draft);
  check_change(draft);
  advance_security(draft);
  reconcile_certificates(draft);
  report_token_keys(draft);
  fall_back(draft);
  keep_up(draft);
  change_online(draft);
  even_out(draft);
  report_moves(draft);
  roll(draft);
  finalize(draft);
  reconcile_disruption_budgets(draft);
  reconcile_gateway(draft);
  skip_foreign_objects(draft);
}

// Returns the time until the next reconcile, which is short enough that no certificate expires in
// between.
std::chrono::milliseconds rest_of(const Draft& draft) {
  const SecuritySpec& security = draft.spec.security;
  return std::min(
      draft.wants_reports ? kBetweenReports : kAtRest,
      std::chrono::milliseconds(std::min(security.certificate_ms, security.ca_lifetime_ms) / 20));
}

std::chrono::milliseconds interval_of(const Draft& draft, bool paused) {
  if (draft.looks_soon || !draft.progress.empty()) return kSoon;
  if (paused || (draft.blocked.empty() && draft.degraded.empty())) return rest_of(draft);
  // A declined change can wait for days, and each check of it lists all partitions.
  return draft.questions.all_topics ? std::min(kBetweenReports, rest_of(draft)) : kSoon;
}

}  // namespace

ClusterQuestions cluster_questions(const ClusterHave& have, const OperatorSettings& settings) {
  auto [spec, problems, fields, missing] = spec_in_force(have);
  if (!spec || is_ending(&have.resource)) return {};
  spec->window.reset();  // The questions are asked as if the window were open.
  OperatorSettings asking = settings;
  asking.issuer = nullptr;
  Draft draft(have, asking, std::move(*spec), 0);
  draft.fields = std::move(fields);
  decide(draft);
  if (!is_paused(have.resource)) return draft.questions;
  return {.may_restart = draft.questions.may_restart, .all_topics = draft.questions.all_topics};
}

Plan plan_cluster(const ClusterHave& have, const OperatorSettings& settings, base::WallMs now) {
  Plan plan;
  // Kubernetes deletes all that the Cluster owns. PVCs stay unless deletionPolicy says otherwise.
  if (is_ending(&have.resource)) return plan;
  auto [spec, problems, fields, missing] = spec_in_force(have);
  if (!spec) {
    Json status = status_of_invalid(have.resource, problems, now);
    if (status != object_at(have.resource, {"status"})) {
      plan.actions.push_back(PatchStatus{std::move(status)});
    }
    release_retained(have, plan.actions);
    plan.goes_on = true;
    return plan;
  }
  Draft draft(have, settings, std::move(*spec), now);
  draft.problems = problems;
  draft.fields = std::move(fields);
  decide(draft);
  report_missing_fields(draft, missing);
  const bool paused = is_paused(have.resource);
  if (paused) {
    draft.progress.clear();
    draft.blocked = {{reason::kReconciliationPaused,
                      "Reconciliation is paused by the annotation " +
                          std::string(annotation::kPause) +
                          ". Lost Pods are not recreated and certificates are not renewed."}};
  }
  Json status = status_of(draft);
  if (paused) {
    draft.actions = paused_budget_actions(draft);
    release_retained(have, draft.actions);
  }
  // The status is written first, so that a step that keeps failing cannot hide the reason.
  if (status != object_at(have.resource, {"status"})) {
    plan.actions.push_back(PatchStatus{std::move(status)});
  }
  std::ranges::move(draft.actions, std::back_inserter(plan.actions));
  add_pull_secrets(settings.pull_secrets, plan);
  plan.baseline = baseline_of(have.objects);
  plan.look_again = interval_of(draft, paused);
  plan.goes_on = true;
  plan.wants_reports = draft.wants_reports || accepts_tokens(draft.spec);
  return plan;
}

std::vector<ControllerAddress> controller_addresses(const std::vector<Json>& objects) {
  std::vector<ControllerAddress> out;
  for (const Json& each : objects) {
    if (text_at(each, {"kind"}) != "Pod" ||
        text_at(each, {"metadata", "labels", label::kComponent}) != "controller") {
      continue;
    }
    const std::string id = text_at(each, {"metadata", "labels", label::kNodeId});
    if (id.empty() || id.size() > 9 || id.find_first_not_of("0123456789") != std::string::npos) {
      continue;
    }
    out.push_back({std::stoi(id),
                   text_at(each, {"spec", "hostname"}) + "." +
                       text_at(each, {"spec", "subdomain"}) + "." +
                       text_at(each, {"metadata", "namespace"}) + ".svc",
                   text_at(each, {"status", "podIP"}), port::kController,
                   security_phase_of(each) >= SecurityPhase::kUsesTls});
  }
  return out;
}

ClusterLookups cluster_lookups(const ClusterHave& have) {
  const auto spec = spec_in_force(have).spec;
  if (!spec) return {.secrets = {Names(have.resource).ca_secret()}};
  ClusterLookups out{.rack_label = spec->rack_topology_key};
  const Names names(have.resource);
  for (const Node& node : nodes_of(names, have.objects)) {
    const std::string machine = node.pod == nullptr ? "" : text_at(*node.pod, {"spec", "nodeName"});
    if (node.role == Role::kBroker && !machine.empty() &&
        (!out.rack_label.empty() || tells(*spec, kNodeIp)))
      out.nodes.insert(machine);
    if (!is_unschedulable(node)) continue;
    if (node.volume != nullptr) out.stuck_volumes.push_back(node.volume);
    for (const auto& [name, volume] : node.additional_volumes) out.stuck_volumes.push_back(volume);
  }
  std::erase_if(out.stuck_volumes,
                [](const Json* each) { return text_at(*each, {"spec", "volumeName"}).empty(); });
  if (needs_ca_as_evidence(have)) out.secrets = {names.ca_secret()};
  if (SavedState::of(have, *spec).phase != SecurityPhase::kUnsecured) {
    out.secrets = {names.ca_secret(), names.trust(), names.operator_tls()};
    if (!spec->security.own_ca_secret.empty()) out.secrets.push_back(spec->security.own_ca_secret);
    for (const Node& each : nodes_of(names, have.objects))
      out.secrets.push_back(Names::tls(each.pod_name));
  }
  // The operator may not read these Secrets, but it learns whether they exist.
  for (const auto& each : listener_secrets(*spec)) {
    out.secrets.push_back(each.first);
    out.uncached_secrets.insert(each.first);
  }
  add_gateway_lookups(have, *spec, out);
  return out;
}

}  // namespace kube
