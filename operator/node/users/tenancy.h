// The plans of Users, Topics and Schemas share these observations about a Cluster's tenants
// (plan/users/tenants.h). They run on the operator's executor.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "operator/node/proposal.h"
#include "operator/plan/users/tenants.h"

namespace kube {

struct Tenancy {
  TenantsSeen seen;
  std::string error;  // If it is set, `seen` is incomplete, and the plan must change nothing.
  std::optional<AlterUser> record;  // The records of the tenants have to change first.
  std::vector<EmitEvent> events;    // They report what `record` hands over.
  bool is_early = false;            // The plan has to wait for a moment.

  // Adds the wait or `record` to a plan that was made with `error`. Only a failure is worth a
  // status.
  void amend(bool has_failed, Plan& plan) const;
};

// Returns the grants of the Cluster's spec in force.
Tenants tenants_of(const Caches& caches, const Json& cluster, TenantsSeen seen = {});

// It asks the controllers only if the Cluster grants a prefix. Without a `resource`, it
// also releases the namespaces that are gone.
io::Task<Tenancy> observe_tenants(const Sources* sources, JsonPtr cluster, JsonPtr resource);
// A new Topic in the Cluster's own namespace waits until a namespace that was created with it has
// its prefix.
io::Task<Tenancy> observe_tenants_of_topic(const Sources* sources, JsonPtr cluster, JsonPtr topic);

// Returns the other Users whose ACLs or quotas are outdated after that plan of `resource`.
std::vector<JsonPtr> users_affected_by(const Caches& caches, const Json& resource,
                                       const Plan& plan);

}  // namespace kube
