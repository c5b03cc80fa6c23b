// What must be there all the time: Services, routes, the policy, volumes, configurations, Pods. And
// nothing else of ours.
#include <algorithm>

#include "operator/plan/draft.h"
#include "operator/plan/labels.h"
#include "operator/types/conditions.h"

namespace kube {
namespace {

std::string making_of_volume(const Node& node) {
  return "apply PersistentVolumeClaim " + Names::volume(node.pod_name);
}

void keep_volume(Draft& draft, const DraftNode& node) {
  // A retired node's volume is only marked, and one that is going is let go.
  if (is_ending(node.volume) || (node.volume == nullptr && !node.lives())) return;
  const NodePool& pool = draft.pools.at(node.pool);
  if (node.volume == nullptr) {
    Needs needs;
    if (node.role == Role::kBroker && !draft.is_established()) {
      for (const DraftNode* each : draft.live(Role::kController))
        needs.push_back(making_of_volume(*each));
    }
    draft.actions.emplace_back(ApplyObject{
        render_volume(draft.names, draft.spec, node, pool, node.marks), std::move(needs)});
    return;
  }
  // Marks first and alone: growing may be refused.
  NodePool as_it_is = pool;
  as_it_is.storage_size = "1";
  for (const NodePool* each : {&std::as_const(as_it_is), &pool}) {
    Json want = render_volume(draft.names, draft.spec, node, *each, node.marks);
    if (!volume_differs(draft.names, want, *node.volume)) continue;
    draft.actions.emplace_back(ApplyObject{std::move(want)});
    break;
  }
  if (!node.lives()) return;
  const auto asked = amount_of(text_at(*node.volume, {"spec", "resources", "requests", "storage"}));
  const auto given = amount_of(text_at(*node.volume, {"status", "capacity", "storage"}));
  if (asked && given && *given < *asked && given < amount_of(pool.storage_size)) {
    draft.progress.push_back(
        {reason::kVolumeResizing, "Volume " + Names::volume(node.pod_name) + " grows."});
  }
}

// controller.quorum.voters of a node. One that is to join an existing quorum is not in its own.
std::string voters_for(Draft& draft, const DraftNode& node) {
  std::set<std::int32_t> ids;
  for (const DraftNode* each : draft.live(Role::kController)) ids.insert(each->id);
  const bool joins = node.role == Role::kController && draft.control != nullptr &&
                     !draft.is_voter(node.id) && ids.size() > 1;
  if (joins) {
    ids.erase(node.id);
    std::erase_if(ids, [&](std::int32_t id) { return !draft.is_voter(id); });
  }
  return render_voters(draft.names, ids);
}

// Nothing while it is not known.
std::optional<std::string> rack_of(const Draft& draft, const DraftNode& node) {
  if (draft.spec.rack_topology_key.empty() || node.role == Role::kController) return "";
  if (node.pod == nullptr) return std::nullopt;
  const std::string machine = text_at(*node.pod, {"spec", "nodeName"});
  if (machine.empty()) return std::nullopt;
  const auto rack = draft.have.node_racks.find(machine);
  return rack == draft.have.node_racks.end() ? "" : rack->second;
}

void keep_config(Draft& draft, const ClusterSpec& spec, const DraftNode& node,
                 const NodePlan& plan) {
  draft.kept.insert("ConfigMap/" + Names::config(node.pod_name));
  const std::string address = draft.machine_address(node, kNodeIp);
  if (plan.advertised.contains(kNodeIp) && address.empty()) {
    if (node.pod == nullptr && node.config != nullptr)
      draft.remove(*node.config, false);  // it is another machine's
    draft.progress.push_back({reason::kWaitingForAddress,
                              "No ExternalIP is known of the machine of " + node.pod_name + "."});
    return;
  }
  const auto rack = rack_of(draft, node);
  // The Pod is scheduled first; until its rack is known it waits for this file.
  if (!rack) return;
  // Who votes is known only while a controller answers; what stands there is good till then.
  const bool unsure = node.role == Role::kController && draft.control == nullptr &&
                      node.marks.founders.empty() && node.config != nullptr;
  if (unsure || draft.count(Role::kController) == 0) return;
  Json file = render_config(draft.names, spec, node, plan, voters_for(draft, node), *rack);
  if (!address.empty()) file["data"][kNodeIpKey] = address;
  draft.keep(std::move(file));
}

void keep_pod(Draft& draft, const ClusterSpec& spec, const DraftNode& node, const NodePlan& plan) {
  switch (phase_of(node)) {
    case PodPhase::kAbsent:
      if (is_ending(node.volume) || node.lacks_certificate) return;
      draft.actions.emplace_back(
          ApplyObject{render_pod(draft.names, spec, node, plan),
                      {"apply ConfigMap " + Names::config(node.pod_name),
                       node.volume == nullptr ? making_of_volume(node) : ""}});
      return;
    case PodPhase::kEnded:
      draft.event(EmitEvent::Type::kWarning, reason::kPodNotReady, "Replace",
                  node.pod_name + " has ended and is made anew. " + complaint_of(node), node.pod);
      return draft.remove(*node.pod, false);
    case PodPhase::kEnding:
    case PodPhase::kStuck:
    case PodPhase::kStarting:
    case PodPhase::kReady:
      return;
  }
}

// A broker that has run comes back without a listener that gets no address.
void heal_without_address(Draft& draft, const DraftNode& node) {
  ClusterSpec rest = draft.spec;
  std::erase_if(rest.listeners, [&](const ListenerSpec& each) {
    const auto [host, number] = broker_address(draft.names, each, node, draft.have.objects);
    return host.empty() || number == 0;
  });
  const auto plan = draft.node_plan(node, &rest);
  if (!plan) return;
  if (!is_running(node)) keep_config(draft, rest, node, *plan);
  keep_pod(draft, rest, node, *plan);
}

void keep_node(Draft& draft, const DraftNode& node) {
  draft.kept.insert("Pod/" + node.pod_name);
  if (!node.lives()) {
    // Its file stays until its Pod is gone.
    if (node.pod != nullptr) draft.kept.insert("ConfigMap/" + Names::config(node.pod_name));
    return;
  }
  const auto plan = draft.node_plan(node);
  if (!plan) {
    draft.kept.insert("ConfigMap/" + Names::config(node.pod_name));
    if (node.config != nullptr) heal_without_address(draft, node);
    return;
  }
  keep_config(draft, draft.spec, node, *plan);
  keep_pod(draft, draft.spec, node, *plan);
}

void remove_rest(Draft& draft) {
  for (const Json& each : draft.have.objects) {
    const std::string kind = text_at(each, {"kind"});
    if (kind == "Pod" || kind == "PersistentVolumeClaim" || kind == "PodDisruptionBudget") continue;
    if (!draft.names.owns(each) || is_ending(&each)) continue;
    if (draft.kept.contains(kind + "/" + text_at(each, {"metadata", "name"}))) continue;
    draft.remove(each, false);
  }
}

}  // namespace

void keep_up(Draft& draft) {
  draft.kept.insert("ConfigMap/" + draft.names.online_config());
  std::vector<Node> brokers;
  for (const DraftNode* each : draft.live(Role::kBroker)) brokers.push_back(*each);
  for (Json& each : render_services(draft.names, draft.spec, brokers)) {
    draft.keep(std::move(each));
  }
  // Policies add up. Beside an open cluster ours would let in whom somebody's own keeps out.
  const bool by_default =
      names_peers(draft.spec) || (draft.locked.is_true && draft.have.may_keep_policies);
  if (flag_at(draft.spec.network_policy, {"enabled"}, by_default))
    draft.keep(render_policy(draft.names, draft.spec, draft.settings.name_space));
  // Controllers first: brokers' volumes without controllers' are a cluster that lost its identity.
  for (const Role role : {Role::kController, Role::kBroker}) {
    for (const DraftNode& each : draft.nodes) {
      if (each.role == role) keep_volume(draft, each);
    }
  }
  for (const Role role : {Role::kController, Role::kBroker}) {
    for (const DraftNode& each : draft.nodes) {
      if (each.role == role) keep_node(draft, each);
    }
  }
  remove_rest(draft);
}

}  // namespace kube
