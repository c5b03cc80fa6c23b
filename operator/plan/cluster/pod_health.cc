#include "operator/plan/cluster/pod_health.h"

#include <algorithm>

#include "operator/plan/status.h"

namespace kube {
namespace {

constexpr base::WallMs kStartupGraceMs = 20'000;
constexpr base::WallMs kUnreadyTimeoutMs = 120'000;

}  // namespace

bool is_young(const Json& pod, base::WallMs now) {
  const auto made = parse_timestamp(text_at(pod, {"metadata", "creationTimestamp"}));
  return made && now >= *made && now < *made + kStartupGraceMs;
}

std::optional<base::WallMs> away_since(const Json& pod) {
  if (is_ending(&pod)) {
    return parse_timestamp(text_at(pod, {"metadata", "deletionTimestamp"}));
  }
  for (const Json& each : list_at(pod, {"status", "conditions"})) {
    if (text_at(each, {"type"}) != "Ready") continue;
    return parse_timestamp(text_at(each, {"lastTransitionTime"}));
  }
  return parse_timestamp(text_at(pod, {"metadata", "creationTimestamp"}));
}

bool is_silent(const Node& node, base::WallMs now) {
  const auto since = node.pod == nullptr ? std::nullopt : away_since(*node.pod);
  return since && now >= *since + kUnreadyTimeoutMs;
}

bool is_failing(const Node& node, base::WallMs now) {
  const PodPhase phase = phase_of(node);
  if (phase != PodPhase::kStarting) return phase == PodPhase::kStuck;
  return is_silent(node, now) ||
         std::ranges::any_of(
             list_at(*node.pod, {"status", "containerStatuses"}),
             [](const Json& each) { return number_at(each, {"restartCount"}) > 0; });
}

}  // namespace kube
