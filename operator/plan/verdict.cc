#include "operator/plan/verdict.h"

#include <algorithm>

namespace kube {

Json status_of(const Json& resource, const Verdict& verdict, const std::vector<Failure>& failures,
               base::WallMs now) {
  const bool failed = !failures.empty() && !verdict.ready;
  const std::string_view reason = failed ? reason::kActionFailed : verdict.reason;
  const std::string message =
      failed ? failures.front().action + ": " + failures.front().message : verdict.message;
  const bool progressing = !verdict.ready && !verdict.degraded;
  const bool degraded = !verdict.ready && (verdict.degraded || failed);
  Json out = object_at(resource, {"status"});
  out["observedGeneration"] = number_at(resource, {"metadata", "generation"});
  out["message"] = message;
  out["conditions"] = conditions_of(
      resource,
      {{condition::kReady, verdict.ready, reason, message},
       {condition::kProgressing, progressing, progressing ? reason : reason::kAsWanted, ""},
       {condition::kDegraded, degraded, degraded ? reason : reason::kAsWanted, ""},
       {condition::kUpgradeBlocked, false, reason::kAsWanted, ""},
       {condition::kStable, verdict.ready, verdict.ready ? reason::kAsWanted : reason::kChanging,
        ""}},
      now);
  return out;
}

void add_report(const Json& resource, const Verdict& verdict, Json status, Plan& plan) {
  if (status == object_at(resource, {"status"})) return;
  if (verdict.degraded &&
      text_at(condition_of(resource, condition::kReady), {"reason"}) != verdict.reason)
    plan.actions.emplace_back(EmitEvent{EmitEvent::Type::kWarning, std::string(verdict.reason),
                                        "Reconcile", verdict.message, std::nullopt});
  plan.actions.insert(plan.actions.begin(), PatchStatus{std::move(status)});
}

bool has_finalizer(const Json& resource, const char* name) {
  return std::ranges::count(list_at(resource, {"metadata", "finalizers"}), Json(name)) > 0;
}

PatchFinalizers with_finalizer(const Json& resource, const char* name, bool wanted) {
  PatchFinalizers out;
  out.resource_version = text_at(resource, {"metadata", "resourceVersion"});
  for (const Json& each : list_at(resource, {"metadata", "finalizers"})) {
    if (each.is_string() && each != name) out.finalizers.push_back(each);
  }
  if (wanted) out.finalizers.emplace_back(name);
  return out;
}

const Rival* older_among(const std::vector<Rival>& rivals, const Json& resource) {
  const std::pair mine(text_at(resource, {"metadata", "creationTimestamp"}),
                       text_at(resource, {"metadata", "uid"}));
  for (const Rival& each : rivals) {
    if (std::pair(each.creation_timestamp, each.uid) < mine) return &each;
  }
  return nullptr;
}

}  // namespace kube
