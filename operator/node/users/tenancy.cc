#include "operator/node/users/tenancy.h"

#include <utility>

#include "operator/plan/cluster/saved_state.h"
#include "operator/plan/names.h"
#include "operator/plan/readiness.h"

namespace kube {
namespace {

// Whether the resource has worked before, under an operator or a spec that kept no records.
bool is_established(const Json& resource) {
  const Json& status = object_at(resource, {"status"});
  return status.contains("secret") || status.contains("topicId") || status.contains("id");
}

std::vector<Json> users_and_topics(const Caches& caches, const Names& cluster) {
  std::vector<Json> out;
  for (const Sort sort : {Sort::kUser, Sort::kTopic}) {
    for (Json& each :
         caches.of(sort).values_of(cluster_index(cluster.name_space(), cluster.cluster()))) {
      each["kind"] = resource_kind(sort).api->name;
      out.push_back(std::move(each));
    }
  }
  return out;
}

}  // namespace

void Tenancy::add_record(bool has_failed, Plan& plan) const {
  if (!record) return;
  if (!has_failed) plan = {};
  plan.actions.emplace_back(*record);
}

io::Task<Tenancy> observe_tenants(const Sources* sources, JsonPtr cluster, JsonPtr resource) {
  const Names names(*cluster);
  const std::string& home = names.name_space();
  const std::string ns = meta_namespace(*resource);
  const JsonPtr saved = sources->caches.config_maps.find(home, names.saved_state());
  Tenancy out;
  // Without security, every client can do everything anyway.
  if (ns == home || (saved && SavedState::read(*saved).phase == SecurityPhase::kUnsecured))
    co_return out;
  const SpecInForce in_force = spec_in_force(*cluster, saved.get());
  if (!Tenants(in_force.fields, home).keeps_records()) co_return out;
  const auto control = sources->observer.control(home, names.cluster());
  if (!control) co_return Tenancy{.error = sources->observer.why_no_control(home, names.cluster())};
  const auto records = co_await control->user(std::string(kTenantsUser));
  if (!records) co_return Tenancy{.error = records.error()};
  out.seen.recorded = recorded_tenants(*records);
  const Tenants tenants(in_force.fields, home, out.seen);
  if (!tenants.lacks_record(ns)) co_return out;
  if (!is_established(*resource)) {
    std::set<std::string> topics;
    for (const std::string& prefix : tenants.wildcard_prefixes(ns)) {
      const auto counts = co_await control->partition_counts(prefix);
      if (!counts) co_return Tenancy{.error = counts.error()};
      for (const auto& each : *counts) topics.insert(each.first);
    }
    if (auto why =
            tenants.why_not_admitted(*resource, users_and_topics(sources->caches, names), topics)) {
      out.seen.refused[ns] = std::move(*why);
      co_return out;
    }
  }
  out.error = "the namespace " + ns + " has not been recorded as a tenant yet";
  out.record = record_of_tenant(ns);
  co_return out;
}

}  // namespace kube
