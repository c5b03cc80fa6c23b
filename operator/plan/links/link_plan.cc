#include "operator/plan/links/link_plan.h"

#include <algorithm>
#include <optional>

#include "common/base/level.h"
#include "operator/plan/cluster/nodes.h"
#include "operator/plan/drill.h"
#include "operator/plan/labels.h"
#include "operator/plan/links/link_credentials.h"
#include "operator/plan/links/link_request.h"
#include "operator/plan/links/link_status.h"
#include "operator/plan/names.h"
#include "operator/plan/secret.h"

namespace kube {
namespace {

// Neither the controllers nor Secrets are watched.
constexpr std::chrono::milliseconds kLinkAtRest{10'000};
constexpr std::chrono::milliseconds kLinkChanging{2'000};
constexpr std::chrono::milliseconds kLinkRequested{500};

bool mounts_link_credentials(const Json& pod) {
  return std::ranges::any_of(list_at(pod, {"spec", "volumes"}), [](const Json& each) {
    return text_at(each, {"name"}) == kLinkCredentialsVolume;
  });
}

class LinkPlan {
 public:
  LinkPlan(const LinkHave& have, base::WallMs now)
      : have_(have), now_(now), name_(link_name(have.resource)), spec_(link_spec(have.resource)) {}

  Plan make() {
    const bool is_deleted = is_ending(&have_.resource);
    if (is_deleted && !must_stay()) return std::move(plan_);
    if (spec_) request_ = advance_request(have_, *spec_, now_);
    Readiness readiness = reconcile();
    // Writing the status would change the resource version that the finalizer's patch requires.
    if (adds_finalizer_ && have_.failures.empty()) return std::move(plan_);
    if (!have_.failures.empty() && !plan_.actions.empty())
      readiness = Readiness::failed(reason::kActionFailed, have_.failures.front().action + ": " +
                                                               have_.failures.front().message);
    if (is_deleted && spec_ && count_mirrors() > 0) readiness = blocked_deletion();
    plan_.look_again = readiness.ready || readiness.degraded ? kLinkAtRest : kLinkChanging;
    if (text_at(request_.status, {"state"}) == request_state::kRunning)
      plan_.look_again = kLinkRequested;
    report_link(have_, readiness, spec_ ? &request_ : nullptr, now_, plan_);
    return std::move(plan_);
  }

 private:
  std::ptrdiff_t count_mirrors() const {
    if (!have_.link) return 0;
    return std::ranges::count_if(have_.link->topics,
                                 [](const auto& each) { return !each.second.is_promoted; });
  }

  Readiness blocked_deletion() const {
    return Readiness::failed(
        reason::kMirrorsRemain,
        "The link keeps running, because " + std::to_string(count_mirrors()) +
            " of its topics are still mirrors. Promote them or fail them over with spec.request, "
            "delete them, or set spec.deletionPolicy to Retain.");
  }

  // Plans the deletion of the resource, unless that has to wait. It never waits for a Cluster that
  // is being deleted, so it cannot hold up the deletion of their namespace.
  bool must_stay() {
    if (!has_finalizer(have_.resource, kLinkFinalizer)) return false;
    const bool retains = text_at(have_.resource, {"spec", "deletionPolicy"}) == "Retain";
    if (!have_.cluster.is_null() && !retains) {
      if (!have_.control_error.empty() || count_mirrors() > 0) return true;
      if (have_.mounted.is_transient) {
        plan_.look_again = kLinkChanging;
        return false;
      }
      // The controller refuses this if a mirror has appeared meanwhile, which ends the plan.
      if (have_.link) plan_.actions.emplace_back(AlterLink{AlterLink::Kind::kDelete, name_});
      store_credentials(std::nullopt);
    } else if (have_.link || !have_.control_error.empty()) {
      stop_reversing();
      plan_.actions.emplace_back(EmitEvent{
          EmitEvent::Type::kWarning, "LinkRetained", "Delete",
          "The link " + name_ + " keeps running in the cluster, but is no longer managed."});
    }
    plan_.actions.emplace_back(with_finalizer(have_.resource, kLinkFinalizer, false));
    return false;
  }

  Readiness reconcile() {
    const auto [name_space, cluster] = home_of_link(have_.resource);
    if (!spec_) {
      stop_reversing();
      return Readiness::failed(reason::kInvalidSpec, describe(spec_.error()));
    }
    if (have_.cluster.is_null())
      return cluster_not_found(have_.resource, name_space, cluster, now_);
    if (auto held = held_in_drill(have_.resource, have_.cluster); held && !have_.link) return *held;
    if (!have_.control_error.empty())
      return Readiness::pending(
          reason::kClusterUnreachable,
          "No controller of Cluster " + cluster + " is reachable: " + have_.control_error);
    if (have_.feature_version < base::kLinkLevel)
      return Readiness::failed(reason::kLinkNeedsLevel,
                               "Cluster links need feature version " +
                                   std::to_string(base::kLinkLevel) + ", but Cluster " + cluster +
                                   " has version " + std::to_string(have_.feature_version) +
                                   ". Upgrade it and finalize the upgrade.");
    if (!is_ending(&have_.resource) && !has_finalizer(have_.resource, kLinkFinalizer)) {
      adds_finalizer_ = true;
      plan_.actions.emplace_back(with_finalizer(have_.resource, kLinkFinalizer, true));
      return Readiness::pending(reason::kStarting, "The link is being created.");
    }
    return apply_spec();
  }

  // An invalid spec suspends the request and a deletion ends it, so the link must not go on taking
  // over topics.
  void stop_reversing() {
    if (!have_.link || !have_.link->settings.reverse) return;
    LinkSettings wanted = have_.link->settings;
    wanted.reverse = false;
    plan_.actions.emplace_back(AlterLink{AlterLink::Kind::kUpdate, name_, std::move(wanted)});
  }

  // A problem with the Secrets holds back only the source's address and credentials. A failover has
  // to work when those Secrets were lost together with the source.
  Readiness apply_spec() {
    if (request_.call) plan_.actions.emplace_back(*request_.call);
    LinkSettings wanted = spec_->settings;
    wanted.reverse = request_.reverses;
    const std::optional<Readiness> problem = provide_credentials();
    if (problem && !have_.link) return *problem;
    if (problem) {
      wanted.source = have_.link->settings.source;
      wanted.credentials = have_.link->settings.credentials;
    }
    if (!have_.link) {
      plan_.actions.emplace_back(AlterLink{AlterLink::Kind::kCreate, name_, std::move(wanted)});
      return Readiness::pending(reason::kStarting, "The link is being created.");
    }
    const bool differs = wanted != have_.link->settings;
    if (differs)
      plan_.actions.emplace_back(AlterLink{AlterLink::Kind::kUpdate, name_, std::move(wanted)});
    const Readiness health = link_health(have_, now_);
    if (problem && health.reason != reason::kPromoted) return *problem;
    return differs ? Readiness::pending(reason::kChanging, "The link is being updated.") : health;
  }

  std::optional<Readiness> provide_credentials() {
    if (spec_->settings.credentials.empty()) {
      if (have_.link && have_.link->settings.credentials.empty()) store_credentials(std::nullopt);
      return std::nullopt;
    }
    if (text_at(have_.cluster, {"spec", "config", "moldau.link.credentials.dir"},
                kLinkCredentialsFolder) != kLinkCredentialsFolder)
      return Readiness::failed(reason::kSecretRefused,
                               "The brokers would not find the credentials. Remove "
                               "moldau.link.credentials.dir from the Cluster's spec.config.");
    const auto refusal = [](std::string message, bool is_transient) {
      return is_transient ? Readiness::pending(reason::kActionFailed, std::move(message))
                          : Readiness::failed(reason::kSecretRefused, std::move(message));
    };
    auto properties = link_properties(*spec_, have_.secrets);
    if (!properties) return refusal(properties.error().message, properties.error().is_transient);
    if (auto why = store_credentials(std::move(*properties)))
      return refusal(std::move(*why), have_.mounted.is_transient);
    return reach_brokers();
  }

  // Sets or removes this link's file, and keeps those of other links. Returns why it cannot.
  std::optional<std::string> store_credentials(std::optional<std::string> properties) {
    const Names names(have_.cluster);
    SecretDraft secret(names.object("v1", "Secret", names.link_credentials()), have_.cluster,
                       have_.mounted);
    if (auto why = secret.why_not_writable()) return why;
    secret.data = data_of(have_.mounted);
    const std::string key = name_ + ".properties";
    if (properties) {
      secret.data[key] = std::move(*properties);
    } else if (secret.data.erase(key) == 0) {
      return std::nullopt;
    }
    const auto change = secret.change();
    writes_secret_ = change.has_value();
    if (change) plan_.actions.emplace_back(*change);
    return std::nullopt;
  }

  // A changed annotation makes the kubelet refresh the mount at once. Its value is the Secret's
  // version, because a hash would let readers of Pods guess a password.
  std::optional<Readiness> reach_brokers() {
    if (writes_secret_) return std::nullopt;
    const std::string version = text_at(have_.mounted.object, {"metadata", "resourceVersion"});
    std::optional<Readiness> out;
    for (const Json& pod : have_.broker_pods) {
      if (is_ending(&pod)) continue;
      const bool has_mount = mounts_link_credentials(pod);
      const char* key = has_mount ? annotation::kLinkCredentials : annotation::kRestart;
      const std::string value = has_mount ? version : "true";
      if (text_at(pod, {"metadata", "annotations", key}) != value)
        plan_.actions.emplace_back(AnnotatePod{name_of(pod), {{key, value}}});
      if (!has_mount)
        out = Readiness::pending(reason::kRolling,
                                 "Brokers that an earlier operator started are being restarted, "
                                 "so that they mount the credentials.");
    }
    return out;
  }

  const LinkHave& have_;
  const base::WallMs now_;
  const std::string name_;
  const std::expected<LinkSpec, std::vector<Problem>> spec_;
  RequestStep request_;
  bool adds_finalizer_ = false;
  bool writes_secret_ = false;
  Plan plan_;
};

}  // namespace

Plan plan_link(const LinkHave& have, base::WallMs now) { return LinkPlan(have, now).make(); }

std::pair<std::string, std::string> home_of_link(const Json& resource) {
  return {text_at(resource, {"metadata", "namespace"}),
          text_at(resource, {"spec", "clusterRef", "name"})};
}

}  // namespace kube
