// What the plans of Topics and Users share: a finalizer, rivals for a name, and a status with one
// thing to say. Pure.
#pragma once

#include "operator/plan/action.h"
#include "operator/plan/status.h"
#include "operator/types/conditions.h"

namespace kube {

// What keeps it from being as wanted; `ready` alone when nothing does.
struct Verdict {
  bool ready = false;
  bool degraded = false;  // it will not mend itself
  std::string_view reason = reason::kReady;
  std::string message;
};

// The status that the resource has, with the conditions that follow.
Json status_of(const Json& resource, const Verdict& verdict, const std::vector<Failure>& failures,
               base::WallMs now);
// Writes it first if it differs, and tells what became worse.
void add_report(const Json& resource, const Verdict& verdict, Json status, Plan& plan);

bool has_finalizer(const Json& resource, const char* name);
PatchFinalizers with_finalizer(const Json& resource, const char* name, bool wanted);
// The oldest resource for a name stands for it; of two of one second, the one with the lesser uid.
// Null: this one.
const Rival* older_among(const std::vector<Rival>& rivals, const Json& resource);

}  // namespace kube
