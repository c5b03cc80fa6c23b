#include "operator/plan/readiness.h"

#include <algorithm>
#include <utility>

namespace kube {
namespace {

constexpr base::WallMs kClusterGraceMs = 120'000;

}  // namespace

Readiness Readiness::complete(std::string message) {
  return {.ready = true, .message = std::move(message)};
}

Readiness Readiness::pending(std::string_view reason, std::string message) {
  return {.reason = reason, .message = std::move(message)};
}

Readiness Readiness::failed(std::string_view reason, std::string message) {
  return {.degraded = true, .reason = reason, .message = std::move(message)};
}

Readiness cluster_not_found(const Json& resource, const std::string& name_space,
                            const std::string& name, base::WallMs now) {
  const auto created = parse_timestamp(text_at(resource, {"metadata", "creationTimestamp"}));
  return {.degraded = now >= created.value_or(0) + kClusterGraceMs,
          .reason = reason::kClusterNotFound,
          .message = "There is no Cluster " + name + " in namespace " + name_space + "."};
}

bool keeps_status(const Json& resource, const Readiness& readiness) {
  const std::string last = text_at(condition_of(resource, condition::kReady), {"reason"});
  return readiness.reason == reason::kClusterUnreachable && last != reason::kClusterNotFound &&
         last != reason::kOpen &&
         number_at(resource, {"status", "observedGeneration"}) ==
             number_at(resource, {"metadata", "generation"});
}

Json status_of(const Json& resource, const Readiness& readiness,
               const std::vector<Failure>& failures, base::WallMs now) {
  const bool failed = !failures.empty() && !readiness.ready;
  const std::string_view reason = failed ? reason::kActionFailed : readiness.reason;
  const std::string message =
      failed ? failures.front().action + ": " + failures.front().message : readiness.message;
  const bool progressing = !readiness.ready && !readiness.degraded;
  const bool degraded = !readiness.ready && (readiness.degraded || failed);
  Json out = object_at(resource, {"status"});
  out["observedGeneration"] = number_at(resource, {"metadata", "generation"});
  out["message"] = message;
  out["conditions"] = conditions_of(
      resource,
      {{condition::kReady, readiness.ready, reason, message},
       {condition::kProgressing, progressing, progressing ? reason : reason::kAsWanted, ""},
       {condition::kDegraded, degraded, degraded ? reason : reason::kAsWanted, ""},
       {condition::kUpgradeBlocked, false, reason::kAsWanted, ""},
       {condition::kStable, readiness.ready,
        readiness.ready ? reason::kAsWanted : reason::kChanging, ""}},
      now);
  return out;
}

void add_report(const Json& resource, const Readiness& readiness, Json status, Plan& plan) {
  if (status == object_at(resource, {"status"})) return;
  if (readiness.degraded &&
      text_at(condition_of(resource, condition::kDegraded), {"reason"}) != readiness.reason)
    plan.actions.emplace_back(EmitEvent{EmitEvent::Type::kWarning, std::string(readiness.reason),
                                        "Reconcile", readiness.message, std::nullopt});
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
