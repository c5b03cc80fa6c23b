// Restarts: Pods that do not run what is wanted are deleted one after the other, and made anew. At
// most one in a plan, and only while all else is well: brokers by id, then controllers, the active
// one last. With updatePolicy.maxUnavailable another broker may follow while some are away for
// their restart: of another rack, and once the controllers know of those, for their answer counts
// on who is in sync. A Pod of an old revision that cannot start is replaced at once, for that makes
// nothing worse; one of the wanted revision that cannot start ends the roll, for so would the next.
#include <algorithm>
#include <chrono>

#include "common/base/level.h"
#include "operator/plan/cluster/check_change.h"
#include "operator/plan/cluster/draft.h"
#include "operator/plan/cluster/pod_health.h"
#include "operator/plan/cluster/restart_cause.h"
#include "operator/plan/status.h"
#include "operator/types/conditions.h"

namespace kube {
namespace {

// A time that is further in the future comes from a wrong clock, and is not waited for.
constexpr base::WallMs kSkewMs = 60'000;

void tell_of_absence(Draft& draft, const Node& node) {
  const auto since = away_since(*node.pod);
  if (!since || !is_silent(node, draft.now)) return;
  std::string message = node.pod_name + " has not been ready since " + timestamp(*since);
  const std::string machine = text_at(*node.pod, {"spec", "nodeName"});
  if (is_ending(node.pod))
    message += ": it is stuck terminating. Check that the Kubernetes Node " + machine +
               " is still running";
  const std::string why = complaint_of(node);
  if (!why.empty()) message += ": " + why;
  draft.degraded.push_back({reason::kPodNotReady, message});
}

// False if the Pod has to stay, because it would get no replacement.
bool restart(Draft& draft, const DraftNode& node, const std::string& why) {
  if (node.lacks_certificate && is_running(node)) return false;
  auto replacement = replacement_of(draft, node);
  if (!replacement) return false;
  for (DraftNode& each : draft.nodes) each.restarts = &each == &node;
  draft.event(EmitEvent::Type::kNormal, reason::kRolling, "Restart", node.pod_name + ": " + why,
              node.pod);
  draft.remove(*node.pod, true, {"apply ConfigMap " + Names::config(node.pod_name)});
  std::get<DeleteObject>(draft.actions.back()).replacement = std::move(*replacement);
  return true;
}

void restart(Draft& draft, const DraftNode& node) {
  restart(draft, node, std::string(explain(restart_cause(draft, node))));
}

// Brokers that are on their way back from a restart, or on their way there.
using Away = std::vector<const DraftNode*>;

// Nothing when no other Pod may go: as many brokers are away as may be, or one for another reason.
std::optional<Away> look_around(Draft& draft) {
  Away away;
  bool disturbed = false;
  for (const DraftNode& each : draft.nodes) {
    if (!each.lives()) continue;
    const PodPhase phase = phase_of(each);
    if (phase == PodPhase::kReady) continue;
    if (phase == PodPhase::kStarting || phase == PodPhase::kEnding) tell_of_absence(draft, each);
    const bool passes =
        phase == PodPhase::kStarting || phase == PodPhase::kEnding || phase == PodPhase::kAbsent;
    if (passes && each.role == Role::kBroker && !is_silent(each, draft.now)) {
      away.push_back(&each);
    } else {
      disturbed = true;
    }
    if (phase != PodPhase::kStuck || is_young(*each.pod, draft.now)) continue;
    Note note{reason::kPodStuck, each.pod_name + ": " + complaint_of(each)};
    draft.degraded.push_back(note);
    if (draft.outdated > 0) draft.blocked.push_back(std::move(note));
  }
  if (disturbed || std::ssize(away) >= draft.spec.max_unavailable) return std::nullopt;
  return away;
}

bool is_quorum_whole(Draft& draft) {
  const auto controllers = draft.live(Role::kController);
  return controllers.size() == draft.control->voters.size() &&
         std::ranges::all_of(controllers, [&](const DraftNode* each) {
           return each->stays() && draft.is_voter(each->id);
         });
}

// What the controllers know of who is away. Who runs but is not registered counts as away.
bool is_known(Draft& draft, Away& away) {
  for (const DraftNode& each : draft.nodes) {
    if (each.role != Role::kBroker || !each.lives()) continue;
    const BrokerSeen* seen = draft.broker_seen(each.id);
    const bool fenced = seen == nullptr || seen->fenced;
    const std::string called = "Broker " + std::to_string(each.id);
    if (std::ranges::count(away, &each) > 0) {
      if (fenced) continue;
      draft.progress.push_back({reason::kRolling, called + " is about to restart."});
      return false;
    }
    if (!fenced) continue;
    away.push_back(&each);
    if (std::ssize(away) < draft.spec.max_unavailable) continue;
    draft.progress.push_back({reason::kRolling, called + " has not rejoined the cluster yet."});
    return false;
  }
  return true;
}

bool is_allowed(Draft& draft, Away& away) {
  if (draft.control == nullptr) {
    draft.blocked.push_back({reason::kControllersUnreachable, draft.have.control_error});
    return false;
  }
  if (!is_quorum_whole(draft)) {
    draft.blocked.push_back({reason::kQuorumChanging, "The quorum is being changed."});
    return false;
  }
  if (!is_known(draft, away)) return false;
  // Of those that are away replicas lag, of course; who lags besides is in the controllers' answer.
  for (const FindingSeen& each : draft.control->findings) {
    if (each.kind != FindingSeen::Kind::kUnderReplicated || !away.empty()) continue;
    draft.progress.push_back({reason::kWaitingForInSync, each.message});
    return false;
  }
  return true;
}

// kube-proxy and clients need a moment to reach a restarted broker before it takes over
// leaderships.
bool have_others_settled(Draft& draft, const DraftNode& node) {
  for (const DraftNode* each : draft.live(Role::kBroker)) {
    if (each == &node || phase_of(*each) != PodPhase::kReady) continue;
    const auto since = parse_timestamp(
        text_at(condition_of(*each->pod, condition::kReady), {"lastTransitionTime"}));
    if (!since || *since > draft.now + kSkewMs) continue;
    if (draft.has_come(*since + draft.spec.min_ready_seconds * base::WallMs{1000})) continue;
    draft.progress.insert(
        draft.progress.begin(),
        {reason::kRolling, "The next restart waits until " + each->pod_name +
                               " has been ready for spec.updatePolicy.minReadySeconds."});
    return false;
  }
  return true;
}

// The first of them that may go. While others are away it is no news that one may not.
void roll_brokers(Draft& draft, const Away& candidates, bool alone) {
  for (const DraftNode* each : candidates) {
    draft.questions.may_restart.insert(each->id);
    const auto answer = draft.control->may_restart.find(each->id);
    if (answer == draft.control->may_restart.end()) continue;
    if (answer->second.yes) {
      if (have_others_settled(draft, *each)) restart(draft, *each);
      return;
    }
    if (!alone) continue;
    std::string why = "Broker " + std::to_string(each->id) + " cannot be restarted safely";
    if (!answer->second.reasons.empty()) why += ": " + answer->second.reasons.front();
    draft.blocked.push_back({reason::kMayNotRestart, why});
  }
}

std::string rack_of(const Draft& draft, const DraftNode& broker) {
  const BrokerSeen* seen = draft.broker_seen(broker.id);
  return seen == nullptr ? "" : seen->rack;
}

// Somebody runs what is wanted already: it can be run.
bool is_proven(const Draft& draft, const Away& outdated) {
  return std::ranges::any_of(draft.nodes, [&](const DraftNode& each) {
    return each.role == Role::kBroker && each.stays() && phase_of(each) == PodPhase::kReady &&
           std::ranges::count(outdated, &each) == 0;
  });
}

// Who may be asked for next: the first, or when some are away all that are of no rack of theirs.
Away candidates_of(const Draft& draft, const Away& outdated, const Away& away) {
  Away out;
  for (const DraftNode* each : outdated) {
    if (each->role != Role::kBroker || std::ranges::count(away, each) > 0) continue;
    const std::string rack = rack_of(draft, *each);
    const bool taken = !rack.empty() && std::ranges::any_of(away, [&](const DraftNode* other) {
      return rack_of(draft, *other) == rack;
    });
    if (!taken) out.push_back(each);
    if (away.empty()) break;
  }
  return out;
}

bool would_lose_a_volume(Draft& draft) {
  for (const DraftNode& each : draft.nodes) {
    if (!each.lives() || each.pod == nullptr) continue;
    const Json* volume = deleted_volume(each, draft.pools.at(each.pool));
    if (volume == nullptr) continue;
    draft.degraded.push_back(
        {reason::kVolumeDeleted,
         "PVC " + name_of(*volume).name +
             " was deleted. It will be removed as soon as its Pod is deleted."});
    if (draft.outdated > 0) draft.blocked.push_back(draft.degraded.back());
    return true;
  }
  return false;
}

void roll_controller(Draft& draft, const DraftNode& node) {
  for (const VoterSeen& each : draft.control->voters) {
    if (each.id == node.id || !draft.lags(each)) continue;
    draft.blocked.push_back({reason::kQuorumNotCaughtUp,
                             "Controller " + std::to_string(each.id) + " has not caught up."});
    return;
  }
  restart(draft, node);
}

// It is so many steps of security away from the other nodes that it cannot talk to them.
bool is_left_behind(const Draft& draft, const DraftNode& node) {
  return draft.saved.phase == SecurityPhase::kUnsecured &&
         security_phase_of(*node.pod) >= SecurityPhase::kUsesTls &&
         (!draft.spec.security.enabled || draft.feature_versions.finalized() < base::kUsersLevel);
}

// It does not serve and is not about to, so replacing it makes nothing worse.
bool is_unrecoverable(Draft& draft, const DraftNode& node) {
  const PodPhase phase = phase_of(node);
  const bool is_late = phase == PodPhase::kStarting && is_silent(node, draft.now);
  if (phase != PodPhase::kStuck && !is_late) return false;
  if (restart_cause(draft, node) == RestartCause::kRequest) return true;
  if (node.fallback &&
      revision_of(*node.pod) == revision(node, node.fallback->spec, node.fallback->plan))
    return false;
  // One that waits for a mount does not say so. One that runs may be recovering its logs.
  return phase == PodPhase::kStuck || text_at(*node.pod, {"status", "phase"}) == "Pending" ||
         (!node.is_current && is_unproven(draft, *node.pod));
}

bool replace_unrecoverable(Draft& draft, const Away& outdated) {
  for (const DraftNode* each : outdated) {
    if (draft.spec.paused && restart_cause(draft, *each) != RestartCause::kRequest) continue;
    if (is_left_behind(draft, *each) &&
        restart(draft, *each, "the Pod is being replaced by an unsecured one."))
      return true;
    if (is_unrecoverable(draft, *each) &&
        restart(draft, *each, "the Pod is stuck and is being replaced. " + complaint_of(*each)))
      return true;
  }
  return false;
}

// Those that nothing postpones. A restart that a person asks for is never postponed.
Away due_of(Draft& draft, const Away& outdated) {
  Away requested = outdated;
  std::erase_if(requested, [&](const DraftNode* each) {
    return restart_cause(draft, *each) != RestartCause::kRequest;
  });
  if (requested == outdated) return outdated;
  if (draft.spec.paused) {
    draft.blocked.push_back(
        {reason::kPaused, "Restarts are paused, because spec.updatePolicy.paused is true."});
  } else if (!is_open(draft.spec.window, draft.now)) {
    draft.blocked.push_back(
        {reason::kOutsideWindow, "Restarts are waiting for the maintenance window."});
  } else if (std::ranges::none_of(draft.nodes, &DraftNode::is_rejected)) {
    return outdated;
  }
  return requested;
}

}  // namespace

bool is_open(const std::optional<MaintenanceWindow>& window, base::WallMs now) {
  if (!window) return true;
  using namespace std::chrono;
  const sys_time<milliseconds> at{milliseconds(now)};
  // It may have begun yesterday.
  for (const days back : {days(0), days(1)}) {
    const sys_days day = floor<days>(at) - back;
    const int week_day = static_cast<int>(weekday(day).c_encoding());
    if (!window->days.empty() && std::ranges::count(window->days, week_day) == 0) continue;
    const auto start = day + minutes(window->start_minute);
    if (at >= start && at < start + minutes(window->minutes)) return true;
  }
  return false;
}

void roll(Draft& draft) {
  Away outdated;
  for (const DraftNode& each : draft.nodes) {
    if (restart_cause(draft, each) != RestartCause::kNone) outdated.push_back(&each);
  }
  draft.outdated = static_cast<int>(outdated.size());
  if (draft.outdated > 0) {
    draft.progress.push_back(
        {reason::kRolling, std::to_string(draft.outdated) + " Pods still need a restart."});
  }
  if (would_lose_a_volume(draft) || replace_unrecoverable(draft, outdated)) return;
  auto away = look_around(draft);
  const Away due = due_of(draft, outdated);
  if (!away || due.empty() || !is_allowed(draft, *away)) return;
  if (!away->empty() && !is_proven(draft, outdated)) return;  // the first one goes alone
  if (due.front()->role == Role::kBroker) {                   // they stand before controllers
    return roll_brokers(draft, candidates_of(draft, due, *away), away->empty());
  }
  if (!away->empty()) return;
  const auto next = std::ranges::find_if(
      due, [&](const DraftNode* each) { return each->id != draft.control->leader_id; });
  roll_controller(draft, next == due.end() ? *due.front() : **next);
}

}  // namespace kube
