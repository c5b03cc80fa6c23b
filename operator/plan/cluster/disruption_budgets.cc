// The PodDisruptionBudgets follow the cluster's health. A Pod becomes ready before its replicas are
// in sync. That is safe because only the operator creates Pods, and it tightens the budget first.
#include <algorithm>

#include "operator/plan/cluster/restart_safety.h"
#include "operator/plan/ownership.h"

namespace kube {
namespace {

// A budget cannot name a Pod, so it opens only if every broker may go.
bool can_spare_broker(Draft& draft) {
  if (draft.lacks_listener_secret) return false;
  const auto brokers = draft.live(Role::kBroker);
  const auto serves = [&](const DraftNode* each) { return is_serving(draft, *each); };
  if (!std::ranges::all_of(brokers, serves) || out_of_sync(draft) != nullptr) return false;
  if (unsettled_broker(draft) != nullptr) {
    draft.looks_soon = true;
    return false;
  }
  bool may_all = true;
  for (const DraftNode* each : brokers) {
    // Without a finding the answer is yes, which spares a cluster at rest the questions.
    if (draft.control->findings.empty() && !draft.is_ephemeral(*each)) continue;
    const MayRestart answer = may_restart(draft, *each).value_or(MayRestart());
    if (answer.yes) continue;
    may_all = false;
    if (!answer.reasons.empty())
      draft.eviction_obstacle = "No broker can be evicted. Partition " + answer.reasons.front();
  }
  return may_all;
}

bool can_spare_controller(Draft& draft) {
  return is_quorum_whole(draft) &&
         std::ranges::none_of(draft.live(Role::kController), [&](const DraftNode* each) {
           const auto why = why_controller_stays(draft, *each);
           if (why && why->reason != reason::kMayNotRestart) draft.looks_soon = true;
           if (why && why->reason == reason::kMayNotRestart)
             draft.eviction_obstacle = "No controller can be evicted. " + why->message;
           return why.has_value();
         });
}

bool can_spare_one(Draft& draft, Role role) {
  if (draft.control == nullptr || draft.restarting == role) return false;
  for (const DraftNode* each : draft.live(role)) {
    if (phase_of(*each) != PodPhase::kReady || each->restarts || each->is_stopped ||
        deleted_volume(*each, draft.pools.at(each->pool)) != nullptr)
      return false;
  }
  return role == Role::kBroker ? can_spare_broker(draft) : can_spare_controller(draft);
}

const Json* budget_called(const Draft& draft, const std::string& name) {
  return object_called(draft.have.objects, "PodDisruptionBudget", name);
}

}  // namespace

void reconcile_disruption_budgets(Draft& draft) {
  const auto others = std::ssize(draft.actions);
  for (const Role role : {Role::kController, Role::kBroker}) {
    if (draft.spec.has_budgets) {
      draft.keep(budget_of(draft, role, can_spare_one(draft, role) ? 1 : 0));
      if (const Failure* refusal = refusal_of_budget(draft, role)) {
        draft.degraded.push_back({reason::kActionFailed,
                                  "Drains are not safe, because Kubernetes refuses a "
                                  "PodDisruptionBudget. Exempt it from "
                                  "the policy, or set spec.disruptionBudgets to false. " +
                                      refusal->message});
      }
      continue;
    }
    const Json* there = budget_called(draft, name_of(render_budget(draft.names, role, 0)).name);
    if (there != nullptr && !is_ending(there)) draft.remove(*there, false);
  }
  std::ranges::rotate(draft.actions, draft.actions.begin() + others);
}

// A budget that a person has edited or deleted during the pause is left alone.
std::vector<Action> paused_budget_actions(const Draft& draft) {
  std::vector<Action> out;
  for (const Action& action : draft.actions) {
    const auto* apply = std::get_if<ApplyObject>(&action);
    if (apply == nullptr || name_of(apply->object).kind != "PodDisruptionBudget") continue;
    const Json* there = budget_called(draft, name_of(apply->object).name);
    if (there == nullptr) continue;
    Json as_stored = apply->object;
    as_stored["metadata"].erase("annotations");
    for (const char* field : {"minAvailable", "unhealthyPodEvictionPolicy"}) {
      if (const Json* value = find(*there, {"spec", field})) as_stored["spec"][field] = *value;
    }
    if (!change_of(std::move(as_stored), there)) out.push_back(action);
  }
  return out;
}

}  // namespace kube
