#include "operator/plan/cluster/draft.h"

#include <algorithm>
#include <utility>

#include "common/base/level.h"
#include "common/base/text.h"
#include "operator/plan/labels.h"
#include "operator/plan/ownership.h"
#include "operator/types/conditions.h"

namespace kube {
namespace {

constexpr std::size_t kNoteMax = 1'000;  // the API server drops longer ones

constexpr std::int64_t kCaughtUpMs = 5'000;

std::string image_for(const ClusterSpec& spec, const OperatorSettings& settings,
                      const SavedState& saved) {
  if (!spec.image.empty()) return spec.image;
  if (spec.version.empty())
    return spec.follows_operator || saved.image.empty() ? settings.image : saved.image;
  const auto [repository, tag] = split_image(settings.image);
  // A digest is that of one version, and the operator's goes with its next update.
  return repository + ":" + spec.version;
}

// A node whose Service cannot get its name is addressed like one whose Service was refused.
Names names_of(const ClusterHave& have, const ClusterSpec& spec) {
  if (have.taken.empty()) return {have, spec};
  ClusterHave refused = have;
  for (std::string key : have.taken) {
    std::ranges::replace(key, '/', ' ');
    refused.failures.push_back({"apply " + key, ""});
  }
  return {refused, spec};
}

std::optional<NodePool> former_pool(const ClusterHave& have, const SavedState& saved,
                                    const std::string& name) {
  const auto working = cluster_spec({{"metadata", object_at(have.resource, {"metadata"})},
                                     {"spec", object_at(saved.working, {"spec"})}});
  if (!working) return std::nullopt;
  const auto found = std::ranges::find(working->pools, name, &NodePool::name);
  return found == working->pools.end() ? std::nullopt : std::optional(*found);
}

// An ephemeral node has nothing to keep between two Pods, so that is when it gets its PVC.
void give_pvcs(Draft& draft, Role role) {
  for (DraftNode* each : draft.live(role)) {
    if (each->pod == nullptr && draft.is_ephemeral(*each) && !draft.pools[each->pool].is_ephemeral)
      each->volume = nullptr;
  }
}

// Brokers wait for the first controller with a PVC. Ephemeral controllers start a new cluster when
// they are lost, and that would refuse the brokers' PVCs.
void leave_ephemeral_storage(Draft& draft) {
  give_pvcs(draft, Role::kController);
  const auto are_ephemeral = [&](const std::string& pool) {
    return std::ranges::all_of(draft.nodes, [&](const DraftNode& each) {
      return each.pool != pool || !each.lives() || draft.is_ephemeral(each);
    });
  };
  const std::string& controllers = draft.spec.controllers.name;
  if (draft.count(Role::kController) > 0 && are_ephemeral(controllers)) {
    for (auto& [name, pool] : draft.pools) {
      if (name == controllers || !are_ephemeral(name)) continue;
      pool.is_ephemeral = true;
      pool.additional_volumes.clear();
    }
  }
  give_pvcs(draft, Role::kBroker);
}

}  // namespace

ClusterSpec without_secured_listeners(ClusterSpec spec, const SavedState& saved) {
  if (!spec.security.enabled || saved.phase != SecurityPhase::kUnsecured) return spec;
  std::erase_if(spec.listeners,
                [&](const ListenerSpec& each) { return !takes_plain_clients(each, saved); });
  return spec;
}

std::set<std::string> words_of_annotation(const Draft& draft, const char* key) {
  std::string text = text_at(draft.have.resource, {"metadata", "annotations", key});
  std::ranges::replace(text, ',', ' ');
  std::set<std::string> out;
  for (const std::string_view each : base::split(text, ' ')) {
    if (!each.empty()) out.emplace(each);
  }
  return out;
}

Draft::Draft(const ClusterHave& seen, const OperatorSettings& given, ClusterSpec wanted,
             base::WallMs wall)
    : have(seen),
      control(seen.control ? &*seen.control : nullptr),
      now(wall),
      names(names_of(seen, wanted)),
      settings(given),
      saved(SavedState::of(seen, wanted)),
      spec(without_secured_listeners(with_default_configs(std::move(wanted), saved), saved)),
      feature_versions(seen),
      wanted_image(image_for(spec, settings, saved)),
      image(feature_versions.image_instead_of(wanted_image)),
      config(split_config(feature_versions.allowed(spec.config))) {
  for (const NodePool& each : spec.pools) pools[each.name] = each;
  pools[spec.controllers.name] = spec.controllers;
  for (Node& each : nodes_of(names, seen.objects)) {
    DraftNode node{std::move(each), {}};
    node.marks = marks_of(node);
    nodes.push_back(std::move(node));
    // The brokers of a pool that left the spec keep its last settings until they are gone.
    const std::string& pool = nodes.back().pool;
    if (pools.contains(pool)) continue;
    NodePool left = former_pool(seen, saved, pool).value_or(spec.pools.front());
    left.name = pool;
    left.replicas = 0;
    left.storage_class.reset();
    pools[pool] = std::move(left);
  }
  leave_ephemeral_storage(*this);
}

const BrokerSeen* Draft::broker_seen(std::int32_t id) const {
  if (control == nullptr) return nullptr;
  const auto at = std::ranges::find(control->brokers, id, &BrokerSeen::id);
  return at == control->brokers.end() ? nullptr : &*at;
}

bool Draft::is_voter(std::int32_t id) const {
  return control != nullptr && std::ranges::count(control->voters, id, &VoterSeen::id) > 0;
}

bool Draft::finds(FindingSeen::Kind kind) const {
  return control != nullptr && std::ranges::count(control->findings, kind, &FindingSeen::kind) > 0;
}

bool Draft::is_established() const {
  if (control != nullptr && !control->brokers.empty()) return true;
  return std::ranges::any_of(nodes, [](const DraftNode& each) {
    return each.role == Role::kBroker && phase_of(each) == PodPhase::kReady;
  });
}

std::vector<DraftNode*> Draft::live(Role role) {
  std::vector<DraftNode*> out;
  for (DraftNode& each : nodes) {
    if (each.role == role && each.lives()) out.push_back(&each);
  }
  return out;
}

int Draft::count(Role role) const {
  return static_cast<int>(std::ranges::count_if(
      nodes, [&](const DraftNode& each) { return each.role == role && each.lives(); }));
}

bool Draft::is_in_removed_pool(const Node& node) const {
  return node.role == Role::kBroker &&
         std::ranges::count(spec.pools, node.pool, &NodePool::name) == 0;
}

bool Draft::is_ephemeral(const Node& node) const {
  return kube::is_ephemeral(node, pools.at(node.pool));
}

std::string Draft::volume_kind(const Node& node) const {
  return is_ephemeral(node) ? "ConfigMap" : "PersistentVolumeClaim";
}

std::optional<NodePlan> Draft::node_plan(const DraftNode& node, const ClusterSpec* other,
                                         const NodePool* other_pool) {
  NodePlan out{other_pool != nullptr ? other_pool : &pools.at(node.pool),
               image,
               "",
               config.at_start,
               &saved,
               settings.assigned_ids};
  if (node.role == Role::kController) return out;
  out.may_have_bucket = feature_versions.finalized() >= base::kTierLevel;
  const std::optional<GatewaySpec>& gateway = (other != nullptr ? *other : spec).gateway;
  out.validates_schemas =
      gateway && gateway->validates_schemas && feature_versions.finalized() >= base::kLossLevel;
  out.may_restore = !ignores_restore(*this);
  std::string waiting;
  auto advertised =
      advertised_listeners(names, other != nullptr ? *other : spec, node, have.objects, waiting);
  if (!advertised) {
    progress.push_back({reason::kWaitingForAddress, "Service " + waiting + " has no address yet."});
    return std::nullopt;
  }
  out.advertised = std::move(*advertised);
  return out;
}

void Draft::event(EmitEvent::Type type, std::string_view reason, std::string action,
                  std::string note, const Json* related) {
  note = shortened(std::move(note), kNoteMax);
  EmitEvent out{type, std::string(reason), std::move(action), std::move(note), std::nullopt};
  if (related != nullptr) out.related = name_of(*related);
  actions.push_back(std::move(out));
}

void Draft::remove(const Json& object, bool exactly_as_seen, Needs needs) {
  actions.push_back(DeleteObject{
      name_of(object), text_at(object, {"metadata", "uid"}),
      exactly_as_seen ? text_at(object, {"metadata", "resourceVersion"}) : "", std::move(needs)});
}

void Draft::keep(Json want) {
  const ObjectName called = name_of(want);
  kept.insert(called.kind + "/" + called.name);
  const Json* there = object_called(have.objects, called.kind, called.name);
  if (auto change = change_of(std::move(want), there)) actions.emplace_back(std::move(*change));
}

const NodeReport* Draft::report_of(const Node& node) const {
  if (node.pod == nullptr) return nullptr;
  const auto at = have.reports.find(text_at(*node.pod, {"metadata", "uid"}));
  return at == have.reports.end() ? nullptr : &at->second;
}

std::string Draft::machine_address(const Node& broker, std::string_view which) const {
  if (broker.pod == nullptr || broker.role != Role::kBroker) return "";
  if (which == kHostIp) return text_at(*broker.pod, {"status", "hostIP"});
  const auto at = have.node_addresses.find(text_at(*broker.pod, {"spec", "nodeName"}));
  return at == have.node_addresses.end() ? "" : at->second;
}

bool Draft::lags(const VoterSeen& voter) const {
  return voter.id != control->leader_id &&
         (voter.last_caught_up_ms < 0 || voter.last_caught_up_ms > kCaughtUpMs);
}

}  // namespace kube
