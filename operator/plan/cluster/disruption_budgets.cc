// Disruption budgets follow health. A Pod is ready before its replicas are in sync; but only the
// operator makes it, and closes the budget first.
#include <algorithm>

#include "operator/plan/draft.h"

namespace kube {
namespace {

bool can_spare_one(Draft& draft, Role role) {
  if (draft.control == nullptr) return false;
  for (const DraftNode* each : draft.live(role)) {
    if (phase_of(*each) != PodPhase::kReady || each->restarts || is_ending(each->volume))
      return false;
    const BrokerSeen* seen = draft.broker_seen(each->id);
    if (role == Role::kBroker && (seen == nullptr || seen->fenced)) return false;
  }
  if (role == Role::kBroker) return !draft.finds(FindingSeen::Kind::kUnderReplicated);
  return std::ranges::none_of(draft.control->voters,
                              [&](const VoterSeen& each) { return draft.lags(each); });
}

}  // namespace

void keep_budgets(Draft& draft) {
  const auto others = std::ssize(draft.actions);
  for (const Role role : {Role::kController, Role::kBroker})
    draft.keep(
        render_budget(draft.names, role, draft.count(role) - (can_spare_one(draft, role) ? 1 : 0)));
  std::ranges::rotate(draft.actions, draft.actions.begin() + others);
}

}  // namespace kube
