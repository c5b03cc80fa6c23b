// This file gathers the inputs of a User's plan.
#include <algorithm>
#include <utility>
#include <variant>

#include "operator/node/users/tenancy.h"
#include "operator/plan/cluster/saved_state.h"
#include "operator/plan/names.h"
#include "operator/plan/readiness.h"
#include "operator/plan/users/user.h"
#include "operator/plan/users/user_secret.h"
#include "operator/types/user.h"

namespace kube {
namespace {

io::Task<void> read_user_secrets(Secrets* secrets, UserHave* have) {
  const auto spec = user_spec(have->resource);
  if (!spec || spec->type == UserSpec::Type::kExternal) co_return;
  const Names names(have->cluster);
  const std::string ns = meta_namespace(have->resource);
  have->ca_secret = co_await secrets->read(names.name_space(), names.ca_secret());
  const auto cluster = spec_in_force(have->cluster, &have->saved).spec;
  if (const ListenerSpec* listener = cluster ? listener_for(*cluster, *spec) : nullptr) {
    if (const std::string name = trust_secret_of(*listener); !name.empty())
      have->listener_certificate = co_await secrets->read(names.name_space(), name);
  }
  // These are never read from the cache, because their contents are written to the cluster.
  have->secret = co_await secrets->read_now(ns, spec->secret);
  if (!spec->password_secret.empty())
    have->password = co_await secrets->read_now(ns, spec->password_secret);
}

// A User that is being deleted loses its user at once. If somebody has replaced the operator's
// finalizer with another one, that waits for the next sweep.
bool may_have_user(const Json& user) {
  return !is_being_deleted(user) || (!has_finalizer(user, kUserFinalizer) &&
                                     !list_at(user, {"metadata", "finalizers"}).empty());
}

// Returns the other Users of the Cluster in the namespace of `user`.
std::vector<JsonPtr> neighbours_of(const Caches& caches, const Json& user) {
  const Store& users = caches.of(Sort::kUser);
  std::vector<JsonPtr> out;
  for (const auto& [ns, name] : users.names()) {
    if (ns != meta_namespace(user) || name == meta_name(user)) continue;
    JsonPtr each = users.find(ns, name);
    if (cluster_of_user(*each) == cluster_of_user(user) && may_have_user(*each))
      out.push_back(std::move(each));
  }
  return out;
}

// A User without a grant causes no conflict, as with Topics.
void add_rivals_and_neighbours(const Caches& caches, UserHave& have, GuestHave& guest) {
  const std::string home = cluster_of_user(have.resource).first;
  std::vector<JsonPtr> all = caches.same_subject(Sort::kUser, have.resource);
  const bool is_guest = meta_namespace(have.resource) != home;
  if (!have.cluster.is_null() && (is_guest || all.size() > 1)) {
    const Tenants tenants(spec_in_force(have.cluster, &have.saved).fields, home);
    if (!is_guest) {
      std::erase_if(all, [&](const JsonPtr& each) {
        return meta_namespace(*each) != home && tenants.user_grant(meta_namespace(*each)).is_null();
      });
    } else if (tenants.user_grant(meta_namespace(have.resource)).contains("quotas")) {
      for (const JsonPtr& each : neighbours_of(caches, have.resource))
        guest.neighbours.push_back(*each);
    }
  }
  have.rivals = rivals_of(all, have.resource);
}

}  // namespace

std::vector<JsonPtr> users_affected_by(const Caches& caches, const Json& resource,
                                       const Plan& plan) {
  const auto [home, cluster] = cluster_of_user(resource);
  for (const Action& each : plan.actions) {
    const auto* change = std::get_if<AlterUser>(&each);
    if (change == nullptr) continue;
    if (change->user == kTenantsUser)
      return caches.of(Sort::kUser).of(cluster_index(home, cluster));
    if (meta_namespace(resource) != home && change->from.quotas != change->to.quotas)
      return neighbours_of(caches, resource);
  }
  return {};
}

io::Task<Proposal> propose_user(const Sources* sources, JsonPtr resource,
                                std::vector<Failure> failures) {
  const Caches& caches = sources->caches;
  const auto [ns, name] = cluster_of_user(*resource);
  Proposal out;
  UserHave have;
  have.resource = *resource;
  have.failures = std::move(failures);
  Tenancy tenancy;
  const JsonPtr cluster = caches.clusters.find(ns, name);
  if (cluster && !is_being_deleted(*cluster)) {
    have.cluster = *cluster;
    if (const JsonPtr record = caches.config_maps.find(ns, Names(*cluster).saved_state()))
      have.saved = *record;
    co_await read_user_secrets(&sources->secrets, &have);
    tenancy = co_await observe_tenants(sources, cluster, resource);
    out.control = sources->observer.control(ns, name);
    if (!tenancy.error.empty()) {
      have.control_error = tenancy.error;
    } else if (!out.control) {
      have.control_error = sources->observer.why_no_control(ns, name);
    } else if (auto told = co_await out.control->user(user_name(*resource)); !told) {
      have.control_error = told.error();
    } else {
      have.user = std::move(*told);
    }
  }
  GuestHave guest{.tenants = tenancy.seen};
  add_rivals_and_neighbours(caches, have, guest);
  out.plan = plan_user(have, *sources->settings.issuer, sources->clock.wall_ms(), guest);
  tenancy.amend(!have.failures.empty(), out.plan);
  co_return out;
}

io::Task<std::string> poll_listener_trust(const Sources* sources, JsonPtr cluster) {
  const Names names(*cluster);
  const JsonPtr record = sources->caches.config_maps.find(names.name_space(), names.saved_state());
  const auto spec = spec_in_force(*cluster, record.get()).spec;
  Json all = Json::array();
  if (!spec) co_return "";
  for (const ListenerSpec& each : spec->listeners) {
    const std::string name = trust_secret_of(each);
    if (name.empty()) continue;
    const SecretSeen seen = co_await sources->secrets.read(names.name_space(), name);
    all.push_back(!why_not_shared(name, seen));
    all.push_back(text_at(seen.object, {"data", "ca.crt"}));
  }
  co_return hash_of(all);
}

}  // namespace kube
