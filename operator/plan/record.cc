#include "operator/plan/record.h"

#include <algorithm>

#include "operator/plan/labels.h"
#include "operator/plan/nodes.h"

namespace kube {
namespace {

// What cannot be read opens nothing.
Lock lock_called(const std::string& text) {
  return text == "0"   ? Lock::kOpen
         : text == "1" ? Lock::kAccepts
         : text == "2" ? Lock::kUses
                       : Lock::kRequires;
}

// Not that of an earlier Cluster of this name.
const Json* written(const ClusterHave& have) {
  const Names names(have.resource);
  const Json* found = object_called(have.objects, "ConfigMap", names.record());
  return found != nullptr && names.owns(*found) ? found : nullptr;
}

}  // namespace

Lock lock_of(const Json& pod) {
  return lock_called(text_at(pod, {"metadata", "annotations", annotation::kLock}, "0"));
}

Record Record::read(const Json& config_map) {
  const auto parsed = [&](const char* key) {
    return Json::parse(text_at(config_map, {"data", key}), nullptr, false);
  };
  Record out{parsed("spec"), text_at(config_map, {"data", "image"}),
             lock_called(text_at(config_map, {"data", "lock"}))};
  if (!out.spec.is_object()) out.spec = nullptr;
  const Json listeners = parsed("openListeners");
  for (const Json& each : list_at(listeners, {})) out.open_listeners.insert(text_at(each, {}));
  return out;
}

Record Record::of(const ClusterHave& have, const ClusterSpec& wanted) {
  if (const Json* found = written(have)) return read(*found);
  const Names names(have.resource);
  Record out;
  for (const Node& node : nodes_of(names, have.objects)) {
    if (node.pod == nullptr) continue;
    const bool is_left_over =
        !names.owns(*node.pod) && !list_at(*node.pod, {"metadata", "ownerReferences"}).empty();
    if (is_left_over) continue;
    if (out.image.empty()) out.image = image_of(*node.pod);
    out.lock = std::max(out.lock, lock_of(*node.pod));
    if (lock_of(*node.pod) != Lock::kOpen) continue;
    for (const Json& container : list_at(*node.pod, {"spec", "containers"})) {
      for (const Json& each : list_at(container, {"ports"}))
        out.open_listeners.insert(text_at(each, {"name"}));
    }
  }
  if (out.image.empty() && wanted.security.enabled)
    out.lock = wanted.security.plain_clients == SecuritySpec::PlainClients::kAllow
                   ? Lock::kUses
                   : Lock::kRequires;
  return out;
}

Json Record::render(const Names& names) const {
  Json out = names.object("v1", "ConfigMap", names.record());
  out["data"] = {{"spec", spec.dump()},
                 {"image", image},
                 {"lock", std::to_string(std::to_underlying(lock))},
                 {"openListeners", Json(open_listeners).dump()}};
  return out;
}

SpecInForce spec_in_force(const Json& cluster, const Json* record) {
  auto spec = cluster_spec(cluster);
  if (spec) return {std::move(*spec)};
  SpecInForce out{std::nullopt, describe(spec.error())};
  if (record == nullptr) return out;
  spec = cluster_spec(
      {{"metadata", object_at(cluster, {"metadata"})}, {"spec", Record::read(*record).spec}});
  if (!spec) return out;
  spec->paused = true;
  out.spec = std::move(*spec);
  return out;
}

SpecInForce spec_in_force(const ClusterHave& have) {
  return spec_in_force(have.resource, written(have));
}

}  // namespace kube
