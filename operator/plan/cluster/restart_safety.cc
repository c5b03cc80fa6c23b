#include "operator/plan/cluster/restart_safety.h"

#include <algorithm>

#include "operator/plan/cluster/pod_health.h"
#include "operator/plan/ownership.h"

namespace kube {
namespace {

// A time that is further in the future comes from a wrong clock, and is not waited for.
constexpr base::WallMs kSkewMs = 60'000;
constexpr base::WallMs kCatchUpMs = 120'000;
// The leader's report of an empty controller may still describe that controller's predecessor.
constexpr base::WallMs kEmptyControllerMs = 10'000;

bool became_ready_within(const Draft& draft, const Node& node, base::WallMs span) {
  if (phase_of(node) != PodPhase::kReady) return false;
  const auto since = away_since(*node.pod);
  return since && *since <= draft.now + kSkewMs && !draft.has_come(*since + span);
}

// An eviction is admitted first and deletes its Pod afterwards.
bool is_being_evicted(const Json& budget, const Node& node) {
  if (node.pod == nullptr || is_ending(node.pod)) return false;
  const auto admitted =
      parse_timestamp(text_at(budget, {"status", "disruptedPods", node.pod_name}));
  const auto created = parse_timestamp(text_at(*node.pod, {"metadata", "creationTimestamp"}));
  return admitted && admitted >= created;
}

bool has_run(const Json& pod) {
  return std::ranges::any_of(list_at(pod, {"status", "containerStatuses"}), [](const Json& each) {
    return find(each, {"state", "waiting"}) == nullptr ||
           find(each, {"lastState", "terminated"}) != nullptr;
  });
}

}  // namespace

std::optional<MayRestart> may_restart(Draft& draft, const DraftNode& broker) {
  const bool is_ephemeral = draft.is_ephemeral(broker);
  draft.questions.may_restart.insert(broker.id);
  if (is_ephemeral) draft.questions.all_topics = true;
  const auto answer = draft.control->may_restart.find(broker.id);
  if (answer == draft.control->may_restart.end()) return std::nullopt;
  if (!answer->second.yes || !is_ephemeral) return answer->second;
  if (!draft.control->replicas) return std::nullopt;
  const auto needed = draft.control->replicas->needed_by.find(broker.id);
  if (needed == draft.control->replicas->needed_by.end()) return answer->second;
  return MayRestart{.reasons = {needed->second +
                                ": the broker's storage is ephemeral, and the partition lacks "
                                "complete other replicas. Delete the Pod to accept the loss."}};
}

std::optional<Note> why_controller_stays(Draft& draft, const DraftNode& controller) {
  for (const VoterSeen& each : draft.control->voters) {
    if (each.id == controller.id || !draft.lags(each)) continue;
    return Note{reason::kQuorumNotCaughtUp,
                "Controller " + std::to_string(each.id) + " has not caught up."};
  }
  for (const DraftNode* each : draft.live(Role::kController)) {
    if (draft.is_ephemeral(*each) && became_ready_within(draft, *each, kEmptyControllerMs))
      return Note{reason::kRolling, each->pod_name + " has only just copied the metadata."};
  }
  if (!draft.is_ephemeral(controller) || draft.control->voters.size() > 1) return std::nullopt;
  return Note{
      reason::kMayNotRestart,
      controller.pod_name +
          " has the only copy of the metadata, on ephemeral storage. Raise "
          "spec.controllers.replicas to keep it, or delete the Pod to start an empty cluster."};
}

bool is_needed_although_unready(Draft& draft, const DraftNode& node) {
  const PodPhase phase = phase_of(node);
  if (phase != PodPhase::kStarting && phase != PodPhase::kStuck) return false;
  const bool has_data = draft.is_ephemeral(node) && has_run(*node.pod);
  if (draft.control == nullptr)
    return has_data && find(draft.have.resource, {"status", "clusterId"}) != nullptr;
  if (node.role == Role::kController)
    return has_data && why_controller_stays(draft, node).has_value();
  const bool may_serve = phase == PodPhase::kStarting && is_serving(draft, node);
  if (draft.broker_seen(node.id) == nullptr || !(has_data || may_serve)) return false;
  return !may_restart(draft, node).value_or(MayRestart()).yes;
}

bool is_quorum_whole(Draft& draft) {
  const auto controllers = draft.live(Role::kController);
  return controllers.size() == draft.control->voters.size() &&
         std::ranges::all_of(controllers, [&](const DraftNode* each) {
           return each->stays() && draft.is_voter(each->id);
         });
}

// The controllers report each partition only under its worst state.
const FindingSeen* out_of_sync(const Draft& draft) {
  using enum FindingSeen::Kind;
  for (const FindingSeen& each : draft.control->findings) {
    if (each.kind == kOffline || each.kind == kUnderMinIsr || each.kind == kUnderReplicated)
      return &each;
  }
  return nullptr;
}

bool is_serving(const Draft& draft, const Node& broker) {
  const BrokerSeen* seen = draft.broker_seen(broker.id);
  return broker.role == Role::kBroker && seen != nullptr && !seen->fenced;
}

const DraftNode* unsettled_broker(Draft& draft, const DraftNode* except) {
  for (const DraftNode* each : draft.live(Role::kBroker)) {
    if (each != except && became_ready_within(draft, *each, draft.spec.min_ready_seconds * 1000))
      return each;
  }
  return nullptr;
}

bool was_disturbed(Draft& draft) {
  return std::ranges::any_of(draft.live(Role::kBroker), [&](const DraftNode* each) {
    if (phase_of(*each) == PodPhase::kReady) return became_ready_within(draft, *each, kCatchUpMs);
    return !is_silent(*each, draft.now);
  });
}

// The Pod of a retired node is counted until it is deleted, because the budget selects it.
Json budget_of(Draft& draft, Role role, int evictions) {
  const auto pods = std::ranges::count_if(draft.nodes, [&](const DraftNode& each) {
    return each.role == role && (each.lives() || (each.pod != nullptr && !is_ending(each.pod)));
  });
  Json out = render_budget(draft.names, role, static_cast<int>(pods) - evictions);
  for (const DraftNode* each : draft.live(role)) {
    // A crash makes a Pod unready before the operator can judge whether its emptyDir is needed.
    if (draft.is_ephemeral(*each) || is_needed_although_unready(draft, *each))
      out["spec"]["unhealthyPodEvictionPolicy"] = "IfHealthyBudget";
  }
  return out;
}

const Failure* refusal_of_budget(const Draft& draft, Role role) {
  const std::string action = describe(ApplyObject{render_budget(draft.names, role, 0)});
  const auto found = std::ranges::find_if(draft.have.failures, [&](const Failure& each) {
    const std::string status = each.message.substr(0, 3);
    return each.action == action && (status == "400" || status == "403" || status == "422");
  });
  return found == draft.have.failures.end() ? nullptr : &*found;
}

// The API server admits no eviction between a change of the budget's spec and the update of its
// status, so a budget is closed as soon as the change is stored.
bool is_budget_closed(Draft& draft, Role role) {
  if (!draft.spec.has_budgets) return true;
  const Json closed = budget_of(draft, role, 0);
  const std::string name = name_of(closed).name;
  const Json* there = object_called(draft.have.objects, "PodDisruptionBudget", name);
  // Where a policy refuses the budget, restarts go on with the last check before a deletion alone.
  const bool is_refused = refusal_of_budget(draft, role) != nullptr;
  if (there == nullptr)
    return is_refused || draft.have.taken.contains("PodDisruptionBudget/" + name);
  const auto change = change_of(closed, there);
  return (is_refused || !change || change->is_repair) &&
         std::ranges::none_of(
             draft.nodes, [&](const DraftNode& each) { return is_being_evicted(*there, each); });
}

}  // namespace kube
