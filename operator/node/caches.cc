#include "operator/node/caches.h"

#include <array>

#include "operator/plan/labels.h"

namespace kube {
namespace {

// No namespace has a space in its name, so these index values differ from all others.
constexpr const char* kNeeds = "needs ";

std::vector<std::string> by_cluster(const Json& object) {
  const std::string cluster = Caches::cluster_of(object);
  if (cluster.empty()) return {};
  return {cluster_index(meta_namespace(object), cluster)};
}

std::vector<std::string> by_connect(const Json& pod) {
  return {cluster_index(meta_namespace(pod), meta_label(pod, label::kConnect))};
}

std::string subject_index_of(const Dependent& kind, const Json& resource) {
  const auto [ns, cluster] = kind.cluster_of(resource);
  return subject_index(ns, cluster, kind.subject_of(resource));
}

std::vector<Store> resource_stores() {
  std::vector<Store> out;
  for (const ResourceKind& kind : resource_kinds()) {
    out.emplace_back([&kind](const Json& resource) -> std::vector<std::string> {
      if (!kind.is_dependent()) return {};
      const auto [ns, cluster] = kind.dependent.cluster_of(resource);
      std::vector out{cluster_index(ns, cluster), subject_index_of(kind.dependent, resource)};
      if (kind.dependent.needs_of == nullptr) return out;
      for (const std::string& each : kind.dependent.needs_of(resource))
        out.push_back(kNeeds + subject_index(ns, cluster, each));
      return out;
    });
  }
  return out;
}

std::array<const Store*, 11> owned_stores(const Caches& caches) {
  return {&caches.pods,        &caches.volume_claims, &caches.services,        &caches.config_maps,
          &caches.budgets,     &caches.policies,      &caches.routes,          &caches.tls_routes,
          &caches.deployments, &caches.ingresses,     &caches.service_accounts};
}

}  // namespace

std::string cluster_index(const std::string& ns, const std::string& cluster) {
  return ns + "/" + cluster;
}

std::string subject_index(const std::string& ns, const std::string& cluster,
                          const std::string& subject) {
  return ns + "/" + cluster + "/" + subject;
}

Caches::Caches()
    : resources(resource_stores()),
      pods(by_cluster),
      volume_claims(by_cluster),
      services(by_cluster),
      config_maps(by_cluster),
      budgets(by_cluster),
      policies(by_cluster),
      routes(by_cluster),
      tls_routes(by_cluster),
      deployments(by_cluster),
      ingresses(by_cluster),
      service_accounts(by_cluster),
      workers(by_connect),
      namespace_cas(by_cluster) {}

std::vector<JsonPtr> Caches::same_subject(Sort sort, const Json& resource) const {
  return of(sort).of(subject_index_of(resource_kind(sort).dependent, resource));
}

std::vector<JsonPtr> Caches::waiting_for(Sort sort, const Json& resource) const {
  return of(sort).of(kNeeds + subject_index_of(resource_kind(sort).dependent, resource));
}

Store* Caches::of(const Kind& kind) {
  if (const ResourceKind* own = resource_kind(kind)) return &of(own->sort);
  if (&kind == &kWorkerPods) return &workers;
  if (&kind == &kNamespaceCas) return &namespace_cas;
  if (kind.name == kPods.name) return &pods;
  if (kind.name == kVolumeClaims.name) return &volume_claims;
  if (kind.name == kServices.name) return &services;
  if (kind.name == kConfigMaps.name) return &config_maps;
  if (kind.name == kDisruptionBudgets.name) return &budgets;
  if (kind.name == kPolicies.name) return &policies;
  if (kind.name == kRoutes.name) return &routes;
  if (kind.name == kTlsRoutes.name) return &tls_routes;
  if (kind.name == kDeployments.name) return &deployments;
  if (kind.name == kIngresses.name) return &ingresses;
  if (kind.name == kServiceAccounts.name) return &service_accounts;
  return nullptr;
}

std::vector<Json> Caches::owned(const std::string& ns, const std::string& cluster) const {
  std::vector<Json> out;
  const std::string index = cluster_index(ns, cluster);
  for (const Store* store : owned_stores(*this)) {
    for (Json& each : store->values_of(index)) out.push_back(std::move(each));
  }
  return out;
}

std::uint64_t Caches::owned_changes() const {
  std::uint64_t sum = 0;
  for (const Store* store : owned_stores(*this)) sum += store->changes();
  return sum;
}

std::string Caches::cluster_of(const Json& object) { return meta_label(object, label::kCluster); }

}  // namespace kube
