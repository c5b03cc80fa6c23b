#include "operator/plan/cluster/saved_state.h"

#include <algorithm>
#include <utility>

#include "operator/plan/cluster/nodes.h"
#include "operator/plan/labels.h"
#include "operator/plan/render/client_rack.h"
#include "operator/plan/security/lost_fields.h"

namespace kube {
namespace {

// An object's annotations may have 256 KiB together. A larger copy goes without the spec.
constexpr std::size_t kCopyBytesMax = 128 << 10;

// An unknown value counts as the strictest phase, so that it never weakens security.
SecurityPhase parse_security_phase(const std::string& text) {
  if (text == "0") return SecurityPhase::kUnsecured;
  if (text == "1") return SecurityPhase::kAcceptsTls;
  if (text == "2") return SecurityPhase::kUsesTls;
  return SecurityPhase::kRequiresTls;
}

// Returns the ConfigMap, unless it belongs to an earlier Cluster of this name.
const Json* written(const ClusterHave& have) {
  const Names names(have.resource);
  const Json* found = object_called(have.objects, "ConfigMap", names.saved_state());
  return found != nullptr && names.owns(*found) ? found : nullptr;
}

// Whether the object belonged to an earlier Cluster of this name, and Kubernetes is about to delete
// it.
bool is_left_over(const Names& names, const Json& object) {
  return !names.owns(object) &&
         std::ranges::any_of(list_at(object, {"metadata", "ownerReferences"}),
                             [](const Json& each) { return text_at(each, {"kind"}) == "Cluster"; });
}

// Whether no earlier release has started the Pods of a Cluster that has no saved state. A node's
// file with the selector shows that, if the first write of the state has failed.
bool is_new(const ClusterHave& have) {
  const Names names(have.resource);
  const std::vector<Node> nodes = nodes_of(names, have.objects);
  const auto runs = [&](const Node& each) {
    return each.pod != nullptr && !is_left_over(names, *each.pod);
  };
  const auto has_selector = [](const Node& each) {
    return each.config != nullptr &&
           object_at(*each.config, {"data"}).dump().contains(kRackAwareSelector);
  };
  return std::ranges::none_of(nodes, runs) || std::ranges::any_of(nodes, has_selector);
}

SpecInForce in_force(const Json& cluster, const SavedState& saved) {
  const auto read = [&](const Json& fields) {
    return cluster_spec({{"metadata", object_at(cluster, {"metadata"})}, {"spec", fields}});
  };
  const Json& given = object_at(cluster, {"spec"});
  Json fields = with_lost_fields(cluster, saved);
  auto spec = read(fields);
  if (spec) {
    auto missing = lost_paths(fields, given);
    return {.spec = std::move(*spec), .fields = std::move(fields), .missing = std::move(missing)};
  }
  SpecInForce out{.problems = describe(spec.error())};
  if (!saved.spec.is_object() || saved.is_inherited) return out;
  spec = read(saved.spec);
  if (!spec) return out;
  spec->paused = true;
  // Retain counts even in a spec that is not valid.
  if (text_at(given, {"deletionPolicy"}) != "Delete")
    spec->deletion_policy = DeletionPolicy::kRetain;
  out.spec = std::move(*spec);
  out.fields = saved.spec;
  return out;
}

// Looks for evidence of security in a Cluster whose last spec is unknown or does not mention it.
bool was_secured(const ClusterHave& have, const std::optional<SavedState>& saved) {
  if (saved && saved->spec.is_null() && saved->phase != SecurityPhase::kUnsecured) return true;
  if (written(have) != nullptr) return false;
  if (SavedState::of(have, {}).phase != SecurityPhase::kUnsecured) return true;
  const auto ca = have.secrets.find(Names(have.resource).ca_secret());
  return ca != have.secrets.end() && needs_ca_as_evidence(have) &&
         (ca->second.is_transient ||
          find(ca->second.object, {"metadata", "annotations", annotation::kMadeFor}) != nullptr);
}

}  // namespace

SecurityPhase security_phase_of(const Json& pod) {
  return parse_security_phase(
      text_at(pod, {"metadata", "annotations", annotation::kSecurityPhase}, "0"));
}

SavedState SavedState::read(const Json& config_map) {
  const auto parsed = [&](const char* key) {
    return Json::parse(text_at(config_map, {"data", key}), nullptr, false);
  };
  SavedState out{.spec = parsed("spec"),
                 .image = text_at(config_map, {"data", "image"}),
                 .phase = parse_security_phase(text_at(config_map, {"data", "lock"}))};
  if (!out.spec.is_object()) out.spec = nullptr;
  const Json listeners = parsed("openListeners");
  for (const Json& each : list_at(listeners, {})) out.open_listeners.insert(text_at(each, {}));
  out.given = parsed("given");
  if (!out.given.is_object()) out.given = out.spec;
  out.generation = number_at(parsed("generation"), {});
  out.has_rack_default = text_at(config_map, {"data", "rackDefault"}) == "true";
  out.working = parsed("working");
  // The second release did not distinguish the last valid spec from the last working one.
  if (out.working.is_discarded()) out.working = {{"spec", out.spec}, {"image", out.image}};
  return out;
}

std::optional<SavedState> SavedState::stored(const ClusterHave& have) {
  if (const Json* found = written(have)) return read(*found);
  const Names names(have.resource);
  for (const Node& node : nodes_of(names, have.objects)) {
    if (node.role != Role::kController || !node.is_member() || node.volume == nullptr ||
        is_ending(node.volume) || is_left_over(names, *node.volume))
      continue;
    const Json data =
        Json::parse(text_at(*node.volume, {"metadata", "annotations", annotation::kSavedState}),
                    nullptr, false);
    if (!data.is_object()) continue;
    SavedState out = read({{"data", data}});
    out.is_inherited = text_at(data, {"uid"}) != names.uid();
    if (out.is_inherited) out.working = nullptr;
    return out;
  }
  return std::nullopt;
}

SavedState SavedState::of(const ClusterHave& have, const ClusterSpec& wanted) {
  if (const Json* found = written(have)) return read(*found);
  const Names names(have.resource);
  SavedState out = stored(have).value_or(SavedState{.has_rack_default = is_new(have)});
  out.phase = SecurityPhase::kUnsecured;
  out.open_listeners.clear();
  bool has_pods = false;
  for (const Node& node : nodes_of(names, have.objects)) {
    if (node.pod == nullptr || is_left_over(names, *node.pod)) continue;
    if (!has_pods) out.image = image_of(*node.pod);
    has_pods = true;
    out.phase = std::max(out.phase, security_phase_of(*node.pod));
    if (security_phase_of(*node.pod) != SecurityPhase::kUnsecured) continue;
    for (const Json& container : list_at(*node.pod, {"spec", "containers"})) {
      for (const Json& each : list_at(container, {"ports"}))
        out.open_listeners.insert(text_at(each, {"name"}));
    }
  }
  if (!has_pods && wanted.security.enabled)
    out.phase = wanted.security.plain_clients == SecuritySpec::PlainClients::kAllow
                    ? SecurityPhase::kUsesTls
                    : SecurityPhase::kRequiresTls;
  return out;
}

Json SavedState::render(const Names& names) const {
  Json out = names.object("v1", "ConfigMap", names.saved_state());
  out["data"] = {{"spec", spec.dump()},
                 {"image", image},
                 {"lock", std::to_string(std::to_underlying(phase))},
                 {"openListeners", Json(open_listeners).dump()},
                 {"generation", std::to_string(generation)},
                 {"working", working.dump()}};
  if (given != spec) out["data"]["given"] = given.dump();
  if (has_rack_default) out["data"]["rackDefault"] = "true";
  return out;
}

std::string SavedState::copy(const Names& names) const {
  Json data = render(names)["data"];
  data.erase("working");
  data["uid"] = names.uid();
  if (data.dump().size() > kCopyBytesMax) data["spec"] = data["given"] = "null";
  return data.dump();
}

ClusterSpec with_default_configs(ClusterSpec spec, const SavedState& saved) {
  if (saved.has_rack_default && !spec.rack_topology_key.empty())
    spec.config.emplace(kSelectorKey, kRackAwareSelector);
  return spec;
}

SpecInForce spec_in_force(const Json& cluster, const Json* saved) {
  return in_force(cluster, saved == nullptr ? SavedState() : SavedState::read(*saved));
}

SpecInForce spec_in_force(const ClusterHave& have) {
  const std::optional<SavedState> saved = SavedState::stored(have);
  SpecInForce out = in_force(have.resource, saved.value_or(SavedState()));
  if (!out.spec || out.fields.contains("security") || !was_secured(have, saved)) return out;
  return {.problems =
              "spec.security: is missing, but this cluster is secured. Apply the complete manifest "
              "again, or set spec.security.enabled to false to disable security."};
}

bool needs_ca_as_evidence(const ClusterHave& have) {
  if (find(have.resource, {"spec", "security"}) != nullptr || SavedState::stored(have))
    return false;
  const Names names(have.resource);
  const std::vector<Node> nodes = nodes_of(names, have.objects);
  const auto is_there = [&](const Json* each) {
    return each != nullptr && !is_left_over(names, *each);
  };
  return std::ranges::any_of(nodes, is_there, &Node::volume) &&
         std::ranges::none_of(nodes, is_there, &Node::pod);
}

}  // namespace kube
