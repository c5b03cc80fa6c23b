#include "operator/node/connect/connect_cluster.h"

#include <cstddef>
#include <utility>

#include "operator/plan/connect/connect_grant.h"
#include "operator/plan/connect/connect_names.h"
#include "operator/plan/names.h"

namespace kube {
namespace {

void add_cluster_in_force(const Caches& caches, const Json& cluster, ConnectHave& have) {
  have.cluster = cluster;
  const JsonPtr saved =
      caches.config_maps.find(meta_namespace(cluster), Names(cluster).saved_state());
  SpecInForce in_force = spec_in_force(cluster, saved.get());
  have.cluster_spec = std::move(in_force.spec);
  have.cluster_fields = std::move(in_force.fields);
  if (!saved) return;
  const SavedState state = SavedState::read(*saved);
  have.security_phase = state.phase;
  if (have.cluster_spec)
    have.cluster_spec = with_default_configs(std::move(*have.cluster_spec), state);
}

}  // namespace

void add_connect_cluster(const Caches& caches, ConnectHave& have) {
  const ConnectNames names(have.resource);
  for (const auto& [ns, name] : caches.clusters.names()) {
    if (ns == names.name_space()) have.local_clusters.push_back(*caches.clusters.find(ns, name));
  }
  const JsonPtr cluster = caches.clusters.find(names.cluster_name_space(), names.cluster());
  if (cluster && !is_being_deleted(*cluster)) add_cluster_in_force(caches, *cluster, have);
  const JsonPtr deployment = caches.deployments.find(names.name_space(), names.workers());
  if (deployment && names.is_ours(*deployment)) have.objects.push_back(*deployment);
}

io::Task<void> read_connect_secret(Secrets* secrets, std::string name, ConnectHave* have) {
  const ConnectNames names(have->resource);
  const std::size_t slash = name.find('/');
  const bool is_near = slash == std::string::npos;
  const std::string ns = is_near ? names.name_space() : name.substr(0, slash);
  // The Connectors' Secret must have every value that a worker may have logged.
  auto read = name == names.connector_secrets()
                  ? secrets->read_now(ns, name)
                  : secrets->read(ns, is_near ? name : name.substr(slash + 1));
  SecretSeen seen = co_await std::move(read);
  have->secrets[name] = std::move(seen);
}

void add_cluster_connects(const Caches& caches, ClusterHave& have) {
  const std::string index = cluster_index(meta_namespace(have.resource), meta_name(have.resource));
  ConnectHave seen;
  for (const JsonPtr& each : caches.of(Sort::kConnect).of(index)) {
    if (!is_guest_connect(*each)) {
      have.has_connects = true;
      continue;
    }
    if (seen.cluster.is_null()) add_cluster_in_force(caches, have.resource, seen);
    // In an earlier phase, whoever reaches a listener has full access through plaintext.
    if (seen.cluster_spec && seen.security_phase == SecurityPhase::kRequiresTls &&
        !check_connect_grant(*each, seen))
      have.connect_namespaces.insert(meta_namespace(*each));
  }
}

}  // namespace kube
