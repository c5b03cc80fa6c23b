// Plans for a Connect: its internal topics, its User, and the Deployment of its workers. This code
// is pure and has no memory. The rules are in docs/internals/operator.md.
#pragma once

#include <expected>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "common/base/time.h"
#include "operator/plan/action.h"
#include "operator/plan/cluster/cluster.h"
#include "operator/plan/cluster/saved_state.h"
#include "operator/plan/observed.h"
#include "operator/plan/plugins/plugin_parts.h"
#include "operator/plan/users/tenants.h"
#include "operator/types/connect/connect.h"

namespace kube {

struct ConnectHave {
  Json resource;
  std::expected<ConnectSpec, std::vector<Problem>> spec;
  Json cluster;  // It is null if there is none, or if it is being deleted.
  std::optional<ClusterSpec> cluster_spec;  // This is the spec in force.
  Json cluster_fields;                      // This is the same as JSON.
  TenantsSeen tenants_seen;  // It is observed only for a Connect in another namespace.
  SecurityPhase security_phase = SecurityPhase::kUnsecured;
  std::vector<Json> local_clusters;  // These are all Clusters in the Connect's own namespace.
  std::vector<Json> other_connects;  // These use the same Cluster.
  // Those of them with these names have a Deployment. One in another namespace is NAMESPACE/NAME.
  std::set<std::string> deployed_connects;
  std::set<std::string> tenants;  // These namespaces have Users or Topics of the Cluster.
  std::vector<Json> objects;      // The operator created these for a Connect of this name.
  std::vector<Json> pods;
  std::map<std::string, std::string> node_racks;  // It has the Nodes of the Pods that need a rack.
  // The operator has not listed these kinds yet, and may not list those in `denied_kinds`.
  std::set<std::string> unlisted_kinds;
  std::set<std::string> denied_kinds;
  std::map<std::string, SecretSeen> secrets;  // These are the Secrets of connect_secret_names().
  // These are in the order of ConnectSpec::topics. There are none if no controller answered.
  // For a Connect in another namespace, the first one has the grant and the granted topics.
  std::vector<TopicHave> topics;
  std::string control_error;
  ImageVolumes image_volumes = ImageVolumes::kUnknown;
  // These are the names that a worker listed, if one answered, and those that Connectors have.
  std::optional<std::vector<std::string>> connectors;
  std::set<std::string> managed_connectors;
  std::vector<Failure> failures;
};

// Workers that run are left as they are while the spec is invalid or the Cluster is missing.
// Those of a Connect that is not allowed are removed.
Plan plan_connect(const ConnectHave& have, const OperatorSettings& settings, base::WallMs now);

}  // namespace kube
