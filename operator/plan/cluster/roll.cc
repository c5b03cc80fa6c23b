// Restarts: Pods that do not run what is wanted are deleted one after the other, and made anew. At
// most one in a plan, and only while all else is well: brokers by id, then controllers, the active
// one last. With updatePolicy.maxUnavailable another broker may follow while some are away for
// their restart: of another rack, and once the controllers know of those, for their answer counts
// on who is in sync. A Pod of an old revision that cannot start is replaced at once, for that makes
// nothing worse; one of the wanted revision that cannot start ends the roll, for so would the next.
// A broker that does not get in sync goes first, because its restart may be the remedy.
#include <algorithm>
#include <chrono>

#include "common/base/level.h"
#include "operator/plan/cluster/check_change.h"
#include "operator/plan/cluster/draft.h"
#include "operator/plan/cluster/pod_health.h"
#include "operator/plan/cluster/restart_cause.h"
#include "operator/plan/cluster/restart_safety.h"
#include "operator/plan/labels.h"
#include "operator/plan/status.h"
#include "operator/types/conditions.h"

namespace kube {
namespace {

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
  if (draft.outdated > 0) draft.blocked.push_back(draft.degraded.back());
}

// False if the Pod has to stay, because it would get no replacement.
bool restart(Draft& draft, const DraftNode& node, const std::string& why) {
  if (node.lacks_certificate && is_running(node)) return false;
  if (node.loses_volume || is_ending(node.volume)) return false;
  auto replacement = replacement_of(draft, node);
  if (!replacement) return false;
  for (DraftNode& each : draft.nodes) each.restarts = &each == &node;
  draft.event(EmitEvent::Type::kNormal, reason::kRolling, "Restart", node.pod_name + ": " + why,
              node.pod);
  draft.remove(*node.pod, true, {"apply ConfigMap " + Names::config(node.pod_name)});
  std::get<DeleteObject>(draft.actions.back()).replacement = std::move(*replacement);
  return true;
}

// One plan closes the budget, and a later one that sees it closed deletes the Pod. All that the
// second plan knows is then newer than the last eviction.
void restart_serving(Draft& draft, const DraftNode& node, std::string_view why = "") {
  if (node.lacks_certificate || !replacement_of(draft, node)) return;
  draft.restarting = node.role;
  if (!is_budget_closed(draft, node.role)) return;
  if (why.empty()) why = explain(restart_cause(draft, node));
  if (restart(draft, node, std::string(why)) && node.role == Role::kBroker)
    std::get<DeleteObject>(draft.actions.back()).serving_broker = node.id;
}

void wait_for_brokers(Draft& draft, Note note) {
  if (!was_disturbed(draft)) draft.blocked.push_back(note);
  draft.progress.push_back(std::move(note));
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

// What the controllers know of who is away. Who runs but is not registered counts as away.
bool is_known(Draft& draft, Away& away) {
  for (const DraftNode& each : draft.nodes) {
    if (each.role != Role::kBroker || !each.lives()) continue;
    const bool fenced = !is_serving(draft, each);
    const std::string called = "Broker " + std::to_string(each.id);
    if (std::ranges::count(away, &each) > 0) {
      if (fenced) continue;
      draft.progress.push_back({reason::kRolling, called + " is about to restart."});
      return false;
    }
    if (!fenced) continue;
    away.push_back(&each);
    if (std::ssize(away) < draft.spec.max_unavailable) continue;
    wait_for_brokers(draft, {reason::kRolling, called + " has not rejoined the cluster yet."});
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
  const FindingSeen* lag = away.empty() ? out_of_sync(draft) : nullptr;
  if (lag != nullptr) wait_for_brokers(draft, {reason::kWaitingForInSync, lag->message});
  return lag == nullptr;
}

bool have_others_settled(Draft& draft, const DraftNode& node) {
  const DraftNode* other = unsettled_broker(draft, &node);
  if (other == nullptr) return true;
  draft.progress.insert(
      draft.progress.begin(),
      {reason::kRolling, "The next restart waits until " + other->pod_name +
                             " has been ready for spec.updatePolicy.minReadySeconds."});
  return false;
}

// The first of them that may go. While others are away it is no news that one may not.
void roll_brokers(Draft& draft, const Away& candidates, bool alone) {
  for (const DraftNode* each : candidates) {
    const auto answer = may_restart(draft, *each);
    if (!answer) continue;
    if (answer->yes) {
      if (have_others_settled(draft, *each)) restart_serving(draft, *each);
      return;
    }
    if (!alone) continue;
    std::string why = "Broker " + std::to_string(each->id) + " cannot be restarted safely";
    if (!answer->reasons.empty()) why += ": " + answer->reasons.front();
    draft.blocked.push_back({reason::kMayNotRestart, why});
  }
}

// Returns whether replicas have stayed out of sync for long, or the controllers name a broker's
// disk. Only then is it worth listing all partitions to find the brokers that lag.
bool is_lag_lasting(const Draft& draft) {
  if (draft.control == nullptr) return false;
  const bool names_disk = std::ranges::any_of(draft.control->findings, [](const FindingSeen& each) {
    return each.is_problem && each.broker >= 0 && each.kind == FindingSeen::Kind::kOther;
  });
  const Json& blocked = condition_of(draft.have.resource, condition::kUpgradeBlocked);
  return out_of_sync(draft) != nullptr && (names_disk || text_at(blocked, {"status"}) == "True");
}

// The controllers' answer counts on the other brokers as they know them, so each must either serve
// with a ready Pod, or have lagged for long as well.
void roll_lagging(Draft& draft, const Away& due) {
  draft.questions.all_topics = true;
  const auto lags = [&](const DraftNode* each) {
    return !draft.control->replicas || draft.control->replicas->lagging.contains(each->id);
  };
  const auto is_accounted_for = [&](const DraftNode* each) {
    if (phase_of(*each) == PodPhase::kReady) return is_serving(draft, *each);
    return each->pod != nullptr && !is_ending(each->pod) && lags(each) &&
           (draft.now == 0 || is_failing(*each, draft.now));
  };
  Away candidates;
  for (const DraftNode* each : due) {
    // A Pod that would return with the last working spec would stay outdated.
    if (each->fallback && restart_cause(draft, *each) != RestartCause::kRequest) continue;
    auto others = draft.live(Role::kBroker);
    std::erase(others, each);
    if (is_serving(draft, *each) && lags(each) && std::ranges::all_of(others, is_accounted_for))
      candidates.push_back(each);
  }
  if (draft.now == 0 || draft.control->replicas) roll_brokers(draft, candidates, true);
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
    // The PVC of a Pod that is not scheduled goes at once.
    if (!each.lives() || each.pod == nullptr || is_unschedulable(each)) continue;
    const Json* volume = deleted_volume(each, draft.pools.at(each.pool));
    if (volume == nullptr || !may_hold_data(*volume)) continue;
    draft.degraded.push_back(
        {reason::kVolumeDeleted,
         "PVC " + name_of(*volume).name +
             " was deleted. It will be removed as soon as its Pod is deleted."});
    if (draft.outdated > 0) draft.blocked.push_back(draft.degraded.back());
    return true;
  }
  return false;
}

// The active controller goes last.
void roll_controllers(Draft& draft, const Away& due, std::string_view why = "") {
  const auto next = std::ranges::find_if(
      due, [&](const DraftNode* each) { return each->id != draft.control->leader_id; });
  const DraftNode& node = next == due.end() ? *due.front() : **next;
  const auto obstacle = why_controller_stays(draft, node);
  if (!obstacle) return restart_serving(draft, node, why);
  if (obstacle->reason != reason::kRolling) return draft.blocked.push_back(*obstacle);
  draft.progress.insert(draft.progress.begin(), *obstacle);
}

// These controllers would let a restarted broker lead before its clients can reach it. They are
// restarted for that only ahead of a change of the brokers.
Away hasty_controllers(Draft& draft, const DraftNode& broker) {
  Away out;
  if (restart_cause(draft, broker) != RestartCause::kChange) return out;
  for (const DraftNode* each : draft.live(Role::kController)) {
    const Json delay = Json::parse(
        text_at(*each->pod, {"metadata", "annotations", annotation::kLeaderDelay}), nullptr, false);
    const bool loses_metadata = draft.is_ephemeral(*each) && draft.count(Role::kController) == 1;
    if (number_at(delay, {}) < leader_delay_seconds(draft.spec) && !each->fallback &&
        !loses_metadata)
      out.push_back(each);
  }
  return out;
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
  if (is_needed_although_unready(draft, node)) {
    draft.blocked.push_back(
        {reason::kMayNotRestart, node.pod_name +
                                     " is not replaced, because other nodes lack some of its data. "
                                     "Delete the Pod to replace it all the same."});
    return false;
  }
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
        {reason::kPaused, draft.problems.empty()
                              ? "Restarts are paused, because spec.updatePolicy.paused is true."
                              : "Restarts are paused until the spec is valid."});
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
  if (std::ranges::any_of(draft.nodes, &DraftNode::is_stopped)) {
    if (draft.outdated > 0)
      draft.blocked.push_back({reason::kNodesStopped, "No Pod restarts while nodes are stopped."});
    return;
  }
  if (would_lose_a_volume(draft) || replace_unrecoverable(draft, outdated)) return;
  auto away = look_around(draft);
  const Away due = due_of(draft, outdated);
  if (!due.empty() && is_lag_lasting(draft) && is_quorum_whole(draft)) roll_lagging(draft, due);
  if (draft.restarting || !away || due.empty() || !is_allowed(draft, *away)) return;
  if (!away->empty() && !is_proven(draft, outdated)) return;  // the first one goes alone
  if (due.front()->role == Role::kController) {               // they stand after the brokers
    if (away->empty()) roll_controllers(draft, due);
    return;
  }
  const Away hasty = hasty_controllers(draft, *due.front());
  if (hasty.empty()) return roll_brokers(draft, candidates_of(draft, due, *away), away->empty());
  if (away->empty())
    roll_controllers(draft, hasty, "the Pod is being restarted to apply minReadySeconds.");
}

}  // namespace kube
