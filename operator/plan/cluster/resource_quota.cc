#include "operator/plan/cluster/resource_quota.h"

#include <algorithm>
#include <limits>
#include <map>
#include <ranges>
#include <string>

#include "operator/plan/render/render.h"

namespace kube {
namespace {

using Amounts = std::map<std::string, double>;

// Reads what follows the heading in "exceeded quota: q, requested: pods=1,limits.cpu=2, used: ...".
Amounts amounts_after(std::string_view text, std::string_view heading) {
  const std::size_t at = text.find(heading);
  if (at == std::string_view::npos) return {};
  text.remove_prefix(at + heading.size());
  Amounts out;
  for (const auto part : std::views::split(text.substr(0, text.find(' ')), ',')) {
    const std::string_view pair(part);
    const std::size_t equals = pair.find('=');
    if (equals == std::string_view::npos) continue;
    out[std::string(pair.substr(0, equals))] =
        amount_of(std::string(pair.substr(equals + 1)))
            .value_or(std::numeric_limits<double>::quiet_NaN());
  }
  return out;
}

// Returns what the Pod uses of "pods", "limits.memory", "requests.cpu" or "cpu".
double share_of(const Json& pod, std::string_view resource) {
  if (resource == "pods" || resource == "count/pods") return 1;
  const std::string_view part = resource.starts_with("limits.") ? "limits" : "requests";
  if (resource.starts_with(part))
    resource.remove_prefix(std::min(resource.size(), part.size() + 1));
  const auto of = [&](const Json& container) {
    return amount_of(text_at(container, {"resources", part, resource})).value_or(0);
  };
  double out = 0;
  for (const Json& each : list_at(pod, {"spec", "containers"})) out += of(each);
  double at_start = 0;
  for (const Json& each : list_at(pod, {"spec", "initContainers"})) {
    if (text_at(each, {"restartPolicy"}) == "Always") {
      out += of(each);
    } else {
      at_start = std::max(at_start, of(each));
    }
  }
  return std::max(out, at_start);
}

}  // namespace

bool fits_quota_without(const Json& pod, std::string_view refusal) {
  if (pod.is_null() || !refusal.contains("exceeded quota: ")) return false;
  const Amounts requested = amounts_after(refusal, "requested: ");
  Amounts used = amounts_after(refusal, "used: ");
  Amounts limited = amounts_after(refusal, "limited: ");
  constexpr double kRounding = 1e-6;  // Thousandths of a CPU are not exact in a double.
  return !requested.empty() && std::ranges::all_of(requested, [&](const auto& each) {
    const auto& [resource, amount] = each;
    return used[resource] - share_of(pod, resource) + amount <= limited[resource] + kRounding;
  });
}

}  // namespace kube
