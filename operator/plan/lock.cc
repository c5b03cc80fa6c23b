// From open to locked and back, one roll a step. A step is written down first: the plans after this
// one roll the Pods.
#include <algorithm>

#include "common/base/level.h"
#include "operator/plan/draft.h"

namespace kube {
namespace {

bool all_run_with(const Draft& draft, Lock lock) {
  return std::ranges::all_of(draft.nodes, [&](const DraftNode& each) {
    return !each.lives() || (phase_of(each) == PodPhase::kReady && lock_of(*each.pod) == lock);
  });
}

bool any_pod(const Draft& draft, const auto& fits) {
  return std::ranges::any_of(draft.nodes, [&](const DraftNode& each) {
    return each.pod != nullptr && fits(lock_of(*each.pod));
  });
}

// Why they are still let in; empty: they are gone.
std::string why_plain_clients(Draft& draft) {
  using enum SecuritySpec::PlainClients;
  const SecuritySpec& security = draft.spec.security;
  if (security.plain_clients == kAllow) return "spec.security.plainClients is Allow.";
  if (security.plain_clients == kRefuse || draft.record.lock != Lock::kUses) return "";
  draft.wants_reports = true;
  for (const DraftNode* each : draft.live(Role::kBroker)) {
    const NodeReport* report = draft.report_of(*each);
    if (report == nullptr) return each->pod_name + " has not told of them on port 9644.";
    if (report->quiet_seconds * 1000 <= security.quiet_ms)
      return each->pod_name + " has not been without one for spec.security.plainClientsQuiet.";
  }
  return "";
}

// Where it is to go, and in the condition why no further.
Lock goal_of(Draft& draft) {
  const auto say = [&](std::string_view reason, std::string message) {
    draft.locked = {condition::kLocked, false, reason, std::move(message)};
  };
  if (!draft.spec.security.enabled) {
    say(reason::kOpen, "Everybody who reaches it may do everything. spec.security locks it.");
    return Lock::kOpen;
  }
  if (draft.levels.finalized() < base::kUsersLevel &&
      (draft.control != nullptr || draft.record.lock == Lock::kOpen)) {
    say(reason::kSecurityNeedsLevel, "spec.security needs level 5, and level " +
                                         std::to_string(draft.levels.finalized()) +
                                         " is finalized.");
    draft.blocked.push_back({draft.locked.reason, draft.locked.message});
    return draft.record.lock;
  }
  if (const std::string why = why_plain_clients(draft); !why.empty()) {
    say(reason::kPlainClients, "Plain clients may do everything: " + why);
    return Lock::kUses;
  }
  draft.locked = {condition::kLocked, true, reason::kAsWanted, "Only its users get in."};
  return Lock::kRequires;
}

Lock next_lock(Draft& draft) {
  const Lock now = draft.record.lock;
  const Lock goal = goal_of(draft);
  if (now == goal && !any_pod(draft, [&](Lock each) { return each != now; })) return now;
  const int step = std::to_underlying(now);
  draft.locked = {condition::kLocked, false, reason::kLocking,
                  "It is at step " + std::to_string(step) + " of 3 between open and locked."};
  draft.progress.push_back({reason::kLocking, draft.locked.message});
  if (draft.spec.paused) return now;
  if (goal > now && draft.control != nullptr && all_run_with(draft, now))
    return static_cast<Lock>(step + 1);
  // The way back is open also when a Pod cannot start.
  if (goal < now && !any_pod(draft, [&](Lock each) { return each > now; }))
    return static_cast<Lock>(step - 1);
  return now;
}

}  // namespace

void lock(Draft& draft) {
  Record next = draft.record;
  if (draft.problems.empty()) next.spec = object_at(draft.have.resource, {"spec"});
  next.image = draft.image;
  next.lock = next_lock(draft);
  if (!draft.spec.security.enabled) {
    next.open_listeners.clear();
    for (const ListenerSpec& each : draft.spec.listeners) next.open_listeners.insert(each.name);
  }
  draft.keep(next.render(draft.names));
}

}  // namespace kube
