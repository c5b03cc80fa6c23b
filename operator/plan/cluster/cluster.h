// Plans for a Cluster: from what is wanted (its spec) and what there is to the next steps. Pure and
// without memory: whatever a step needs to know later lies on what it made (labels and annotations
// of volumes and Pods), so the operator may be killed between any two. Rules:
// docs/internals/operator.md.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "common/base/time.h"
#include "operator/plan/action.h"
#include "operator/plan/observed.h"
#include "operator/plan/security/certificate_issuer.h"

namespace kube {

struct OperatorSettings {
  std::string image = "localhost/moldau:dev";  // of nodes whose Cluster names none
  std::string name_space;                      // the operator's own; empty: not known
  bool assigned_ids = false;                   // the platform gives Pods their user and group
  const CertificateIssuer* issuer = nullptr;   // null: certificates are not looked at
  // Workers run this image if their Connect names none.
  std::string connect_image = "docker.io/apache/kafka:4.3.1";
  std::string maven_image;     // It fetches plugins. If it is empty, kDefaultMavenImage does.
  std::string operator_image;  // It has the program that copies plugins. The default is `image`.
  std::vector<std::string> pull_secrets;  // Pods whose template names none get these.
};

// What to ask the active controller and the API server before the plan is made. `have.control` may
// be filled without the answers, or empty.
ClusterQuestions cluster_questions(const ClusterHave& have, const OperatorSettings& settings);

// `now` is for conditions and maintenance windows only. A spec that is not valid makes a plan that
// says so in the status, and keeps the cluster as the last good one says. A Cluster that is being
// deleted: an empty plan.
Plan plan_cluster(const ClusterHave& have, const OperatorSettings& settings, base::WallMs now);

// Where the controllers of a cluster answer gRPC: one of each controller Pod among `objects`.
struct ControllerAddress {
  std::int32_t id = 0;
  std::string host;    // its name in DNS, for those within the Kubernetes cluster
  std::string pod_ip;  // empty while it has none
  std::uint16_t port = 0;
  bool has_tls = false;
  friend bool operator==(const ControllerAddress&, const ControllerAddress&) = default;
};
std::vector<ControllerAddress> controller_addresses(const std::vector<Json>& objects);

// What is to be read for a plan beyond what is followed. Nothing, for most open clusters.
struct ClusterLookups {
  std::vector<std::string> secrets;
  std::set<std::string> uncached_secrets;  // A restart depends on whether these still exist.
  std::string rack_label;                  // of Nodes
  // The brokers run on these Nodes. It is empty unless their racks or addresses are needed.
  std::set<std::string> nodes;
  std::vector<const Json*> stuck_volumes;  // The Pods of these bound PVCs cannot be scheduled.
  bool gateway_pods = false;
};
ClusterLookups cluster_lookups(const ClusterHave& have);

// Returns whether the Cluster's restore has yet to finish. Until then the operator creates no
// topics, users or links in it, because a restore needs an empty cluster.
bool awaits_restore(const Json& cluster);

}  // namespace kube
