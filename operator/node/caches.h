// A store of each kind that the operator follows, and how they are found: everything by the cluster
// it belongs to, and resources that refer to a Cluster also by what they manage there.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "operator/node/kinds.h"
#include "operator/node/store.h"

namespace kube {

// "ns/name": what objects of a cluster are indexed under.
std::string cluster_index(const std::string& ns, const std::string& cluster);
// What the resources that manage one topic, user or subject of a cluster are indexed under.
std::string subject_index(const std::string& ns, const std::string& cluster,
                          const std::string& subject);

struct Caches {
  Caches();
  Caches(const Caches&) = delete;
  Caches& operator=(const Caches&) = delete;

  std::vector<Store> resources;  // by Sort
  Store& clusters = of(Sort::kCluster);
  Store pods;
  Store volume_claims;
  Store services;
  Store config_maps;
  Store budgets;
  Store policies;
  Store routes;
  Store tls_routes;
  Store deployments;
  Store ingresses;
  Store service_accounts;
  Store workers;        // These Pods are indexed under the cluster_index() of their Connect.
  Store namespace_cas;  // It is empty until the grants of a Cluster can depend on records.

  Store& of(Sort sort) { return resources[static_cast<std::size_t>(sort)]; }
  const Store& of(Sort sort) const { return resources[static_cast<std::size_t>(sort)]; }
  // All resources of that kind that manage the same thing as `resource`, which may be among them.
  std::vector<JsonPtr> same_subject(Sort sort, const Json& resource) const;
  // All resources of that kind that wait for what `resource` manages.
  std::vector<JsonPtr> waiting_for(Sort sort, const Json& resource) const;
  // Null when that kind is not followed.
  Store* of(const Kind& kind);
  // What the operator made for a cluster, all kinds.
  std::vector<Json> owned(const std::string& ns, const std::string& cluster) const;
  // While this count stays the same, so does the result of owned().
  std::uint64_t owned_changes() const;
  // The cluster that an object belongs to; empty: none.
  static std::string cluster_of(const Json& object);
};

}  // namespace kube
