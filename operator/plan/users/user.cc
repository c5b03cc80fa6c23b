#include "operator/plan/user.h"

#include <algorithm>

#include "operator/plan/authority.h"
#include "operator/plan/labels.h"
#include "operator/plan/nodes.h"
#include "operator/plan/record.h"
#include "operator/plan/user_secret.h"
#include "operator/plan/verdict.h"
#include "operator/types/user.h"

namespace kube {
namespace {

// Secrets are not watched: one of somebody else's is looked at so often.
constexpr std::chrono::milliseconds kSecretsEvery{15'000};
constexpr std::chrono::milliseconds kUntilControllers{2'000};
constexpr std::size_t kPasswordBytesMax = 1024;

class UserPlan {
 public:
  UserPlan(const UserHave& have, const Notary& notary, base::WallMs now)
      : have_(have), notary_(notary), now_(now), name_(user_name(have.resource)) {}

  Plan make() {
    const auto verdict = judge();
    if (!verdict) return std::move(plan_);
    if (!verdict->ready) look_within(verdict->degraded ? kSecretsEvery : kUntilControllers);
    // That a cluster does not answer for a moment is no news for each of its users.
    const bool is_told = number_at(have_.resource, {"status", "observedGeneration"}) ==
                         number_at(have_.resource, {"metadata", "generation"});
    if (verdict->reason == reason::kClusterUnreachable && is_told) return std::move(plan_);
    Json status = status_of(have_.resource, *verdict, have_.failures, now_);
    status["username"] = name_;
    status.merge_patch(told_);
    add_report(have_.resource, *verdict, std::move(status), plan_);
    return std::move(plan_);
  }

 private:
  static Verdict stuck(std::string_view reason, std::string message) {
    return {false, true, reason, std::move(message)};
  }
  Verdict unreachable() const {
    return {false, false, reason::kClusterUnreachable,
            "No controller of its Cluster answers: " + have_.control_error};
  }
  void look_within(std::chrono::milliseconds span) {
    plan_.look_again = std::min(span, plan_.look_again.value_or(span));
  }
  bool is_in() const { return has_finalizer(have_.resource, kUserFinalizer); }

  // Nothing: there is nothing to say before the next plan.
  std::optional<Verdict> judge() {
    if (is_ending(&have_.resource)) return is_in() ? withdraw() : std::nullopt;
    const auto [name_space, called] = cluster_of_user(have_.resource);
    if (have_.cluster.is_null())
      return stuck(reason::kClusterNotFound,
                   "There is no Cluster " + called + " in " + name_space + ".");
    const auto cluster = spec_in_force(have_.cluster, &have_.record).spec;
    if (!cluster || !cluster->security.enabled || have_.record.is_null() ||
        Record::read(have_.record).lock < Lock::kUses)
      return stuck(reason::kOpen,
                   "Cluster " + called +
                       " takes no logins yet: see its spec.security and its condition Locked.");
    const auto prefix = prefix_for(cluster->security);
    if (!prefix)
      return is_in() ? withdraw()
                     : stuck(reason::kNotAllowed, "spec.security.userNamespaces of Cluster " +
                                                      called + " does not name this namespace.");
    auto spec = user_spec(have_.resource);
    if (const Rival* rival = older_among(have_.rivals, have_.resource))
      return stuck(reason::kConflict,
                   "User " + rival->name + " is older and stands for " + name_ + ".");
    if (spec && !is_in()) {
      plan_.actions.emplace_back(with_finalizer(have_.resource, kUserFinalizer, true));
      return have_.failures.empty() ? std::nullopt : std::optional(Verdict());
    }
    wanted_ = have_.user.value_or(UserSeen());
    std::optional<Verdict> trouble =
        spec ? follow(*cluster, *spec) : stuck(reason::kInvalidSpec, describe(spec.error()));
    // Rights go also while something else is wrong.
    if (auto beyond = keep_within(*prefix); beyond && !trouble) trouble = std::move(beyond);
    if (!have_.user) return trouble.value_or(unreachable());
    // Before the Secret: no application gets a password that the cluster does not take.
    if (is_in() && wanted_ != *have_.user)
      plan_.actions.insert(plan_.actions.begin(), AlterUser{name_, *have_.user, wanted_});
    if (trouble) return trouble;
    return plan_.actions.empty() ? Verdict{true, false, reason::kReady, "As wanted."}
                                 : Verdict{false, false, reason::kChanging, "It is being changed."};
  }

  // It never waits for a cluster that is gone, and leaves the user to a rival that stands for it.
  std::optional<Verdict> withdraw() {
    if (!have_.cluster.is_null() && older_among(have_.rivals, have_.resource) == nullptr) {
      if (!have_.user) return unreachable();
      if (*have_.user != UserSeen()) plan_.actions.emplace_back(AlterUser{name_, *have_.user, {}});
    }
    plan_.actions.emplace_back(with_finalizer(have_.resource, kUserFinalizer, false));
    return std::nullopt;
  }

  // Nothing: its namespace is not let in.
  std::optional<std::string> prefix_for(const SecuritySpec& security) const {
    const std::string name_space = text_at(have_.resource, {"metadata", "namespace"});
    if (name_space == cluster_of_user(have_.resource).first) return "";
    const auto& all = security.user_namespaces;
    const auto found = all.find(all.contains(name_space) ? name_space : "*");
    if (found == all.end()) return std::nullopt;
    constexpr std::string_view kPlace = "{namespace}";
    std::string prefix = found->second;
    if (prefix.contains(kPlace)) prefix.replace(prefix.find(kPlace), kPlace.size(), name_space);
    return prefix;
  }

  std::optional<Verdict> keep_within(const std::string& prefix) {
    std::optional<Verdict> out;
    std::erase_if(wanted_.acls, [&](const auth::Acl& each) {
      if (prefix.empty() || each.permission == auth::Permission::kDeny ||
          (each.resource != auth::Resource::kCluster && each.name.starts_with(prefix)))
        return false;
      out = stuck(reason::kNotAllowed, "This namespace has rights only to names that begin with " +
                                           prefix + ", so not: " + each.to_string());
      return true;
    });
    return out;
  }

  // What is wrong, if something is.
  std::optional<Verdict> follow(const ClusterSpec& cluster, const UserSpec& spec) {
    using enum UserSpec::Type;
    wanted_.acls = spec.acls;
    wanted_.quotas = spec.quotas;
    if (spec.type == kExternal) return std::nullopt;
    const std::string way = spec.type == kScram ? "scram"
                            : spec.type == kTls ? "tls"
                                                : "serviceAccount";
    const auto listener = std::ranges::find_if(cluster.listeners, [&](const ListenerSpec& each) {
      return each.authentication == way &&
             (spec.listener.empty() ? !each.fields.contains("clientAuthority")
                                    : each.name == spec.listener);
    });
    if (listener == cluster.listeners.end())
      return stuck(reason::kNoListener, "Its Cluster has no listener " + spec.listener +
                                            (spec.listener.empty() ? "" : " ") +
                                            "with authentication: " + way + ".");
    const auto authority = Authority::read(data_of(have_.authority), notary_);
    if (!authority)
      return Verdict{false, false, reason::kClusterUnreachable,
                     "Its Cluster has no authority yet. " + have_.authority.refusal};
    SecretDraft secret(shell(spec), have_.resource, have_.secret);
    if (!secret.trouble().empty())
      return stuck(reason::kSecretRefused,
                   secret.trouble() + " A User with spec.secretName makes another.");
    const std::string renew =
        text_at(have_.resource, {"metadata", "annotations", annotation::kRenew},
                secret.noted(annotation::kRenew));
    secret.note(annotation::kRenew, renew);
    std::optional<Verdict> trouble;
    if (spec.type == kScram) {
      trouble = put_password(spec, renew != secret.noted(annotation::kRenew), secret);
      if (secret.data["password"].empty()) return trouble;
    } else if (spec.type == kTls) {
      told_["certificatesExpire"] = timestamp(authority->certify(
          secret, "user", {name_.substr(3)}, {cluster.security, notary_, now_, "", renew}));
      secret.put_store("user", notary_);
      look_within(std::chrono::milliseconds(cluster.security.certificate_ms / 20));
    }
    const std::string trust = listener->fields.contains("certificate")
                                  ? text_at(listener->fields, {"certificate", "authority"})
                                  : authority->trust();
    if (!trust.empty()) secret.put_trust(trust, notary_);
    add_client_settings(have_.cluster, *listener, name_, secret.data);
    if (auto change = secret.change()) plan_.actions.emplace_back(std::move(*change));
    told_["secret"] = spec.secret;
    return trouble;
  }

  Json shell(const UserSpec& spec) const {
    const Names own(have_.resource);
    Json out = own.object("v1", "Secret", spec.secret);
    out["metadata"]["ownerReferences"][0]["kind"] = "User";
    out["metadata"]["labels"][label::kCluster] = out["metadata"]["labels"][label::kInstance] =
        Names(have_.cluster).cluster();
    return out;
  }

  // In trouble the Secret keeps the one that it has.
  std::optional<Verdict> put_password(const UserSpec& spec, bool renews, SecretDraft& secret) {
    const std::string before = secret.data["password"] = secret.before("password");
    if (!have_.user) {
      secret.note(annotation::kRenew, secret.noted(annotation::kRenew));
      return std::nullopt;
    }
    std::string password = before.empty() || renews ? notary_.word() : before;
    if (!spec.password_secret.empty()) {
      look_within(kSecretsEvery);
      if (auto why = why_not_shared(spec.password_secret, have_.password); !why.empty())
        return stuck(reason::kSecretRefused, std::move(why));
      password = data_of(have_.password)[spec.password_key];
      password.erase(password.find_last_not_of("\r\n") + 1);
      // Clients do not agree on the bytes of other signs.
      if (password.empty() || password.size() > kPasswordBytesMax ||
          std::ranges::any_of(password, [](char c) { return c < ' ' || c > '~'; }))
        return stuck(reason::kSecretRefused, "Secret " + spec.password_secret + " has no key " +
                                                 spec.password_key + " with one line of ASCII.");
    }
    for (const auto each : {auth::Mechanism::kScramSha256, auth::Mechanism::kScramSha512})
      set_keys(each, before, password, now_ + spec.overlap_ms);
    secret.data["password"] = password;
    return std::nullopt;
  }

  // The former password is the Secret's, not the cluster's: an operator that died between the two
  // writes has left one there that nobody has.
  void set_keys(auth::Mechanism mechanism, const std::string& before, const std::string& password,
                base::WallMs until) {
    auth::Credential& keys = wanted_.credentials[mechanism];
    if (keys.salt.empty()) keys = {.mechanism = mechanism, .salt = notary_.word()};
    if (!before.empty() && before != password) {
      keys.set_keys(keys.salted(before));
      keys.former = {keys.stored_key, keys.server_key, until};
    }
    keys.set_keys(keys.salted(password));
    keys.former.until_ms = std::min(keys.former.until_ms, until);
    if (before.empty() || keys.former.until_ms <= now_) keys.former = {};
    told_["formerPasswordExpires"] =
        keys.former.until_ms == 0 ? Json() : Json(timestamp(keys.former.until_ms));
  }

  const UserHave& have_;
  const Notary& notary_;
  const base::WallMs now_;
  const std::string name_;
  UserSeen wanted_;
  Json told_ = Json::object();  // for the status; null takes a field out
  Plan plan_;
};

}  // namespace

Plan plan_user(const UserHave& have, const Notary& notary, base::WallMs now) {
  return UserPlan(have, notary, now).make();
}

}  // namespace kube
