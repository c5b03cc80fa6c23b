// Follows the configs of share groups in a pass of GroupSync. With this cluster's defaults, workers
// would get aborted jobs, and rejected ones would be lost.
//
// Clearing up the source must not change a queue that is in use here. So deletions stop following
// when the group has moved, and all changes when its topics are promoted.
#include <algorithm>
#include <chrono>
#include <tuple>
#include <utility>

#include "broker/link/core/share_configs.h"
#include "broker/link/sync/group_pass.h"
#include "broker/link/sync/share_offsets.h"
#include "common/admin/requests.h"
#include "common/config/security_config.h"
#include "common/config/share_group_config.h"
#include "common/meta/link_pattern.h"

namespace broker {
namespace {

constexpr const char* kNamesLocalTopic =
    "The link has copied it, and the topic of that name is now this cluster's own. Check who can "
    "read that topic, and then name another or delete moldau.link.copied.configs.";
constexpr const char* kNeedsReview =
    "It may come from another cluster than the group's topics, so rejected jobs would wait here. "
    "Check who can read their dead-letter topic, and delete the group's config "
    "moldau.link.copied.configs: at the source if that has it, and otherwise here.";

}  // namespace

io::Task<client::Try<void>> GroupSync::copy_configs(Pass& pass, std::string name, ConfigSync how,
                                                    std::set<std::string> topics) {
  const bool may_change = how != ConfigSync::kOnlyCompare;
  client::Try<void> result;
  std::set<std::string> named{config::kCopiedConfigsKey};
  const auto skip = [&](const std::string& key, std::string reason) {
    if (named.insert(key).second) pass.skip(name + "/" + key, std::move(reason), "group-config");
  };
  const auto on_error = [&](const std::string& key, const client::Error& error) {
    if (error.retriable && may_change) result = std::unexpected(error);
    skip(key, "It cannot be copied, so set it here: " + error.what + ".");
  };
  meta::ImagePtr image = host_.image_for(pass.link);
  if (image == nullptr) co_return result;
  const auto theirs =
      co_await read_share_configs(host_.source(), name, share_defaults(host_.config(), *image));
  image = host_.image_for(pass.link);
  if (!theirs) on_error("*", theirs.error());
  if (!theirs || image == nullptr) co_return result;
  ShareConfigCopy copy(pass.link, *image, *theirs, image->group_configs(name));
  if (how == ConfigSync::kNoDeletions) copy.keep_deleted();
  if (how == ConfigSync::kMoved) copy.on_moved();
  const admin::ListedGroup* here = find_listed(pass.local_groups, name);
  if (may_change && here != nullptr && copy.directs_copies()) {
    std::vector<admin::ListedGroup> asked{*here};
    const auto offsets =
        co_await read_group_offsets(host_.local(), std::move(asked), OffsetView::kStored);
    if (!offsets[0]) co_return std::unexpected(offsets[0].error());
    for (const std::string& each : offsets[0]->shared_topics) {
      const meta::Topic* topic = image->topic(each);
      if (topic != nullptr && !is_topic_of(pass.link, topic)) copy.keep_dead_letters();
    }
  }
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
  if (how == ConfigSync::kAll && copy.names_local_topic())
    skip(config::kDeadLetterTopicKey, kNamesLocalTopic);
  if (host_.config().security->has_authorizer && copy.needs_review(*image, std::move(topics)))
    skip(config::kDeadLetterCopyKey, kNeedsReview);
  for (const std::string& key : copy.differing_keys()) {
    skip(key, theirs->values.contains(key)
                  ? "Only the source has the value " + theirs->values.at(key) + "."
                  : "The source does not have it.");
  }
  co_return result;
}

io::Task<void> GroupSync::follow_configs(Pass& pass, Group& group) {
  const std::string& name = group.status.name;
  pass.used_share_groups.insert(name);
  const meta::ImagePtr image = host_.image_for(pass.link);
  if (image == nullptr) co_return;
  const auto is_mirror = [&](const std::string& topic) {
    return image->topic(topic) != nullptr && image->topic(topic)->is_mirror();
  };
  const bool is_promoted = std::ranges::none_of(group.source.shared_topics, is_mirror);
  if (group.status.has_moved && is_promoted) co_return;
  ConfigSync how = ConfigSync::kOnlyCompare;
  if (group.status.has_moved && !pass.link.reverse) {
    how = ConfigSync::kMoved;
  } else if (group.here && !group.has_members && (!is_promoted || group.here->committed.empty())) {
    // A group that is selected only after the promotion gets its configs with its first offsets.
    const bool has_only_mirrors =
        !is_promoted && std::ranges::all_of(group.here->shared_topics, is_mirror);
    how = has_only_mirrors ? ConfigSync::kAll : ConfigSync::kNoDeletions;
  }
  group.has_failed_configs = !co_await copy_configs(pass, name, how, group.source.shared_topics);
}

io::Task<void> GroupSync::follow_configs_of_unused(Pass& pass, std::string name, ConfigSync how) {
  if (const admin::ListedGroup* here = find_listed(pass.local_groups, name)) {
    if (how == ConfigSync::kOnlyCompare) co_return;
    std::vector<admin::ListedGroup> asked{*here};
    const auto offsets =
        co_await read_group_offsets(host_.local(), std::move(asked), OffsetView::kStored);
    const meta::ImagePtr image = host_.image_for(pass.link);
    if (image == nullptr) co_return;
    const auto is_own_mirror = [&](const std::string& each) {
      const meta::Topic* topic = image->topic(each);
      return topic != nullptr && topic->is_mirror() && is_topic_of(pass.link, topic);
    };
    const bool has_offsets = offsets[0] && !offsets[0]->committed.empty();
    if (has_offsets) how = ConfigSync::kNoDeletions;
    if (here->state != "Empty") how = ConfigSync::kMoved;
    // It may be this cluster's own, and its topics may be failed over or those of another link.
    if (!offsets[0] || !has_copied_configs(pass.link, image->group_configs(name)) ||
        (has_offsets && std::ranges::none_of(offsets[0]->shared_topics, is_own_mirror)))
      how = ConfigSync::kOnlyCompare;
  }
  const auto done = co_await copy_configs(pass, std::move(name), how);
  if (!done) pass.on_source_error(done.error());
}

// A queue whose workers have not run yet is in no list of groups, and needs its configs too.
io::Task<std::set<std::string>> GroupSync::list_unused_groups(Pass& pass) {
  // The permission is optional, and a source logs each denial.
  constexpr std::chrono::minutes kPauseAfterRefusal{1};
  std::set<std::string> names;
  if (pass.began >= list_configured_at_) {
    const auto listed = co_await list_configured_groups(host_.source());
    if (!listed && listed.error().retriable) pass.on_source_error(listed.error());
    if (!listed && !listed.error().retriable) list_configured_at_ = pass.began + kPauseAfterRefusal;
    if (listed) names.insert(listed->begin(), listed->end());
  }
  if (pass.began < list_configured_at_) {
    pass.skip("*/*",
              "The link's user needs DescribeConfigs on the source's cluster to find the share "
              "groups whose workers have not run yet. The link asks again each minute.",
              "group-config");
  }
  std::erase_if(names, [&](const std::string& name) {
    const admin::ListedGroup* theirs = find_listed(pass.source_groups, name);
    const admin::ListedGroup* ours = find_listed(pass.local_groups, name);
    return (ours != nullptr && !is_share_group(*ours)) ||
           (theirs != nullptr && !is_share_group(*theirs));
  });
  co_return names;
}

io::Task<void> GroupSync::follow_configs_of_unused_groups(Pass& pass) {
  if (pass.link.groups.empty()) co_return;
  std::set<std::string> names = co_await list_unused_groups(pass);
  const meta::ImagePtr image = host_.image_for(pass.link);
  if (!pass.is_complete || image == nullptr || !image->has_share_groups()) co_return;
  // A group whose configs the source has all deleted is known only by the copies here.
  for (const auto& [name, shared] : image->groups_with_configs()) {
    if (has_copied_configs(pass.link, image->group_configs(name))) names.insert(name);
  }
  // Such a group may be meant for any topic, also one of another link.
  bool has_mirrors = false;
  ConfigSync how = ConfigSync::kAll;
  for (const auto& [name, topic] : image->topics()) {
    if (topic->is_mirror() && is_topic_of(pass.link, topic.get())) has_mirrors = true;
    if (topic->mirror && !topic->is_mirror()) how = ConfigSync::kNoDeletions;
  }
  if (!has_mirrors) how = ConfigSync::kOnlyCompare;
  std::vector<io::Task<void>> tasks;
  for (const std::string& name : names) {
    if (!meta::follows_group(pass.link, name) || pass.used_share_groups.contains(name)) continue;
    tasks.push_back(follow_configs_of_unused(pass, name, how));
    if (std::cmp_less(tasks.size(), kGroupsPerStepMax)) continue;
    co_await admin::run_all(std::exchange(tasks, {}));
    std::ignore = co_await host_.source().pause(std::ptrdiff_t{kGroupsPerStepMax} * kTimePerGroup);
    if (!pass.is_complete || host_.image_for(pass.link) == nullptr) co_return;
  }
  co_await admin::run_all(std::move(tasks));
}

}  // namespace broker
