// This step of a plan enables or disables security, with one rolling restart for each phase. It
// only saves the next phase; later plans restart the Pods.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "common/base/level.h"
#include "operator/plan/cluster/check_change.h"
#include "operator/plan/cluster/draft.h"
#include "operator/plan/cluster/pod_health.h"
#include "operator/plan/labels.h"

namespace kube {
namespace {

bool all_run_with(const Draft& draft, SecurityPhase phase) {
  return std::ranges::all_of(draft.nodes, [&](const DraftNode& each) {
    return !each.lives() ||
           (phase_of(each) == PodPhase::kReady && security_phase_of(*each.pod) == phase);
  });
}

bool any_pod(const Draft& draft, const auto& fits) {
  return std::ranges::any_of(draft.nodes, [&](const DraftNode& each) {
    return each.pod != nullptr && fits(security_phase_of(*each.pod));
  });
}

bool any_broker_ready(Draft& draft) {
  return std::ranges::any_of(draft.live(Role::kBroker), [](const DraftNode* each) {
    return phase_of(*each) == PodPhase::kReady;
  });
}

// Whether the Cluster began secured on volumes whose feature version has no security. Its brokers
// cannot start that way, so it continues like the unsecured cluster that these volumes hold.
bool is_too_old(Draft& draft) {
  return draft.control != nullptr && draft.control->feature_version < base::kUsersLevel &&
         !draft.control->brokers.empty() && !any_broker_ready(draft);
}

// On volumes that were there already, secured brokers start only once the feature version is known.
void hold_brokers(Draft& draft) {
  if (!draft.spec.security.enabled || draft.saved.phase == SecurityPhase::kUnsecured) return;
  const bool is_new = std::ranges::any_of(
      draft.nodes, [](const DraftNode& each) { return !each.marks.founders.empty(); });
  const bool is_unknown = draft.control == nullptr && !is_new && !any_broker_ready(draft) &&
                          draft.feature_versions.finalized() < base::kUsersLevel;
  if (!is_unknown && !is_too_old(draft)) return;
  for (DraftNode* each : draft.live(Role::kBroker)) each->awaits_feature_version = true;
  draft.progress.push_back(
      {reason::kStarting,
       "The brokers will start once the controllers have reported the feature version."});
}

// The phases keep a cluster available, but a cluster whose brokers cannot start would never
// complete them.
bool may_skip_steps(Draft& draft) {
  if (any_broker_ready(draft)) return false;
  return is_too_old(draft) ||
         std::ranges::any_of(draft.live(Role::kBroker),
                             [&](const DraftNode* each) { return is_failing(*each, draft.now); });
}

// Returns why plaintext clients are still accepted, or nothing if they can be refused.
std::optional<std::string> why_plain_clients(Draft& draft) {
  using enum SecuritySpec::PlainClients;
  const SecuritySpec& security = draft.spec.security;
  if (security.plain_clients == kAllow) return "spec.security.plainClients is Allow.";
  if (security.plain_clients == kRefuse || draft.saved.phase != SecurityPhase::kUsesTls)
    return std::nullopt;
  draft.wants_reports = true;
  for (const DraftNode* each : draft.live(Role::kBroker)) {
    const NodeReport* report = draft.report_of(*each);
    if (report == nullptr)
      return each->pod_name + " has not reported its plaintext clients on port 9644.";
    if (report->quiet_seconds * 1000 <= security.quiet_ms)
      return each->pod_name +
             " has seen one, or has started, within spec.security.plainClientsQuiet.";
  }
  return std::nullopt;
}

void report_unsecured(Draft& draft, std::string_view reason, std::string message) {
  draft.secured = {.type = condition::kLocked,
                   .is_true = false,
                   .reason = reason,
                   .message = std::move(message)};
}

// Returns the phase to move toward, and sets the condition that says why it is not a later one.
SecurityPhase goal_of(Draft& draft) {
  if (!draft.spec.security.enabled) {
    report_unsecured(draft, reason::kOpen,
                     "The cluster is unsecured: every client that can connect has full access. Set "
                     "spec.security to enable security.");
    return SecurityPhase::kUnsecured;
  }
  if (draft.feature_versions.finalized() < base::kUsersLevel &&
      (draft.control != nullptr || draft.saved.phase == SecurityPhase::kUnsecured)) {
    report_unsecured(
        draft, reason::kSecurityNeedsLevel,
        "spec.security requires feature version 5, but feature version " +
            std::to_string(draft.feature_versions.finalized()) +
            " is finalized. Run a current image with spec.updatePolicy.finalize set to Automatic, "
            "or finalize the upgrade yourself.");
    draft.blocked.push_back({draft.secured.reason, draft.secured.message});
    // Without automatic finalization it would stay unsecured indefinitely.
    return is_too_old(draft) && draft.spec.finalizes ? SecurityPhase::kUnsecured
                                                     : draft.saved.phase;
  }
  if (const auto why = why_plain_clients(draft)) {
    report_unsecured(draft, reason::kPlainClients,
                     "Unauthenticated plaintext clients still have full access: " + *why);
    return SecurityPhase::kUsesTls;
  }
  draft.secured = {.type = condition::kLocked,
                   .is_true = true,
                   .reason = reason::kAsWanted,
                   .message = "The cluster is secured: all clients must authenticate."};
  return SecurityPhase::kRequiresTls;
}

SecurityPhase next_phase(Draft& draft) {
  const SecurityPhase now = draft.saved.phase;
  const SecurityPhase goal = goal_of(draft);
  if (now == goal && !any_pod(draft, [&](SecurityPhase each) { return each != now; })) return now;
  const int step = std::to_underlying(now);
  report_unsecured(draft, reason::kLocking,
                   "Security is being changed. The cluster is at step " + std::to_string(step) +
                       ", where 0 is unsecured and 3 is secured.");
  draft.progress.push_back({reason::kLocking, draft.secured.message});
  if (draft.spec.paused) return now;
  if (goal == SecurityPhase::kUnsecured && may_skip_steps(draft)) return goal;
  if (goal > now && draft.control != nullptr && all_run_with(draft, now))
    return static_cast<SecurityPhase>(step + 1);
  // Security can be disabled even while a Pod cannot start.
  if (goal < now && !any_pod(draft, [&](SecurityPhase each) { return each > now; }))
    return static_cast<SecurityPhase>(step - 1);
  return now;
}

void copy_to_volumes(Draft& draft, const SavedState& saved) {
  const std::string copy = saved.copy(draft.names);
  for (const DraftNode* each : draft.live(Role::kController)) {
    if (each->volume == nullptr || is_ending(each->volume)) continue;
    if (text_at(*each->volume, {"metadata", "annotations", annotation::kSavedState}) == copy)
      continue;
    draft.actions.emplace_back(
        AnnotateVolume{name_of(*each->volume), {{annotation::kSavedState, copy}}});
  }
}

}  // namespace

void advance_security(Draft& draft) {
  SavedState next = draft.saved;
  if (draft.problems.empty()) {
    next.spec = draft.fields;
    next.given = object_at(draft.have.resource, {"spec"});
    next.generation = number_at(draft.have.resource, {"metadata", "generation"});
  }
  next.working = working_of(draft);
  next.image = draft.image;
  next.phase = next_phase(draft);
  if (!draft.spec.security.enabled) {
    next.open_listeners.clear();
    for (const ListenerSpec& each : draft.spec.listeners) next.open_listeners.insert(each.name);
  }
  draft.keep(next.render(draft.names));
  copy_to_volumes(draft, next);
  hold_brokers(draft);
}

}  // namespace kube
