// This step of a Cluster's plan runs, changes and removes the HTTP gateway. Kubernetes manages its
// Pods through a Deployment, and on a secured cluster a User resource provides its identity.
#include <algorithm>
#include <optional>
#include <utility>

#include "common/auth/scram.h"
#include "common/base/level.h"
#include "operator/plan/cluster/draft.h"
#include "operator/plan/cluster/services.h"
#include "operator/plan/gateway/gateway.h"
#include "operator/plan/labels.h"
#include "operator/plan/ownership.h"
#include "operator/plan/render/client_rack.h"
#include "operator/plan/security/cluster_ca.h"
#include "operator/plan/users/user_secret.h"

namespace kube {
namespace {

Readiness gateway_starting(std::string message) {
  return Readiness::pending(reason::kGatewayStarting, std::move(message));
}

class GatewayStep {
 public:
  explicit GatewayStep(Draft& draft)
      : draft_(draft),
        name_(draft.names.gateway()),
        deployment_(existing("Deployment")),
        rollout_(rollout_of(deployment_)) {}

  void remove_all() {
    if (std::ranges::none_of(draft_.have.objects, is_gateway_object)) return;
    const std::size_t planned = draft_.actions.size();
    remove_unwanted({"Deployment", "Ingress", "PodDisruptionBudget", "User", "ServiceAccount"});
    remove_unwanted_secrets();
    // The policy protects the Pods while they exist. The Service tells a restarted operator that
    // there may be more to remove.
    if (draft_.actions.size() == planned && draft_.have.unlisted_kinds.empty())
      remove_unwanted({"NetworkPolicy", "Service"});
  }

  void run(const GatewaySpec& spec) {
    for (Action& each : rack_annotations(draft_.have.gateway_pods, draft_.have.node_racks))
      draft_.actions.push_back(std::move(each));
    const std::optional<Readiness> problem = reconcile(spec);
    const std::string counted = std::to_string(rollout_.ready) + "/" +
                                std::to_string(spec.replicas) + " Pods of the gateway are ready.";
    draft_.gateway_note = problem;
    if (!problem && !rollout_.is_complete) draft_.gateway_note = explain_rollout(counted);
    const bool is_ready = !problem && rollout_.ready > 0 && !rollout_.has_old_pods;
    const Readiness shown = is_ready ? Readiness::complete(counted)
                                     : draft_.gateway_note.value_or(gateway_starting(counted));
    draft_.gateway_ready =
        Condition{condition::kGatewayReady, is_ready, shown.reason, shown.message};
    put_status(spec);
    if (spec.validates_schemas && draft_.feature_versions.is_known() &&
        draft_.feature_versions.finalized() < base::kLossLevel) {
      draft_.blocked.push_back({reason::kConfigNeedsLevel,
                                "spec.gateway.schemaValidation is not applied yet, because it "
                                "requires feature version " +
                                    std::to_string(base::kLossLevel) + "."});
    }
  }

 private:
  const Json* existing(std::string_view kind) const {
    const Json* found = object_called(draft_.have.objects, kind, name_);
    return found != nullptr && is_gateway_object(*found) ? found : nullptr;
  }

  const SecretSeen& secret_seen(const std::string& name) const {
    static const SecretSeen kNone;
    const auto found = draft_.have.secrets.find(name);
    return found == draft_.have.secrets.end() ? kNone : found->second;
  }

  void remove_unwanted(std::initializer_list<const char*> kinds) {
    for (const char* kind : kinds) {
      const Json* object = existing(kind);
      if (object != nullptr && draft_.names.owns(*object) && !is_ending(object) &&
          !draft_.kept.contains(kind + ("/" + name_)))
        draft_.remove(*object, false);
    }
  }

  void remove_unwanted_secrets() {
    for (const std::string& each : {draft_.names.gateway_secret(), Names::tls(name_)}) {
      const Json& object = secret_seen(each).object;
      if (draft_.names.owns(object) && is_gateway_object(object) &&
          !draft_.kept.contains("Secret/" + each))
        draft_.remove(object, false);
    }
  }

  std::optional<Readiness> check_kind(const std::string& kind) const {
    if (draft_.have.denied_kinds.contains(kind))
      return Readiness::failed(reason::kPermissionMissing,
                               "The gateway needs an object of kind " + kind +
                                   ", which the operator may not list. Apply the RBAC rules and "
                                   "CRDs of this release.");
    if (draft_.have.unlisted_kinds.contains(kind))
      return gateway_starting("The operator has not listed the objects of kind " + kind + " yet.");
    if (draft_.have.taken.contains(kind + "/" + name_))
      return Readiness::failed(reason::kNameTaken, "The gateway needs the " + kind + " " + name_ +
                                                       ", which the operator did not create.");
    return std::nullopt;
  }

  // Returns why the gateway's objects are not as the spec says.
  std::optional<Readiness> reconcile(const GatewaySpec& spec) {
    const auto listener = gateway_listener(draft_.spec);
    if (!listener) return Readiness::failed(reason::kNoListener, listener.error());
    for (const char* kind : {"Deployment", "Service"}) {
      if (auto problem = check_kind(kind)) return problem;
    }
    GatewayPlan plan{.names = draft_.names,
                     .cluster = draft_.spec,
                     .spec = spec,
                     .listener = **listener,
                     .settings = draft_.settings,
                     .image = draft_.image,
                     .has_connects = draft_.have.has_connects,
                     .connect_namespaces = draft_.have.connect_namespaces};
    if (existing("Service") == nullptr) draft_.keep(render_gateway_service(plan));
    if (flag_at(draft_.spec.network_policy, {"enabled"},
                !gateway_peers(plan).empty() || wants_network_policy(draft_)))
      draft_.keep(render_gateway_policy(plan));
    remove_unwanted({"NetworkPolicy"});
    if (!spec.fields.contains("ingress")) remove_unwanted({"Ingress"});
    std::optional<Readiness> unprepared = prepare_security(plan);
    const Workload workload = gateway_workload(plan);
    Json deployment = render_deployment(workload);
    if (rollout_of(&deployment).revision != rollout_.revision) {
      if (unprepared) return unprepared;
      if (auto held = why_held(); held && !must_follow_password(plan)) return held;
      rollout_ = {.ready = rollout_.ready};
    }
    if (existing("Service") != nullptr) draft_.keep(render_gateway_service(plan));
    keep_deployment(std::move(deployment));
    if (draft_.spec.has_budgets) draft_.keep(render_workload_budget(workload));
    remove_unwanted({"PodDisruptionBudget"});
    if (rollout_.is_complete && !unprepared) {
      remove_unwanted({"User", "ServiceAccount"});
      remove_unwanted_secrets();
    }
    if (spec.fields.contains("ingress")) {
      if (auto problem = check_kind("Ingress")) return problem;
      draft_.keep(render_gateway_ingress(plan));
    }
    if (auto failure = last_failure()) return failure;
    return unprepared && unprepared->degraded ? unprepared : std::nullopt;
  }

  std::optional<Readiness> last_failure() const {
    for (const Failure& each : draft_.have.failures) {
      if (each.action.ends_with(" " + name_))
        return Readiness::failed(reason::kActionFailed,
                                 each.action + ": " + shortened(each.message, kPodCauseBytesMax));
    }
    return std::nullopt;
  }

  // A restart ends the gateway's streams and consumer instances, so it follows spec.updatePolicy.
  std::optional<Readiness> why_held() const {
    if (deployment_ == nullptr) return std::nullopt;
    if (draft_.spec.paused)
      return Readiness::pending(reason::kPaused,
                                "The gateway is not updated while restarts are paused.");
    if (!is_open(draft_.spec.window, draft_.now))
      return Readiness::pending(reason::kOutsideWindow,
                                "The gateway's update is waiting for the maintenance window.");
    return std::nullopt;
  }

  // The previous password can expire before the next maintenance window, so an update that changes
  // nothing else does not wait for it.
  bool must_follow_password(GatewayPlan plan) const {
    if (deployment_ == nullptr || draft_.spec.paused) return false;
    plan.password_digest =
        text_at(*deployment_, {"spec", "template", "metadata", "annotations", kPasswordDigest});
    const Json with_old_password = render_deployment(gateway_workload(plan));
    return rollout_of(&with_old_password).revision == rollout_.revision;
  }

  void keep_deployment(Json want) {
    auto change = change_of_deployment(std::move(want), deployment_, "gateway");
    if (!change) return;
    if (!change->is_repair) rollout_.is_complete = false;
    change->needs = {"apply Service " + name_, "apply NetworkPolicy " + name_};
    draft_.actions.emplace_back(std::move(*change));
  }

  // Keeps the Secrets and the identity up to date, and returns why new Pods cannot use them yet.
  std::optional<Readiness> prepare_security(GatewayPlan& plan) {
    if (!draft_.spec.security.enabled) {
      const bool refuses_plaintext =
          draft_.saved.phase == SecurityPhase::kRequiresTls ||
          std::ranges::any_of(draft_.live(Role::kBroker), [](const DraftNode* each) {
            return each->pod != nullptr &&
                   security_phase_of(*each->pod) == SecurityPhase::kRequiresTls;
          });
      if (!refuses_plaintext) return std::nullopt;
      return gateway_starting(
          "The gateway is waiting for the brokers to accept plaintext clients.");
    }
    const auto secrets = keep_secrets(plan);
    auto identity = keep_identity(plan);
    const std::string password =
        data_of(secret_seen(draft_.names.gateway_user_secret()))["password"];
    plan.password_digest = auth::base36_digest(password);
    if (!identity && password.empty() && plan.listener.authentication == "scram")
      identity = gateway_starting("The gateway is waiting for the password of its User.");
    if (draft_.saved.phase < SecurityPhase::kUsesTls)
      return gateway_starting("The gateway is waiting for the brokers to authenticate clients.");
    return secrets ? secrets : identity;
  }

  // `fill` sets the data from the cluster's CA. Returns why Pods cannot mount the Secret yet.
  std::optional<Readiness> keep_secret(const std::string& name, const auto& fill) {
    draft_.kept.insert("Secret/" + name);
    const SecretSeen& seen = secret_seen(name);
    SecretDraft secret(gateway_object(draft_.names, "v1", "Secret", name), draft_.have.resource,
                       seen);
    if (auto why = secret.why_not_writable())
      return seen.is_transient ? gateway_starting(std::move(*why))
                               : Readiness::failed(reason::kSecretRefused, std::move(*why));
    const CertificateIssuer* issuer = draft_.settings.issuer;
    const auto ca = issuer == nullptr
                        ? std::nullopt
                        : ClusterCa::read(data_of(secret_seen(draft_.names.ca_secret())), *issuer);
    std::optional<WriteSecret> change;
    if (ca) {
      fill(secret, *ca, *issuer);
      change = secret.change();
    }
    if (change) draft_.actions.emplace_back(*change);
    if (!change && !seen.object.is_null()) return std::nullopt;
    return gateway_starting("The gateway is waiting for its Secret " + name + ".");
  }

  // The brokers call the registry as the gateway's own user, who may read every schema.
  void keep_user_info(SecretDraft& secret) const {
    const std::string password =
        data_of(secret_seen(draft_.names.gateway_user_secret()))["password"];
    const std::string info = password.empty() ? secret.stored("user-info") : name_ + ":" + password;
    if (!info.empty()) secret.data["user-info"] = info;
  }

  std::optional<Readiness> keep_secrets(GatewayPlan& plan) {
    const std::string name = draft_.names.gateway_secret();
    plan.has_trust = !data_of(secret_seen(name))["ca.crt"].empty();
    auto problem = keep_secret(
        name, [&](SecretDraft& secret, const ClusterCa& ca, const CertificateIssuer& issuer) {
          std::string session = secret.stored("session");
          if (session.empty()) session = issuer.random_password() + issuer.random_password();
          secret.data["session"] = std::move(session);
          if (plan.spec.validates_schemas) keep_user_info(secret);
          if (!plan.listener.tls) return;
          const ListenerTrust trust =
              trust_of(plan.listener, ca.trust(), secret_seen(trust_secret_of(plan.listener)));
          const std::string pem = trust.is_pending ? secret.stored("ca.crt") : trust.pem;
          if (!pem.empty()) secret.data["ca.crt"] = pem;
        });
    // A Secret that could not be read must not look like a changed one.
    if (secret_seen(name).is_transient) plan.has_trust = plan.listener.tls;
    if (!plan.spec.has_tls || !plan.spec.tls_secret.empty()) return problem;
    // The certificate has no URI, so it cannot pass for a node's.
    auto other = keep_secret(Names::tls(name_), [&](SecretDraft& secret, const ClusterCa& ca,
                                                    const CertificateIssuer& issuer) {
      std::set<std::string> hosts = gateway_hosts(draft_.names, plan.spec);
      hosts.insert(balancer_address());
      std::erase_if(hosts, [](const std::string& each) { return each.empty() || each == "*"; });
      ca.certify(secret, "tls",
                 {.common_name = draft_.names.cluster() + " gateway",
                  .names = {hosts.begin(), hosts.end()}},
                 {.spec = draft_.spec.security, .issuer = issuer, .now = draft_.now});
      secret.data["ca.crt"] = ca.trust();
    });
    return problem ? problem : other;
  }

  std::optional<Readiness> keep_identity(const GatewayPlan& plan) {
    if (!plan.has_user()) return std::nullopt;
    if (plan.has_service_account()) {
      if (auto problem = check_kind("ServiceAccount")) return problem;
      draft_.keep(gateway_object(draft_.names, "v1", "ServiceAccount", name_));
    }
    if (auto problem = check_kind("User")) return problem;
    const Json want = render_gateway_user(plan);
    const Json* user = existing("User");
    const auto type_of = [](const Json& each) {
      return text_at(each, {"spec", "authentication", "type"});
    };
    const std::size_t planned = draft_.actions.size();
    // The type of a User cannot be changed. The old one stays while its Pods must.
    if (user != nullptr && type_of(*user) != type_of(want)) {
      if (auto held = why_held()) return held;
      remove_unwanted({"User"});
    } else {
      draft_.keep(want);
    }
    if (auto failure = last_failure()) return failure;
    const Readiness waiting =
        gateway_starting("The gateway is waiting for its User " + name_ + ".");
    if (user == nullptr || is_ending(user) || draft_.actions.size() != planned ||
        number_at(*user, {"status", "observedGeneration"}) !=
            number_at(*user, {"metadata", "generation"}))
      return waiting;
    if (text_at(condition_of(*user, condition::kReady), {"status"}) == "True") return std::nullopt;
    if (text_at(condition_of(*user, condition::kDegraded), {"status"}) != "True") return waiting;
    return Readiness::failed(
        reason::kGatewayFailing,
        "The gateway's User " + name_ + " is not ready: " + text_at(*user, {"status", "message"}));
  }

  Readiness explain_rollout(const std::string& counted) const {
    for (const Json& pod : draft_.have.gateway_pods) {
      if (revision_of(pod) != rollout_.revision) continue;
      if (auto problem = problem_of_gateway_pod(pod)) return std::move(*problem);
    }
    if (!rollout_.refusal.empty())
      return Readiness::failed(reason::kGatewayFailing,
                               "Kubernetes cannot create a Pod of the gateway: " +
                                   shortened(rollout_.refusal, kPodCauseBytesMax));
    if (rollout_.is_overdue)
      return Readiness::failed(reason::kGatewayFailing,
                               "A new Pod of the gateway does not become ready. Check its events "
                               "and its log. " +
                                   counted);
    return gateway_starting(rollout_.ready > 0 && rollout_.has_old_pods
                                ? "The gateway is being updated. " + counted
                                : counted);
  }

  // Returns an empty string unless the Service has the address of a load balancer.
  std::string balancer_address() const {
    const Json* service = existing("Service");
    if (service == nullptr) return "";
    const Json& all = list_at(*service, {"status", "loadBalancer", "ingress"});
    return all.empty() ? "" : text_at(all[0], {"ip"}, text_at(all[0], {"hostname"}));
  }

  // The URL is the one that works now, which can lag behind the spec.
  void put_status(const GatewaySpec& spec) {
    const Json* service = existing("Service");
    const auto url = [&](const std::string& host) {
      return scheme_of(service != nullptr ? serves_tls(*service) : spec.has_tls) +
             ("://" + host_and_port(host, port::kGateway));
    };
    Json& out = draft_.gateway_status = {{"url", url(draft_.names.address(name_))},
                                         {"replicas", spec.replicas},
                                         {"ready", rollout_.ready}};
    if (!balancer_address().empty()) out["externalUrl"] = url(balancer_address());
    if (existing("Ingress") != nullptr && spec.fields.contains("ingress"))
      out["externalUrl"] = scheme_of(find(spec.fields, {"ingress", "tlsSecretName"}) != nullptr) +
                           ("://" + text_at(spec.fields, {"ingress", "host"})) +
                           text_at(spec.fields, {"config", "http.path.prefix"});
  }

  Draft& draft_;
  const std::string name_;
  const Json* const deployment_;
  Rollout rollout_;
};

}  // namespace

void reconcile_gateway(Draft& draft) {
  if (!draft.spec.gateway) return GatewayStep(draft).remove_all();
  GatewayStep(draft).run(*draft.spec.gateway);
}

}  // namespace kube
