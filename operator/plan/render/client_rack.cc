#include "operator/plan/render/client_rack.h"

#include <algorithm>
#include <utility>

#include "common/base/text.h"
#include "operator/plan/names.h"

namespace kube {
namespace {

constexpr const char* kRackVolume = "moldau-rack";

}  // namespace

bool serves_by_rack(const ClusterSpec& cluster) {
  const auto selector = cluster.config.find(kSelectorKey);
  return !cluster.rack_topology_key.empty() && selector != cluster.config.end() &&
         base::trim(selector->second) == kRackAwareSelector;
}

bool partitions_by_rack(const ClusterSpec& cluster,
                        const std::map<std::string, std::string>& config,
                        const std::string& aware_key) {
  const auto aware = config.find(aware_key);
  return !cluster.rack_topology_key.empty() && aware != config.end() &&
         base::equals_ignoring_case(base::trim(aware->second), "true");
}

void mount_rack(Workload& workload) {
  Json item = {{"path", kRackFile}};
  item["fieldRef"]["fieldPath"] = std::string("metadata.annotations['") + kRackAnnotation + "']";
  Json source;
  source["downwardAPI"]["items"][0] = std::move(item);
  workload.mount_at(kRackFolder, kRackVolume, std::move(source));
}

bool mounts_rack(const Json& pod) {
  return std::ranges::any_of(list_at(pod, {"spec", "volumes"}), [](const Json& each) {
    return text_at(each, {"name"}) == kRackVolume;
  });
}

std::vector<Action> rack_annotations(const std::vector<Json>& pods,
                                     const std::map<std::string, std::string>& node_racks) {
  std::vector<Action> out;
  for (const Json& pod : pods) {
    const auto rack = node_racks.find(text_at(pod, {"spec", "nodeName"}));
    if (rack == node_racks.end() || !mounts_rack(pod) ||
        text_at(pod, {"metadata", "annotations", kRackAnnotation}) == rack->second)
      continue;
    ObjectName called = name_of(pod);
    called.api_version = "v1";  // The items of a list have neither field.
    called.kind = "Pod";
    out.emplace_back(
        AnnotatePod{called, {{kRackAnnotation, rack->second}}, text_at(pod, {"metadata", "uid"})});
  }
  return out;
}

}  // namespace kube
