#include "broker/dead_letter/unchecked_groups.h"

#include "broker/dead_letter/dead_letter_principal.h"
#include "common/base/level.h"
#include "common/config/security_config.h"

namespace broker {
namespace {

constexpr std::size_t kUncheckedNamesMax = 100;

}  // namespace

UncheckedGroups find_unchecked_groups(const Node& node, const meta::Image& image) {
  UncheckedGroups found;
  if (!node.config.security->has_authorizer || image.level() < base::kLossLevel) return found;
  for (const auto& [group, shared] : image.groups_with_configs()) {
    const meta::Configs& configs = image.group_configs(group);
    const auto topic = configs.find(config::kDeadLetterTopicKey);
    if (topic == configs.end() || topic->second.empty() ||
        configs.contains(config::kDeadLetterPrincipalKey))
      continue;
    if (++found.count <= kUncheckedNamesMax) found.names.push_back(group);
  }
  return found;
}

void warn_of_unchecked_groups(const Node& node, const meta::Image& before,
                              const meta::Image& after) {
  if (before.level() >= base::kLossLevel) return;
  const UncheckedGroups found = find_unchecked_groups(node, after);
  for (const std::string& group : found.names) {
    node.diag.warn("share",
                   "no ACLs apply to a group's dead letters, because its configs name no user",
                   {{"group", group},
                    {"such_groups", std::to_string(found.count)},
                    {"hint", "check who can read its dead-letter topic, and then set " +
                                 std::string(config::kDeadLetterPrincipalKey)}});
  }
}

}  // namespace broker
