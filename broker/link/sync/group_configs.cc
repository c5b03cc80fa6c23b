// Follows the configs of share groups in a pass of GroupSync. With this cluster's defaults, workers
// would get aborted jobs, and rejected ones would be lost.
//
// The configs of a group that has moved or whose topics are promoted belong to this cluster, so
// that clearing up the source does not change them.
#include <algorithm>
#include <chrono>
#include <tuple>
#include <utility>

#include "broker/link/core/share_configs.h"
#include "broker/link/sync/group_pass.h"
#include "broker/link/sync/share_offsets.h"
#include "common/admin/requests.h"
#include "common/config/share_group_config.h"
#include "common/meta/link_pattern.h"

namespace broker {

io::Task<client::Try<void>> GroupSync::copy_configs(Pass& pass, std::string name, bool may_change) {
  client::Try<void> result;
  std::set<std::string> named{config::kCopiedConfigsKey};
  const auto skip = [&](const std::string& key, std::string reason) {
    if (named.insert(key).second) pass.skip(name + "/" + key, std::move(reason), "group-config");
  };
  const auto on_error = [&](const std::string& key, const client::Error& error) {
    if (error.retriable && may_change) result = std::unexpected(error);
    skip(key, "It cannot be copied, so set it here: " + error.what + ".");
  };
  const auto theirs = co_await read_share_configs(host_.source(), name);
  const meta::ImagePtr image = host_.image_for(pass.link);
  if (!theirs) on_error("*", theirs.error());
  if (!theirs || image == nullptr) co_return result;
  ShareConfigCopy copy(pass.link, *image, *theirs, image->group_configs(name));
  while (may_change) {
    const meta::Configs change = copy.next_change();
    if (change.empty()) break;
    const auto done = co_await set_share_configs(host_.local(), name, change);
    if (done) {
      copy.on_applied(change);
      continue;
    }
    for (const std::string& key : copy.differing_keys()) {
      if (change.contains(key)) on_error(key, done.error());
    }
    if (done.error().retriable || !copy.on_refused(change)) break;
  }
  for (const std::string& key : copy.differing_keys()) {
    skip(key, theirs->contains(key) ? "Only the source has the value " + theirs->at(key) + "."
                                    : "The source does not have it.");
  }
  co_return result;
}

io::Task<void> GroupSync::follow_configs(Pass& pass, Group& group) {
  const std::string& name = group.status.name;
  pass.used_share_groups.insert(name);
  const meta::ImagePtr image = host_.image_for(pass.link);
  if (image == nullptr) co_return;
  const bool is_promoted = std::ranges::none_of(group.source.shared_topics, [&](const auto& each) {
    return image->topic(each) != nullptr && image->topic(each)->is_mirror();
  });
  if (group.status.has_moved && is_promoted) co_return;
  // A group that is selected only after the promotion gets its configs with its first offsets.
  const bool may_change =
      group.here && !group.status.has_moved && (!is_promoted || group.here->committed.empty());
  if (!co_await copy_configs(pass, name, may_change)) group.mark_all_behind();
}

io::Task<void> GroupSync::follow_configs_of_unused(Pass& pass, std::string name, bool is_promoted) {
  bool has_moved = false;
  if (const admin::ListedGroup* here = find_listed(pass.local_groups, name)) {
    std::vector<admin::ListedGroup> asked{*here};
    const auto offsets =
        co_await read_group_offsets(host_.local(), std::move(asked), OffsetView::kStored);
    has_moved = here->state != "Empty" || !offsets[0] || !offsets[0]->committed.empty();
  }
  if (has_moved && is_promoted) co_return;
  const auto done = co_await copy_configs(pass, std::move(name), !has_moved && !is_promoted);
  if (!done) pass.on_source_error(done.error());
}

// A queue whose workers have not run yet is in no list of groups, and needs its configs too. One
// whose configs the source has all deleted is known only by the copies here.
io::Task<void> GroupSync::follow_configs_of_unused_groups(Pass& pass) {
  // The permission to list them is optional, and a source logs each denial.
  constexpr std::chrono::minutes kPauseAfterRefusal{5};
  if (pass.link.groups.empty()) co_return;
  std::set<std::string> names;
  if (pass.began >= list_configured_at_) {
    const auto listed = co_await list_configured_groups(host_.source());
    if (!listed && listed.error().retriable) co_return pass.on_source_error(listed.error());
    if (!listed) list_configured_at_ = pass.began + kPauseAfterRefusal;
    if (listed) names.insert(listed->begin(), listed->end());
  }
  const meta::ImagePtr image = host_.image_for(pass.link);
  if (image == nullptr || !image->has_share_groups()) co_return;
  std::erase_if(names, [&](const std::string& name) {
    const admin::ListedGroup* theirs = find_listed(pass.source_groups, name);
    const admin::ListedGroup* ours = find_listed(pass.local_groups, name);
    return ours != nullptr || (theirs != nullptr && !is_share_group(*theirs));
  });
  for (const auto& [name, shared] : image->groups_with_configs()) {
    if (has_copied_configs(pass.link, image->group_configs(name))) names.insert(name);
  }
  bool is_promoted = true;
  for (const auto& [name, topic] : image->topics())
    is_promoted = is_promoted && !(topic->is_mirror() && is_topic_of(pass.link, topic.get()));
  std::vector<io::Task<void>> tasks;
  for (const std::string& name : names) {
    if (!meta::follows_group(pass.link, name) || pass.used_share_groups.contains(name)) continue;
    tasks.push_back(follow_configs_of_unused(pass, name, is_promoted));
    if (std::cmp_less(tasks.size(), kGroupsPerStepMax)) continue;
    co_await admin::run_all(std::exchange(tasks, {}));
    std::ignore = co_await host_.source().pause(std::ptrdiff_t{kGroupsPerStepMax} * kTimePerGroup);
    if (!pass.is_complete || host_.image_for(pass.link) == nullptr) co_return;
  }
  co_await admin::run_all(std::move(tasks));
}

}  // namespace broker
