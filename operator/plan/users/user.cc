#include "operator/plan/users/user.h"

#include <algorithm>
#include <utility>

#include "common/auth/shared_password.h"
#include "operator/plan/cluster/nodes.h"
#include "operator/plan/cluster/saved_state.h"
#include "operator/plan/labels.h"
#include "operator/plan/readiness.h"
#include "operator/plan/security/cluster_ca.h"
#include "operator/plan/users/user_limits.h"
#include "operator/plan/users/user_marker.h"
#include "operator/plan/users/user_secret.h"
#include "operator/types/topic_grant.h"
#include "operator/types/user.h"

namespace kube {
namespace {

// Secrets are not watched, so a Secret that a user provides is polled at this interval.
constexpr std::chrono::milliseconds kSecretPollInterval{15'000};
constexpr std::chrono::milliseconds kRetryInterval{2'000};
constexpr std::size_t kPasswordBytesMax = 1024;

class UserPlan {
 public:
  UserPlan(const UserHave& have, const CertificateIssuer& issuer, base::WallMs now,
           const GuestHave& guest)
      : have_(have),
        guest_(guest),
        issuer_(issuer),
        now_(now),
        marker_(UserMarker::of(have.resource)),
        name_(marker_.user) {}

  Plan make() {
    const auto readiness = reconcile();
    if (!readiness) return std::move(plan_);
    if (!readiness->ready)
      requeue_within(readiness->degraded ? kSecretPollInterval : kRetryInterval);
    if (keeps_status(have_.resource, *readiness)) return std::move(plan_);
    Json status = status_of(have_.resource, *readiness, have_.failures, now_);
    status["username"] = name_;
    status.merge_patch(status_fields_);
    add_report(have_.resource, *readiness, std::move(status), plan_);
    return std::move(plan_);
  }

 private:
  Readiness unreachable() const {
    return Readiness::pending(reason::kClusterUnreachable,
                              "No controller of the Cluster is reachable: " + have_.control_error);
  }
  void requeue_within(std::chrono::milliseconds span) {
    plan_.look_again = std::min(span, plan_.look_again.value_or(span));
  }
  bool has_own_finalizer() const { return has_finalizer(have_.resource, kUserFinalizer); }

  // Returns nothing if there is nothing to report before the next plan.
  std::optional<Readiness> reconcile() {
    if (is_ending(&have_.resource)) return has_own_finalizer() ? remove_user() : std::nullopt;
    const auto [name_space, called] = cluster_of_user(have_.resource);
    if (have_.cluster.is_null()) return cluster_not_found(have_.resource, name_space, called, now_);
    const SpecInForce in_force = spec_in_force(have_.cluster, &have_.saved);
    const auto& cluster = in_force.spec;
    if (!cluster || !cluster->security.enabled)
      return Readiness::failed(reason::kOpen, "Cluster " + called +
                                                  " does not have security enabled. Check its "
                                                  "spec.security and its Secured condition.");
    if (have_.saved.is_null() || SavedState::read(have_.saved).phase < SecurityPhase::kUsesTls)
      return Readiness::pending(reason::kStarting, "The User is waiting for Cluster " + called +
                                                       " to start with security enabled.");
    const Tenants tenants(in_force.fields, name_space, guest_.tenants);
    const Rival* rival = older_among(have_.rivals, have_.resource);
    // A user that exists is kept within its grant, even if its User has been replaced with one that
    // has no finalizer or an invalid spec.
    const bool exists = have_.user && have_.user->markers.contains(marker_.acl());
    if (auto refusal = check_namespace(tenants))
      return has_own_finalizer() || (exists && rival == nullptr) ? remove_user() : refusal;
    auto spec = user_spec(have_.resource);
    if (rival != nullptr)
      return Readiness::failed(
          reason::kConflict,
          "User " + rival->name + " is older and already manages the user " + name_ + ".");
    if ((spec || exists) && !has_own_finalizer()) {
      plan_.actions.emplace_back(with_finalizer(have_.resource, kUserFinalizer, true));
      return have_.failures.empty() ? std::nullopt : std::optional(Readiness());
    }
    wanted_ = have_.user.value_or(UserSeen());
    // A deleted User of the same name may have left its password.
    if (!marker_.has_password && has_managed_password(wanted_)) wanted_.credentials.clear();
    wanted_.markers = {marker_.acl()};
    std::optional<Readiness> problem =
        spec ? apply_spec(*cluster, *spec)
             : Readiness::failed(reason::kInvalidSpec, describe(spec.error()));
    // ACLs beyond the prefix are removed even while something else is wrong.
    if (auto beyond = fit_to_grant(tenants); beyond && !problem) problem = std::move(beyond);
    if (!have_.user) return problem.value_or(unreachable());
    // The user is changed before the Secret, so that no application gets a password that the
    // cluster rejects.
    if (has_own_finalizer() && wanted_ != *have_.user)
      plan_.actions.insert(plan_.actions.begin(),
                           AlterUser{.user = name_, .from = *have_.user, .to = wanted_});
    if (problem) return problem;
    return plan_.actions.empty()
               ? Readiness::complete("The user matches its spec." + remark_)
               : Readiness::pending(reason::kChanging, "The user is being updated.");
  }

  // The removal never waits for a cluster that is gone, and it leaves the user to an older User
  // that manages it.
  std::optional<Readiness> remove_user() {
    if (!have_.cluster.is_null() && older_among(have_.rivals, have_.resource) == nullptr) {
      if (!have_.user) return unreachable();
      if (*have_.user != UserSeen() && was_allowed())
        plan_.actions.emplace_back(removal_of(marker_, *have_.user));
    }
    plan_.actions.emplace_back(with_finalizer(have_.resource, kUserFinalizer, false));
    return std::nullopt;
  }

  // Anyone can put the finalizer on a User, so in another namespace it proves nothing. An earlier
  // release wrote no markers, but named the Secret in the status.
  bool was_allowed() const {
    return marker_.name_space == cluster_of_user(have_.resource).first ||
           have_.user->markers.contains(marker_.acl()) ||
           !text_at(have_.resource, {"status", "secret"}).empty();
  }

  std::optional<Readiness> check_namespace(const Tenants& tenants) const {
    const auto [home, called] = cluster_of_user(have_.resource);
    if (marker_.name_space == home) return std::nullopt;
    const Json grant = tenants.user_grant(marker_.name_space);
    const std::string why = grant.is_null() ? "spec.security.userNamespaces of Cluster " + called +
                                                  " does not list this namespace."
                                            : TopicGrant::read(grant).refusal;
    if (why.empty()) return std::nullopt;
    return Readiness::failed(reason::kNotAllowed, why);
  }

  // The Cluster's own namespace has no grants, and therefore no limits.
  std::optional<Readiness> fit_to_grant(const Tenants& tenants) {
    const Json grant = tenants.user_grant(marker_.name_space);
    const TopicGrant names = TopicGrant::read(grant);
    auto refusal = remove_ungranted(names, wanted_.acls);
    if (const std::string denied = deny_excluded(names, wanted_.acls); !denied.empty())
      remark_ += " Its ACLs leave out the prefixes of other namespaces, such as " + denied + ".";
    if (const Json& disputes = list_at(grant, {"disputes"}); !disputes.empty()) {
      remark_ += " " + text_at(disputes[0], {});
      if (disputes.size() > 1) remark_ += " The Cluster's Events name more such prefixes.";
    }
    deny_topic_admin(TopicGrant::read(tenants.topic_grant(marker_.name_space)), wanted_.acls);
    for (const auto& [kind, share] :
         quota_shares(object_at(grant, {"quotas"}), have_.resource, guest_.neighbours)) {
      if (std::exchange(wanted_.quotas[kind], share) == share) continue;
      const auto* field =
          std::ranges::find(kQuotaFields, kind, [](auto each) { return each.second; });
      const Json shown = share < 1 ? Json(share) : Json(static_cast<std::int64_t>(share));
      remark_ += " Its share of the namespace's " + std::string(field->first) + " is " +
                 shown.dump() + ".";
    }
    return refusal;
  }

  // Sets the desired ACLs, quotas and credentials, and writes the Secret. Returns the problem, if
  // there is one.
  std::optional<Readiness> apply_spec(const ClusterSpec& cluster, const UserSpec& spec) {
    using enum UserSpec::Type;
    wanted_.acls = spec.acls;
    wanted_.quotas = spec.quotas;
    if (spec.type == kExternal) return std::nullopt;
    const ListenerSpec* listener = listener_for(cluster, spec);
    if (listener == nullptr)
      return Readiness::failed(reason::kNoListener,
                               "The Cluster has no listener " + spec.listener +
                                   (spec.listener.empty() ? "" : " ") +
                                   "with authentication: " + authentication_of(spec) + ".");
    const auto ca = ClusterCa::read(data_of(have_.ca_secret), issuer_);
    if (!ca)
      return Readiness::pending(reason::kClusterUnreachable,
                                "The Cluster has no CA yet. " + have_.ca_secret.refusal);
    SecretDraft secret(secret_metadata(spec), have_.resource, have_.secret);
    if (const auto why = secret.why_not_writable())
      return Readiness::failed(
          reason::kSecretRefused,
          *why + " Set spec.secretName in a new User to use a different Secret.");
    ListenerTrust trust = trust_of(*listener, ca->trust(), have_.listener_certificate);
    // An application reads its Secret once, so it is not created without the CA.
    if (trust.is_pending && have_.secret.object.is_null())
      return Readiness::pending(reason::kStarting, trust.remark);
    if (trust.is_pending) trust.pem = secret.stored("ca.crt");
    if (!trust.remark.empty()) remark_ = " " + trust.remark;
    secret.put_template(spec.secret_template);
    const std::string renew =
        text_at(have_.resource, {"metadata", "annotations", annotation::kRenew},
                secret.annotation_of(annotation::kRenew));
    secret.annotate(annotation::kRenew, renew);
    std::optional<Readiness> problem;
    if (spec.type == kScram) {
      problem = put_password(spec, renew != secret.annotation_of(annotation::kRenew), secret);
      if (secret.data["password"].empty()) return problem;
    } else if (spec.type == kTls) {
      status_fields_["certificatesExpire"] = timestamp(
          ca->certify(secret, "user", {.common_name = name_.substr(std::string_view("CN=").size())},
                      {.spec = cluster.security, .issuer = issuer_, .now = now_, .renew = renew}));
      secret.put_store("user", issuer_);
      requeue_within(std::chrono::milliseconds(cluster.security.certificate_ms / 20));
    }
    if (!trust.pem.empty()) secret.put_trust(trust.pem, issuer_);
    add_client_settings(have_.cluster, *listener, name_, secret.data);
    if (auto change = secret.change()) plan_.actions.emplace_back(std::move(*change));
    // The field also proves that the user has had its rights.
    if (have_.user) status_fields_["secret"] = spec.secret;
    return problem;
  }

  Json secret_metadata(const UserSpec& spec) const {
    const Names own(have_.resource);
    Json out = own.object("v1", "Secret", spec.secret);
    out["metadata"]["ownerReferences"][0]["kind"] = "User";
    for (const char* key : {label::kCluster, label::kInstance})
      out["metadata"]["labels"][key] = Names(have_.cluster).cluster();
    return out;
  }

  // If there is a problem, the Secret keeps its present password.
  std::optional<Readiness> put_password(const UserSpec& spec, bool renews, SecretDraft& secret) {
    const std::string before = secret.stored("password");
    secret.data["password"] = before;
    if (!have_.user) {
      secret.annotate(annotation::kRenew, secret.annotation_of(annotation::kRenew));
      return std::nullopt;
    }
    std::string password = before.empty() || renews ? issuer_.random_password() : before;
    if (!spec.password_secret.empty()) {
      requeue_within(kSecretPollInterval);
      if (auto why = why_not_shared(spec.password_secret, have_.password))
        return Readiness::failed(reason::kSecretRefused, std::move(*why));
      password = data_of(have_.password)[spec.password_key];
      password.erase(password.find_last_not_of("\r\n") + 1);
      // Clients do not agree on how to encode other characters.
      if (password.empty() || password.size() > kPasswordBytesMax ||
          std::ranges::any_of(password, [](char c) { return c < ' ' || c > '~'; }))
        return Readiness::failed(
            reason::kSecretRefused,
            "Secret " + spec.password_secret + " has no key " + spec.password_key +
                " that holds one line of at most 1024 printable ASCII characters.");
    }
    for (const auto each : {auth::Mechanism::kScramSha256, auth::Mechanism::kScramSha512})
      set_keys(each, before, password, now_ + spec.overlap_ms);
    secret.data["password"] = password;
    return std::nullopt;
  }

  // The previous password is taken from the Secret, not from the cluster. An operator that was
  // killed between the two writes has left a password in the cluster that nobody knows.
  void set_keys(auth::Mechanism mechanism, const std::string& before, const std::string& password,
                base::WallMs until) {
    auth::Credential& keys = wanted_.credentials[mechanism];
    if (keys.salt.empty())
      keys = {.mechanism = mechanism, .salt = auth::as_own_salt(issuer_.random_password())};
    if (!before.empty() && before != password) {
      keys.set_keys(keys.salted(before));
      keys.former = {keys.stored_key, keys.server_key, until};
    }
    keys.set_keys(keys.salted(password));
    keys.former.until_ms = std::min(keys.former.until_ms, until);
    if (before.empty() || keys.former.until_ms <= now_) keys.former = {};
    status_fields_["formerPasswordExpires"] =
        keys.former.until_ms == 0 ? Json() : Json(timestamp(keys.former.until_ms));
  }

  const UserHave& have_;
  const GuestHave& guest_;
  const CertificateIssuer& issuer_;
  const base::WallMs now_;
  const UserMarker marker_;
  const std::string name_;
  UserSeen wanted_;
  Json status_fields_ = Json::object();  // This patches the status, so null removes a field.
  std::string remark_;                   // It is added to the message of a ready User.
  Plan plan_;
};

}  // namespace

Plan plan_user(const UserHave& have, const CertificateIssuer& issuer, base::WallMs now,
               const GuestHave& guest) {
  return UserPlan(have, issuer, now, guest).make();
}

std::optional<std::string> user_prefix(const SecuritySpec& security, const std::string& home,
                                       const std::string& name_space) {
  if (name_space == home) return "";
  const auto& all = security.user_namespaces;
  const auto found = all.find(all.contains(name_space) ? name_space : "*");
  if (found == all.end()) return std::nullopt;
  return prefix_in(found->second, name_space);
}

}  // namespace kube
