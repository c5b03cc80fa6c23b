#include "operator/plan/connect/connect_plan.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <utility>

#include "operator/plan/cluster/nodes.h"
#include "operator/plan/connect/connect_grant.h"
#include "operator/plan/connect/connect_names.h"
#include "operator/plan/connect/internal_topics.h"
#include "operator/plan/connect/render_workers.h"
#include "operator/plan/connect/worker_credentials.h"
#include "operator/plan/connect/worker_problems.h"
#include "operator/plan/drill.h"
#include "operator/plan/gateway/gateway.h"
#include "operator/plan/labels.h"
#include "operator/plan/ownership.h"
#include "operator/plan/pull_secrets.h"
#include "operator/plan/readiness.h"
#include "operator/plan/render/client_rack.h"
#include "operator/plan/render/render.h"
#include "operator/plan/secret.h"

namespace kube {
namespace {

// Secrets, topics and the list of connectors are polled at these intervals.
constexpr std::chrono::milliseconds kConnectPollInterval{15'000};
constexpr std::chrono::milliseconds kConnectRetryInterval{2'000};
// These bound status.unmanagedConnectors, whose names a worker chooses.
constexpr std::size_t kUnmanagedShownMax = 100;
constexpr std::size_t kUnmanagedNameBytesMax = 256;

Readiness workers_starting(std::string message) {
  return Readiness::pending(reason::kWorkersStarting, std::move(message));
}

// On the Deployment: the policies under which its template was last allowed.
constexpr const char* kPolicyDigest = "moldau.dev/connect-policy";

class ConnectPlan {
 public:
  ConnectPlan(const ConnectHave& have, const OperatorSettings& settings, base::WallMs now)
      : have_(have),
        settings_(settings),
        now_(now),
        names_(have.resource),
        cluster_names_(have.cluster),
        deployment_(existing("Deployment")),
        replicas_(deployment_ != nullptr ? number_at(*deployment_, {"spec", "replicas"}) : 0),
        rollout_(rollout_of(deployment_)) {}

  Plan make() {
    if (is_ending(&have_.resource)) return {};
    // A restarted operator must not report workers as missing that it has not listed yet.
    if (!have_.unlisted_kinds.empty()) return {.look_again = kConnectRetryInterval / 10};
    const Readiness readiness = reconcile();
    const bool is_waiting = !readiness.ready && !readiness.degraded;
    plan_.look_again = is_waiting ? kConnectRetryInterval : kConnectPollInterval;
    // These come first, because a worker reads its rack only while it starts.
    const std::vector<Action> racks = rack_annotations(have_.pods, have_.node_racks);
    plan_.actions.insert(plan_.actions.begin(), racks.begin(), racks.end());
    add_report(have_.resource, readiness, status(readiness), plan_);
    return std::move(plan_);
  }

 private:
  const Json* existing(std::string_view kind) const {
    return object_called(have_.objects, kind, names_.workers());
  }

  // Returns whether the object gets something new. An admission policy may rewrite what it is
  // sent, so applying the same again is no reason to wait.
  bool apply(std::optional<ApplyObject> change) {
    if (!change) return false;
    const bool is_new = !change->is_repair;
    plan_.actions.emplace_back(std::move(*change));
    return is_new;
  }

  bool keep(Json want) {
    const Json* there = existing(text_at(want, {"kind"}));
    return apply(change_of(std::move(want), there));
  }

  void remove(std::string_view kind) {
    const Json* object = existing(kind);
    if (object == nullptr || is_ending(object)) return;
    plan_.actions.emplace_back(
        DeleteObject{.object = name_of(*object), .uid = text_at(*object, {"metadata", "uid"})});
  }

  Readiness reconcile() {
    if (auto refusal = check_connect_allowed(have_.resource, have_)) {
      remove("User");
      remove("Deployment");
      return *refusal;
    }
    Readiness out = reconcile_allowed();
    // The policy has judged the spec, which says nothing about workers that an older spec started.
    if (deployment_ == nullptr || !out.degraded || is_template_current_ || policies().empty() ||
        text_at(*deployment_, {"metadata", "annotations", kPolicyDigest}) == policies())
      return out;
    plan_.actions.clear();
    remove("User");
    remove("Deployment");
    return out;
  }

  // Returns a digest of the policies that apply, or an empty text if there is none.
  std::string policies() const {
    Json all;
    for (const Json& each : have_.local_clusters) {
      if (const Json* policy = find(each, {"spec", "connectPolicy"})) all.push_back(*policy);
    }
    return all.is_null() ? "" : hash_of(all);
  }

  Readiness reconcile_allowed() {
    if (!have_.spec) return Readiness::failed(reason::kInvalidSpec, describe(have_.spec.error()));
    if (auto conflict = conflict_of_connect(have_, deployment_ != nullptr)) {
      // It has workers if both Connects were created within one second.
      remove("Deployment");
      return *conflict;
    }
    if (have_.cluster.is_null())
      return cluster_not_found(have_.resource, names_.cluster_name_space(), names_.cluster(), now_);
    if (!have_.cluster_spec)
      return workers_starting("The workers are waiting for a valid spec of their Cluster.");
    if (auto held = held_in_drill(have_.resource, have_.cluster); held && replicas_ == 0)
      return *held;
    if (!have_.denied_kinds.empty())
      return Readiness::failed(reason::kPermissionMissing,
                               "The workers need an object of kind " + *have_.denied_kinds.begin() +
                                   ", which the operator may not list. Apply the RBAC rules and "
                                   "CRDs of this release.");
    const auto listener = worker_listener(*have_.cluster_spec, *have_.spec, deployment_);
    if (!listener) return Readiness::failed(reason::kNoListener, listener.error());
    if (needs_worker_user() && !has_worker_user(*have_.cluster_spec, **listener))
      return Readiness::failed(reason::kNoListener,
                               "The Cluster allows this Connect only with a User, so it needs a "
                               "listener with authentication scram, serviceAccount or tls.");
    WorkerPlan workers{.names = names_,
                       .spec = *have_.spec,
                       .cluster_names = cluster_names_,
                       .cluster = *have_.cluster_spec,
                       .listener = **listener,
                       .settings = settings_,
                       .exactly_once = next_exactly_once(have_.spec->exactly_once)};
    // Workers that run already are kept up to date, so that their credentials do not expire.
    const auto granted = conflict_with_tenants(have_);
    if (granted && replicas_ == 0) return *granted;
    const Readiness readiness = reconcile_workers(workers);
    return granted && readiness.ready ? *granted : readiness;
  }

  // The ACLs of a User are the only rights that the operator can bound.
  bool needs_worker_user() const {
    return names_.is_guest() || (have_.cluster_spec->security.enabled &&
                                 find(have_.cluster, {"spec", "connectPolicy"}) != nullptr);
  }

  // A failed action ends the plan, so no worker starts without its NetworkPolicy.
  Readiness reconcile_workers(WorkerPlan& workers) {
    keep(render_worker_service(workers));
    keep(render_worker_policy(workers));
    std::optional<Readiness> unprepared = keep_identity(workers);
    if (auto problem = read_worker_credentials(have_, deployment_, workers, remark_); !unprepared)
      unprepared = std::move(problem);
    const auto topics = keep_internal_topics(have_, deployment_, now_, plan_);
    const std::optional<Readiness>& obstacle = topics ? topics : unprepared;
    if (obstacle && replicas_ == 0) return *obstacle;
    workers.plugins = plugin_parts(
        workers.spec.installed(),
        {.moldau_image =
             settings_.operator_image.empty() ? settings_.image : settings_.operator_image,
         .maven_image = settings_.maven_image.empty() ? kDefaultMavenImage : settings_.maven_image,
         .resources = object_at(workers.spec.fields, {"resources"}),
         .image_volumes = have_.image_volumes,
         .deployment = deployment_});
    const Workload workload = worker_workload(workers);
    Json deployment = render_deployment(workload);
    record_plugin_images(workers.spec.installed(), deployment);
    // New Pods could not start, or would create a deleted topic again, without its records.
    // Stopping all workers must work nevertheless.
    if (obstacle && workers.spec.replicas > 0 &&
        rollout_of(&deployment).revision != rollout_.revision)
      return *obstacle;
    if (topics && workers.spec.replicas > replicas_) return *topics;
    if (!policies().empty()) deployment["metadata"]["annotations"][kPolicyDigest] = policies();
    is_template_current_ = true;
    const bool is_new =
        apply(change_of_deployment(std::move(deployment), deployment_, workload.container));
    if (workers.cluster.has_budgets) {
      keep(render_workload_budget(workload));
    } else {
      remove("PodDisruptionBudget");
    }
    if (topics) return *topics;
    if (unprepared && unprepared->degraded) return *unprepared;
    if (is_new || (!have_.failures.empty() && !plan_.actions.empty()))
      return workers_starting("The workers' objects are being updated.");
    if (!rollout_.is_complete || workers.exactly_once == ExactlyOnce::kPreparing)
      return explain_rollout();
    if (!workers.has_user()) remove("User");
    if (workers.authentication() != "serviceAccount") remove("ServiceAccount");
    return Readiness::complete(workers.spec.replicas == 0 ? "The Connect is scaled to no workers."
                                                          : counted());
  }

  // A worker with `enabled` needs a leader that has at least `preparing`. So the two outer values
  // never run together, not even in a Pod that is terminating.
  ExactlyOnce next_exactly_once(bool is_wanted) const {
    const ExactlyOnce wanted = is_wanted ? ExactlyOnce::kEnabled : ExactlyOnce::kDisabled;
    const ExactlyOnce opposite = is_wanted ? ExactlyOnce::kDisabled : ExactlyOnce::kEnabled;
    const std::set<ExactlyOnce> present = exactly_once_in_use();
    const bool is_preparing =
        deployment_ != nullptr && rollout_.has_old_pods &&
        exactly_once_of(object_at(*deployment_, {"spec", "template"})) == ExactlyOnce::kPreparing;
    return is_preparing || present.contains(opposite) ? ExactlyOnce::kPreparing : wanted;
  }

  std::set<ExactlyOnce> exactly_once_in_use() const {
    std::set<ExactlyOnce> out;
    if (deployment_ != nullptr)
      out.insert(exactly_once_of(object_at(*deployment_, {"spec", "template"})));
    for (const Json& each : have_.pods) {
      if (phase_of(Node{.pod = &each}) != PodPhase::kEnded) out.insert(exactly_once_of(each));
    }
    return out;
  }

  // Keeps the User up to date, and returns why new workers cannot authenticate yet.
  std::optional<Readiness> keep_identity(const WorkerPlan& workers) {
    const bool is_secured = workers.cluster.security.enabled;
    if (!is_secured && have_.security_phase == SecurityPhase::kRequiresTls)
      return workers_starting("The workers are waiting for the brokers to accept plaintext.");
    if (is_secured && have_.security_phase < SecurityPhase::kUsesTls)
      return workers_starting("The workers are waiting for the brokers to authenticate clients.");
    if (!workers.has_user()) return std::nullopt;
    bool is_new = workers.authentication() == "serviceAccount" &&
                  keep(names_.object("v1", "ServiceAccount", names_.workers()));
    Json want = render_worker_user(workers);
    if (const Json* renew = find(have_.resource, {"metadata", "annotations", annotation::kRenew}))
      put(want, {"metadata", "annotations", annotation::kRenew}, *renew);
    const Json* user = existing("User");
    // The type of a User cannot be changed.
    if (user != nullptr && text_at(*user, {"spec", "authentication", "type"}) !=
                               text_at(want, {"spec", "authentication", "type"})) {
      remove("User");
      is_new = true;
    } else if (keep(std::move(want))) {
      is_new = true;
    }
    const Readiness waiting =
        workers_starting("The workers are waiting for their User " + names_.workers() + ".");
    if (user == nullptr || is_ending(user) || is_new ||
        number_at(*user, {"status", "observedGeneration"}) !=
            number_at(*user, {"metadata", "generation"}))
      return waiting;
    if (text_at(condition_of(*user, condition::kReady), {"status"}) == "True") return std::nullopt;
    if (text_at(condition_of(*user, condition::kDegraded), {"status"}) != "True") return waiting;
    const std::string cause = text_at(condition_of(*user, condition::kReady), {"reason"});
    return Readiness::failed(cause == reason::kNotAllowed      ? reason::kNotAllowed
                             : cause == reason::kLimitExceeded ? reason::kLimitExceeded
                                                               : reason::kWorkersFailing,
                             "The workers' User " + names_.workers() +
                                 " is not ready: " + text_at(*user, {"status", "message"}));
  }

  std::string counted() const {
    return std::to_string(rollout_.ready) + "/" + std::to_string(have_.spec->replicas) +
           " workers are ready." + remark_;
  }

  // Returns nothing if the values that a worker's log may contain could not be read.
  std::optional<Redactor> log_redactor() const {
    const SecretSeen& user = connect_secret(have_, names_.user_secret());
    const SecretSeen& connectors = connect_secret(have_, names_.connector_secrets());
    if (!user.refusal.empty() || !connectors.refusal.empty()) return std::nullopt;
    std::vector<std::string> values{data_of(user)["password"], data_of(user)["user.key"]};
    for (auto& [key, value] : data_of(connectors)) values.push_back(std::move(value));
    return Redactor(values);
  }

  Readiness explain_rollout() const {
    const std::optional<Redactor> redactor = log_redactor();
    std::optional<Readiness> delay;
    for (const Json& pod : have_.pods) {
      if (revision_of(pod) != rollout_.revision) continue;
      auto problem = problem_of_worker(pod, redactor);
      if (problem && problem->degraded) return *problem;
      if (problem) delay = std::move(problem);
    }
    if (delay) return *delay;
    if (!rollout_.refusal.empty())
      return Readiness::failed(reason::kWorkersFailing,
                               "Kubernetes cannot create a worker's Pod: " +
                                   shortened(rollout_.refusal, kPodCauseBytesMax));
    if (rollout_.is_overdue)
      return Readiness::failed(
          reason::kWorkersFailing,
          "A new worker does not become ready. Check its events and its log. " + counted());
    if (rollout_.ready > 0 && (rollout_.has_old_pods || rollout_.is_complete))
      return Readiness::pending(reason::kRolling, "The workers are being restarted. " + counted());
    return workers_starting(counted());
  }

  Json status(const Readiness& readiness) const {
    Json out = status_of(have_.resource, readiness, have_.failures, now_);
    out["url"] = names_.url();
    out["replicas"] = deployment_ != nullptr ? number_at(*deployment_, {"status", "replicas"}) : 0;
    out["readyReplicas"] = rollout_.ready;
    out["labelSelector"] = std::string(label::kConnect) + "=" + names_.connect();
    const std::set<ExactlyOnce> present = exactly_once_in_use();
    if (!present.empty())
      out["exactlyOnce"] = name(present.size() == 1 ? *present.begin() : ExactlyOnce::kPreparing);
    if (have_.spec) {
      out["groupId"] = have_.spec->group_id;
      for (const InternalTopic& each : have_.spec->topics) out["topics"][each.field] = each.name;
    }
    if (!have_.connectors) return out;
    out["connectors"] = have_.connectors->size();
    std::set<std::string> unmanaged;
    for (const std::string& each : *have_.connectors) {
      if (have_.managed_connectors.contains(each)) continue;
      unmanaged.insert(shortened(each, kUnmanagedNameBytesMax));
      if (unmanaged.size() > kUnmanagedShownMax) unmanaged.erase(std::prev(unmanaged.end()));
    }
    out.erase("unmanagedConnectors");
    if (!unmanaged.empty()) out["unmanagedConnectors"] = unmanaged;
    return out;
  }

  const ConnectHave& have_;
  const OperatorSettings& settings_;
  const base::WallMs now_;
  const ConnectNames names_;
  const Names cluster_names_;
  const Json* const deployment_;
  const std::int64_t replicas_;  // The Deployment asks for so many workers.
  const Rollout rollout_;
  std::string remark_;  // This sentence follows the number of ready workers.
  Plan plan_;
  bool is_template_current_ = false;  // The Deployment has the spec's template, or gets it now.
};

}  // namespace

Plan plan_connect(const ConnectHave& have, const OperatorSettings& settings, base::WallMs now) {
  Plan plan = ConnectPlan(have, settings, now).make();
  add_pull_secrets(settings.pull_secrets, plan);
  return plan;
}

}  // namespace kube
