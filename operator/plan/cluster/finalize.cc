// The last step of an upgrade finalizes the new release's feature version, once every node has run
// it for a while and the cluster is healthy. This step also reports what the finalized feature
// version prevents.
#include <algorithm>

#include "operator/plan/cluster/draft.h"
#include "operator/plan/status.h"
#include "operator/types/conditions.h"

namespace kube {
namespace {

// Returns the time since which every node has been ready, or nothing if one is not ready.
std::optional<base::WallMs> all_ready_since(const Draft& draft) {
  base::WallMs since = 0;
  for (const DraftNode& node : draft.nodes) {
    if (!node.lives()) continue;
    if (phase_of(node) != PodPhase::kReady) return std::nullopt;
    const Json& ready = condition_of(*node.pod, condition::kReady);
    since = std::max(since, parse_timestamp(text_at(ready, {"lastTransitionTime"})).value_or(0));
  }
  return since;
}

void report_feature_version(Draft& draft) {
  const std::string feature_version = std::to_string(draft.feature_versions.finalized());
  if (draft.image != draft.wanted_image) {
    draft.blocked.insert(draft.blocked.begin(),
                         {reason::kDowngradeRefused,
                          draft.wanted_image + " supports feature versions up to " +
                              std::to_string(*draft.feature_versions.of_image(draft.wanted_image)) +
                              ", but feature version " + feature_version +
                              " is finalized. The nodes keep running " + draft.image + "."});
  }
  if (draft.control == nullptr) return;
  for (const auto& [key, value] : draft.spec.config) {
    if (draft.config.online.contains(key) || draft.config.at_start.contains(key)) continue;
    std::string message = "spec.config." + key +
                          " is not applied yet, because it requires a feature version higher than ";
    draft.blocked.push_back(
        {reason::kConfigNeedsLevel, message.append(feature_version).append(".")});
  }
}

}  // namespace

void finalize(Draft& draft) {
  report_feature_version(draft);
  const ControlSeen* control = draft.control;
  if (control == nullptr || control->supported_feature_version <= control->feature_version) return;
  if (!draft.spec.finalizes || draft.spec.paused || !draft.progress.empty() || !control->healthy)
    return;
  const auto since = all_ready_since(draft);
  if (!since) return;
  const std::string feature_version =
      "Feature version " + std::to_string(control->supported_feature_version);
  const base::WallMs due = *since + draft.spec.finalize_after_seconds * 1000;
  draft.progress.push_back(
      {reason::kFinalizing, feature_version + " will be finalized at " + timestamp(due) +
                                ". Until then you can roll back to the previous release."});
  if (draft.now < due) return;
  draft.actions.emplace_back(FinalizeFeatureVersion{control->supported_feature_version});
  draft.event(EmitEvent::Type::kNormal, reason::kFinalizing, "Finalize",
              feature_version + " is being finalized.");
}

}  // namespace kube
