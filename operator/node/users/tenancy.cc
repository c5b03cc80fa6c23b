#include "operator/node/users/tenancy.h"

#include <algorithm>
#include <set>
#include <utility>

#include "operator/plan/cluster/saved_state.h"
#include "operator/plan/names.h"
#include "operator/plan/readiness.h"

namespace kube {
namespace {

// Whether the resource has worked before, under an operator or a spec that kept no records.
bool is_established(const Json& resource) {
  const Json& status = object_at(resource, {"status"});
  return status.contains("secret") || status.contains("topicId") || status.contains("id") ||
         (status.contains("username") &&
          text_at(condition_of(resource, condition::kReady), {"status"}) == "True");
}

// A Topic or Schema gives no access to other names than its own, and that is settled.
bool has_settled_name(const Json& resource) {
  return is_established(resource) && find(resource, {"status", "username"}) == nullptr;
}

// Decides for one resource which namespaces have to be recorded or released before its plan.
class Admission {
 public:
  Admission(const Sources& sources, Control& control, const Names& cluster, const Tenants& tenants)
      : sources_(sources), control_(control), cluster_(cluster), tenants_(tenants) {}

  io::Task<Tenancy> decide(const Json* resource, Tenancy out) {
    const std::string ns = meta_namespace(*resource);
    if (tenants_.lacks_record(ns)) {
      co_await admit_own(resource, &out);
    } else if (!has_settled_name(*resource)) {
      co_await admit_within(ns, &out);
      if (out.error.empty()) co_await release_within(ns, &out);
    }
    co_return out;
  }

 private:
  io::Task<void> admit_own(const Json* resource, Tenancy* out) {
    const std::string ns = meta_namespace(*resource);
    std::optional<std::string> why;
    if (!is_established(*resource)) {
      const auto topics = co_await topics_of(ns, out);
      if (!topics) co_return;
      why = tenants_.why_not_admitted(*resource, resources(), *topics);
    }
    if (why) {
      out->seen.refused[ns] = std::move(*why);
    } else {
      change(ns, record_of_tenant(ns), out);
    }
  }

  // A namespace owns its prefix even without a resource, because anybody may create its topics.
  // Only resources that have had their rights can keep it from that, so a new User cannot.
  io::Task<void> admit_within(std::string outer, Tenancy* out) {
    for (const auto& [ns, name] : sources_.caches.namespace_cas.names()) {
      if (!tenants_.covers(outer, ns) || !tenants_.lacks_record(ns)) continue;
      const auto topics = co_await topics_of(ns, out);
      if (!topics) co_return;
      std::vector<Json> working = resources();
      std::erase_if(working, [](const Json& each) { return !is_established(each); });
      const Json newcomer = {{"metadata", {{"namespace", ns}}}};
      if (has_one_in(working, ns) || !tenants_.why_not_admitted(newcomer, working, *topics))
        co_return change(ns, record_of_tenant(ns), out);
    }
  }

  // Otherwise short-lived namespaces would add ACLs to the Users of `outer` without end.
  io::Task<void> release_within(std::string outer, Tenancy* out) {
    for (const std::string& ns : out->seen.recorded) {
      if (!tenants_.covers(outer, ns) ||
          sources_.listing_of(kNamespaceCas, ns) != Listing::kComplete ||
          sources_.caches.namespace_cas.find(ns, std::string(kNamespaceCas.only_name)))
        continue;
      const auto topics = co_await topics_of(ns, out);
      if (!topics) co_return;
      if (!topics->empty() || has_dependent_in(ns)) continue;
      AlterUser release = record_of_tenant(ns);
      std::swap(release.from, release.to);
      co_return change(ns, std::move(release), out);
    }
  }

  static void change(const std::string& ns, AlterUser record, Tenancy* out) {
    out->error = "the record of the tenant " + ns + " has not been updated yet";
    out->record = std::move(record);
  }
  static bool has_one_in(const std::vector<Json>& all, const std::string& ns) {
    return std::ranges::any_of(all, [&](const Json& each) { return meta_namespace(each) == ns; });
  }

  // The cache of the namespaces can be behind that of their resources.
  bool has_dependent_in(const std::string& ns) const {
    return std::ranges::any_of(sources_.caches.resources, [&](const Store& store) {
      return has_one_in(store.values_of(index()), ns);
    });
  }

  std::string index() const { return cluster_index(cluster_.name_space(), cluster_.cluster()); }

  std::vector<Json> resources() const {
    std::vector<Json> out;
    for (const Sort sort : {Sort::kUser, Sort::kTopic}) {
      for (Json& each : sources_.caches.of(sort).values_of(index())) {
        each["kind"] = resource_kind(sort).api->name;
        out.push_back(std::move(each));
      }
    }
    return out;
  }

  // If the controllers do not answer, this sets the error in `out` and returns nothing.
  io::Task<std::optional<std::set<std::string>>> topics_of(std::string ns, Tenancy* out) {
    std::set<std::string> topics;
    for (const std::string& prefix : tenants_.wildcard_prefixes(ns)) {
      const auto counts = co_await control_.partition_counts(prefix);
      if (!counts) {
        out->error = counts.error();
        co_return std::nullopt;
      }
      for (const auto& each : *counts) topics.insert(each.first);
    }
    co_return topics;
  }

  const Sources& sources_;
  Control& control_;
  const Names& cluster_;
  const Tenants& tenants_;
};

}  // namespace

void Tenancy::add_record(bool has_failed, Plan& plan) const {
  if (!record) return;
  if (!has_failed) plan = {};
  plan.actions.emplace_back(*record);
}

Tenants tenants_of(const Caches& caches, const Json& cluster) {
  const Names names(cluster);
  const JsonPtr saved = caches.config_maps.find(names.name_space(), names.saved_state());
  return {spec_in_force(cluster, saved.get()).fields, names.name_space()};
}

std::vector<JsonPtr> users_covering(const Caches& caches, const std::string& name_space) {
  std::vector<JsonPtr> out;
  caches.clusters.each([&](const Json& cluster) {
    const Tenants tenants = tenants_of(caches, cluster);
    if (!tenants.keeps_records()) return;
    const std::string index = cluster_index(meta_namespace(cluster), meta_name(cluster));
    for (JsonPtr& each : caches.of(Sort::kUser).of(index)) {
      if (tenants.covers(meta_namespace(*each), name_space)) out.push_back(std::move(each));
    }
  });
  return out;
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
  if (sources->listing_of(kNamespaceCas, ns) != Listing::kComplete)
    co_return Tenancy{.error = "the operator has not listed the namespaces yet"};
  const auto control = sources->observer.control(home, names.cluster());
  if (!control) co_return Tenancy{.error = sources->observer.why_no_control(home, names.cluster())};
  const auto records = co_await control->user(std::string(kTenantsUser));
  if (!records) co_return Tenancy{.error = records.error()};
  out.seen.recorded = recorded_tenants(*records);
  const Tenants tenants(in_force.fields, home, out.seen);
  Admission admission(*sources, *control, names, tenants);
  Tenancy first = co_await admission.decide(resource.get(), out);
  if (!first.record) co_return first;
  // The list of topics can be seconds old, and a change of the records hands topics over.
  control->forget_counts();
  co_return co_await admission.decide(resource.get(), std::move(out));
}

}  // namespace kube
