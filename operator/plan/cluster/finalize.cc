// The last step of an upgrade: when every node has run the new release for a while and all is well,
// its level is finalized. Also says what the level keeps from happening.
#include <algorithm>

#include "operator/plan/draft.h"
#include "operator/plan/status.h"
#include "operator/types/conditions.h"

namespace kube {
namespace {

// Since when every node has been ready; nothing when one is not.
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

void tell_of_level(Draft& draft) {
  const std::string level = std::to_string(draft.levels.finalized());
  if (draft.image != draft.wanted_image) {
    draft.blocked.insert(
        draft.blocked.begin(),
        {reason::kDowngradeRefused, draft.wanted_image + " knows levels up to " +
                                        std::to_string(*draft.levels.of_image(draft.wanted_image)) +
                                        ", and level " + level +
                                        " is finalized. The nodes stay with " + draft.image + "."});
  }
  if (draft.control == nullptr) return;
  for (const auto& [key, value] : draft.spec.config) {
    if (draft.config.online.contains(key) || draft.config.at_start.contains(key)) continue;
    std::string message = "spec.config." + key + " is not set yet: it needs a later level than ";
    draft.blocked.push_back({reason::kConfigNeedsLevel, message.append(level).append(".")});
  }
}

}  // namespace

void finalize(Draft& draft) {
  tell_of_level(draft);
  const ControlSeen* control = draft.control;
  if (control == nullptr || control->level_known <= control->level) return;
  if (!draft.spec.finalizes || draft.spec.paused || !draft.progress.empty() || !control->healthy)
    return;
  const auto since = all_ready_since(draft);
  if (!since) return;
  const std::string level = "Level " + std::to_string(control->level_known);
  const base::WallMs due = *since + draft.spec.finalize_after_seconds * 1000;
  draft.progress.push_back(
      {reason::kFinalizing, level + " is finalized at " + timestamp(due) +
                                ". Until then the earlier release can be put back."});
  if (draft.now < due) return;
  draft.actions.emplace_back(FinalizeLevel{control->level_known});
  draft.event(EmitEvent::Type::kNormal, reason::kFinalizing, "Finalize", level + " is finalized.");
}

}  // namespace kube
