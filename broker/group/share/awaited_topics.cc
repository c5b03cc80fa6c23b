#include "broker/group/share/awaited_topics.h"

#include <cstdint>
#include <set>
#include <string>

#include "common/base/mutant.h"

namespace broker::group {
namespace {

// No random UUID begins like this. These IDs sort last, so trim_gone() prefers deleted topics.
constexpr std::uint64_t kAwaitedIdHigh = UINT64_MAX;

}  // namespace

void add_awaited(SharedTopics& shared, const std::vector<std::string_view>& names,
                 SharedTopicsBudget& budget) {
  if (names.empty() || MUTANT("share-group-skips-awaited-topics")) return;
  std::set<std::string_view> listed;
  for (const auto& [id_, topic] : shared) listed.insert(topic.name);
  base::Uuid id{.high = kAwaitedIdHigh};
  for (const std::string_view name : names) {
    if (listed.contains(name)) continue;
    while (shared.contains(id)) ++id.low;
    if (budget.reserve({.name = std::string(name), .id = id})) shared[id].name = name;
  }
}

void drop_unawaited(SharedTopics& shared, const ShareGroup& group) {
  std::erase_if(shared, [&](const auto& each) {
    return each.first.high == kAwaitedIdHigh && each.second.is_gone() &&
           !group.is_subscribed_to(each.second.name);
  });
}

}  // namespace broker::group
