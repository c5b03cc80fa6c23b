// The PodDisruptionBudgets follow the cluster's health. A Pod becomes ready before its replicas are
// in sync. That is safe because only the operator creates Pods, and it tightens the budget first.
#include <algorithm>

#include "operator/plan/cluster/draft.h"

namespace kube {
namespace {

bool can_spare_one(Draft& draft, Role role) {
  if (draft.control == nullptr) return false;
  for (const DraftNode* each : draft.live(role)) {
    if (phase_of(*each) != PodPhase::kReady || each->restarts ||
        deleted_volume(*each, draft.pools.at(each->pool)) != nullptr)
      return false;
    const BrokerSeen* seen = draft.broker_seen(each->id);
    if (role == Role::kBroker && (seen == nullptr || seen->fenced)) return false;
  }
  if (role == Role::kBroker) return !draft.finds(FindingSeen::Kind::kUnderReplicated);
  return std::ranges::none_of(draft.control->voters,
                              [&](const VoterSeen& each) { return draft.lags(each); });
}

}  // namespace

void reconcile_disruption_budgets(Draft& draft) {
  const auto others = std::ssize(draft.actions);
  for (const Role role : {Role::kController, Role::kBroker})
    draft.keep(
        render_budget(draft.names, role, draft.count(role) - (can_spare_one(draft, role) ? 1 : 0)));
  std::ranges::rotate(draft.actions, draft.actions.begin() + others);
}

}  // namespace kube
