// The plans of Topics and Users share this code for their status, their finalizers, and conflicts
// over a name. This code is pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "operator/plan/action.h"
#include "operator/plan/status.h"
#include "operator/types/conditions.h"

namespace kube {

// Whether a Topic or User matches its spec, and why not.
struct Readiness {
  bool ready = false;
  bool degraded = false;  // The problem will not resolve itself.
  std::string_view reason = reason::kReady;
  std::string message;

  // The resource matches its spec.
  static Readiness complete(std::string message);
  // The resource is not ready, but waiting can help.
  static Readiness pending(std::string_view reason, std::string message);
  // The resource is not ready, and a person has to act.
  static Readiness failed(std::string_view reason, std::string message);
};

// A resource that was applied together with its Cluster may be seen first, so this counts as
// progress while the resource is new.
Readiness cluster_not_found(const Json& resource, const std::string& name_space,
                            const std::string& name, base::WallMs now);
// Whether the status may stay as it is while no controller is reachable. A short outage is not
// worth a write to each of a thousand resources.
bool keeps_status(const Json& resource, const Readiness& readiness);

// Returns the resource's status with the conditions that follow from `readiness` and `failures`.
Json status_of(const Json& resource, const Readiness& readiness,
               const std::vector<Failure>& failures, base::WallMs now);
// Writes the status as the first action if it differs, and records an event if the resource has
// become degraded.
void add_report(const Json& resource, const Readiness& readiness, Json status, Plan& plan);

bool has_finalizer(const Json& resource, const char* name);
PatchFinalizers with_finalizer(const Json& resource, const char* name, bool wanted);
// The oldest resource for a name manages it, and the lower UID decides within one second. Returns a
// rival that is older than `resource`, or null.
const Rival* older_among(const std::vector<Rival>& rivals, const Json& resource);

}  // namespace kube
