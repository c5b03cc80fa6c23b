// This file gathers the inputs of a User's plan.
#include <utility>

#include "operator/node/proposal.h"
#include "operator/plan/cluster/saved_state.h"
#include "operator/plan/names.h"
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

}  // namespace

io::Task<Proposal> propose_user(const Sources* sources, JsonPtr resource,
                                std::vector<Failure> failures) {
  const Caches& caches = sources->caches;
  const auto [ns, name] = cluster_of_user(*resource);
  Proposal out;
  UserHave have;
  have.resource = *resource;
  have.failures = std::move(failures);
  have.rivals = rivals_of(caches.same_subject(Sort::kUser, *resource), *resource);
  const JsonPtr cluster = caches.clusters.find(ns, name);
  if (cluster && !is_being_deleted(*cluster)) {
    have.cluster = *cluster;
    if (const JsonPtr record = caches.config_maps.find(ns, Names(*cluster).saved_state()))
      have.saved = *record;
    co_await read_user_secrets(&sources->secrets, &have);
    out.control = sources->observer.control(ns, name);
    if (!out.control) {
      have.control_error = sources->observer.why_no_control(ns, name);
    } else if (auto told = co_await out.control->user(user_name(*resource)); !told) {
      have.control_error = told.error();
    } else {
      have.user = std::move(*told);
    }
  }
  out.plan = plan_user(have, *sources->settings.issuer, sources->clock.wall_ms());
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
