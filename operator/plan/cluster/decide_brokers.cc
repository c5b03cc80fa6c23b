// Which brokers there are to be. More: the lowest id that is free, first one whose volume was kept.
// Fewer: those that a person chose, or else the highest ids, drain first, and only then go.
#include <algorithm>
#include <charconv>
#include <tuple>

#include "operator/plan/cluster/restart_safety.h"
#include "operator/plan/labels.h"
#include "operator/types/conditions.h"

namespace kube {
namespace {

std::string called(const DraftNode& node) { return "Broker " + std::to_string(node.id); }

// The IDs in moldau.dev/remove-brokers; nothing if it cannot be read.
std::optional<std::set<std::int32_t>> chosen_to_leave(const Draft& draft) {
  std::set<std::int32_t> out;
  for (const std::string& word : words_of_annotation(draft, annotation::kRemoveBrokers)) {
    std::int32_t id = 0;
    const auto [end, error] = std::from_chars(word.data(), word.data() + word.size(), id);
    if (error != std::errc() || end != word.data() + word.size() || id < 1) return std::nullopt;
    out.insert(id);
  }
  return out;
}

// A broker that still has replicas but has lost its PVC and its Pod; 0: there is none. It returns
// before a gap that a scale-down left is filled.
std::int32_t lost_broker(const Draft& draft, const std::set<std::int32_t>& taken) {
  if (draft.control == nullptr) return 0;
  for (const BrokerSeen& each : draft.control->brokers) {
    if (each.replicas > 0 && !taken.contains(each.id)) return each.id;
  }
  return 0;
}

void add_broker(Draft& draft, const std::string& pool) {
  std::set<std::int32_t> taken;
  for (const DraftNode& each : draft.nodes) {
    if (each.role == Role::kBroker) taken.insert(each.id);
  }
  const std::int32_t lost = lost_broker(draft, taken);
  const auto kept = std::ranges::find_if(draft.nodes, [&](const DraftNode& each) {
    return each.role == Role::kBroker && each.pool == pool && !each.lives() &&
           !is_ending(each.volume);
  });
  if (lost == 0 && kept != draft.nodes.end()) {
    // By way of draining: it is taken back there, should the controller still drain it.
    kept->marks.state = NodeState::kDraining;
    return;
  }
  DraftNode node;
  node.role = Role::kBroker;
  node.pool = pool;
  node.id = std::max(lost, 1);
  while (taken.contains(node.id)) ++node.id;
  node.pod_name = draft.names.pod(pool, node.id);
  node.marks.even_out = draft.is_established();
  const auto at = std::ranges::find_if(draft.nodes, [&](const DraftNode& each) {
    return each.role == Role::kController || each.id > node.id;
  });
  draft.nodes.insert(at, std::move(node));
}

// Raised again before it was gone.
void take_back(Draft& draft, DraftNode& node) {
  if (draft.control == nullptr) return;
  const BrokerSeen* seen = draft.broker_seen(node.id);
  if (seen != nullptr && seen->draining) {
    draft.actions.push_back(ResumeBroker{node.id});
    draft.progress.push_back(
        {reason::kScalingUp, called(node) + " is being kept, and its drain is cancelled."});
    return;
  }
  node.marks.state = NodeState::kMember;
  node.marks.even_out = true;
}

void let_drain(Draft& draft, DraftNode& node) {
  const bool begins = node.marks.state == NodeState::kMember;
  node.marks.state = NodeState::kDraining;
  std::string message = called(node) + " is being drained";
  if (draft.control == nullptr) {
    draft.progress.push_back(
        {reason::kDraining, message + ", but no active controller is reachable."});
    return;
  }
  if (begins) {
    draft.event(EmitEvent::Type::kNormal, reason::kDraining, "Drain",
                message + " before it is removed.", node.pod);
  }
  const BrokerSeen* seen = draft.broker_seen(node.id);
  if (seen == nullptr || (seen->draining && seen->replicas == 0)) {
    node.marks.state = NodeState::kRetired;
    draft.progress.push_back(
        {reason::kDraining, called(node) + " is drained and will be removed."});
    return;
  }
  if (!seen->draining) {
    // The mark is stored first. Without it, an operator that restarts would take the drain for a
    // person's, and would not cancel it when the broker is kept after all.
    const bool awaits_mark =
        node.state == NodeState::kMember && node.volume != nullptr && !is_ending(node.volume);
    if (!awaits_mark) draft.actions.push_back(DrainBroker{node.id});
  } else {
    draft.questions.drains.insert(node.id);
    message += ": " + std::to_string(seen->replicas) + " replicas left";
    const auto answer = draft.control->drains.find(node.id);
    if (answer != draft.control->drains.end() && !answer->second.obstacles.empty()) {
      message += "; " + answer->second.obstacles.front();
    }
  }
  draft.progress.push_back({reason::kDraining, message + "."});
}

// Its volume says that it is drained: the Pod, then the registration, then what else is left.
void let_go(Draft& draft, DraftNode& node) {
  if (draft.control == nullptr) {
    if (node.pod != nullptr) {
      draft.progress.push_back(
          {reason::kDraining, called(node) + " will be removed once a controller is reachable."});
    }
    return;
  }
  const BrokerSeen* seen = draft.broker_seen(node.id);
  if (seen != nullptr && seen->replicas > 0 && node.pod != nullptr) {
    node.marks.state = NodeState::kDraining;  // not so: look again
    return;
  }
  if (node.pod != nullptr) {
    if (!is_ending(node.pod)) draft.remove(*node.pod, false);
  } else if (seen != nullptr && seen->fenced) {
    draft.actions.push_back(UnregisterBroker{node.id});
  } else if (seen == nullptr) {
    const bool is_retained =
        draft.spec.deletion_policy != DeletionPolicy::kDelete && !draft.is_ephemeral(node);
    if (is_retained || node.volume == nullptr) return;
    if (!is_ending(node.volume)) draft.remove(*node.volume, false);
  }
  draft.progress.push_back({reason::kDraining, called(node) + " is being removed."});
}

// Returns the pool's live brokers. The last ones leave first. A drain that has begun continues,
// unless another broker is chosen.
std::vector<DraftNode*> members_of(Draft& draft, const NodePool& pool) {
  std::vector<DraftNode*> members = draft.live(Role::kBroker);
  std::erase_if(members, [&](const DraftNode* each) { return each->pool != pool.name; });
  const auto chosen = chosen_to_leave(draft);
  std::ranges::sort(members, {}, [&](const DraftNode* each) {
    return std::tuple(chosen && chosen->contains(each->id), !each->stays(), each->id);
  });
  return members;
}

enum class ScaleDown : std::uint8_t { kPossible, kNotYet, kImpossible };

// A drain that cannot finish would only keep new topics off its broker. One that is moving
// replicas is not questioned, because the answer takes a list of all partitions.
ScaleDown judge_scale_down(Draft& draft) {
  constexpr std::int32_t kDefaultFactor = 3;
  std::int32_t wanted = 0;
  std::int32_t serving = 0;
  bool is_due = false;
  for (const auto& [name, pool] : draft.pools) {
    if (name == draft.spec.controllers.name) continue;
    wanted += pool.replicas;
    std::int32_t index = 0;
    for (const DraftNode* each : members_of(draft, pool)) {
      if (index++ < pool.replicas) {
        serving += is_serving(draft, *each) ? 1 : 0;
      } else if (each->stays() || !draft.finds(FindingSeen::Kind::kReassigning)) {
        is_due = true;
      }
    }
  }
  if (!is_due || !draft.is_established()) return ScaleDown::kPossible;
  draft.questions.all_topics = true;
  if (draft.control == nullptr || !draft.control->replicas) return ScaleDown::kNotYet;
  const ReplicasSeen& replicas = *draft.control->replicas;
  if (replicas.replication_factor_max <= wanted) {
    const std::int32_t needed =
        std::max(replicas.replication_factor_max, std::min(wanted, kDefaultFactor));
    const bool are_reachable = serving >= needed && unsettled_broker(draft) == nullptr;
    return are_reachable ? ScaleDown::kPossible : ScaleDown::kNotYet;
  }
  draft.degraded.push_back(
      {reason::kScaleDownBlocked,
       "No broker is removed, because the topic " + replicas.widest_topic + " has " +
           std::to_string(replicas.replication_factor_max) + " replicas and only " +
           std::to_string(wanted) +
           " brokers would remain. Lower its replication factor, or keep the brokers."});
  return ScaleDown::kImpossible;
}

void decide_pool(Draft& draft, const NodePool& pool, ScaleDown scale_down) {
  const std::vector<DraftNode*> members = members_of(draft, pool);
  const auto wanted = static_cast<std::size_t>(pool.replicas);
  const auto chosen = chosen_to_leave(draft);
  for (std::size_t i = 0; i < members.size(); ++i) {
    DraftNode& node = *members[i];
    // A broker that takes no new replicas anyway can always be drained.
    const bool is_idle = draft.control != nullptr && !is_serving(draft, node);
    if (i >= wanted && scale_down == ScaleDown::kNotYet && node.stays() && !is_idle) {
      const DraftNode* unsettled = unsettled_broker(draft);
      draft.progress.push_back(
          {reason::kDraining,
           called(node) + " will be drained once " +
               (unsettled != nullptr ? unsettled->pod_name + " has been ready for minReadySeconds."
                                     : "the remaining brokers and a controller run.")});
    } else if (i >= wanted && scale_down != ScaleDown::kImpossible) {
      if (chosen || !node.stays()) let_drain(draft, node);
    } else if (node.marks.state == NodeState::kDraining) {
      take_back(draft, node);
    }
  }
  if (members.size() >= wanted) return;
  if (draft.is_established() && draft.control == nullptr) {
    draft.progress.push_back({reason::kControllersUnreachable,
                              "Brokers cannot be added until an active controller is reachable."});
    return;
  }
  for (std::size_t i = members.size(); i < wanted; ++i) add_broker(draft, pool.name);
  draft.progress.push_back({draft.is_established() ? reason::kScalingUp : reason::kStarting,
                            "Brokers are being added to pool " + pool.name + "."});
}

}  // namespace

void decide_brokers(Draft& draft) {
  if (!chosen_to_leave(draft)) {
    draft.degraded.push_back(
        {reason::kInvalidSpec,
         "The annotation " + std::string(annotation::kRemoveBrokers) +
             " must list broker IDs, such as 2,5. Until it does, no broker is removed."});
  }
  const ScaleDown scale_down = judge_scale_down(draft);
  for (const NodePool& each : draft.spec.pools) decide_pool(draft, each, scale_down);
  for (const auto& [name, pool] : draft.pools) {
    const bool wanted = name == draft.spec.controllers.name ||
                        std::ranges::count(draft.spec.pools, name, &NodePool::name) > 0;
    if (!wanted) decide_pool(draft, pool, scale_down);
  }
  for (DraftNode& each : draft.nodes) {
    const bool gone = each.state == NodeState::kRetired && !each.lives();
    if (each.role == Role::kBroker && gone) let_go(draft, each);
  }
}

}  // namespace kube
