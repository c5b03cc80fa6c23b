// Lists the groups of a pass, paces its steps, and makes its report. group_steps.cc has the steps.
#include "broker/link/sync/group_sync.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "broker/link/sync/group_pass.h"
#include "common/meta/link_pattern.h"

namespace broker {
namespace {

// A partition of this topic that has no leader hides its groups from ListGroups without an error.
constexpr std::string_view kSourceOffsetsTopic = meta::kCoordinatorTopics[0];

bool has_offline_coordinators(const TopicListing& listing) {
  const ListedTopic* topic = listing.find(kSourceOffsetsTopic);
  return topic != nullptr &&
         std::ranges::any_of(topic->partitions, [](const auto& each) { return each.leader < 0; });
}

std::vector<FollowedGroup> reported_groups(std::vector<FollowedGroup> groups) {
  std::vector<FollowedGroup> reported;
  std::vector<FollowedGroup> others;
  std::set<std::string> named;
  for (FollowedGroup& group : groups) {
    const std::size_t before = named.size();
    if (named.size() >= kReportedGroupsMax && !std::ranges::includes(named, group.behind_on))
      std::erase_if(group.behind_on, [&](const std::string& each) { return named.contains(each); });
    named.insert(group.behind_on.begin(), group.behind_on.end());
    (named.size() > before ? reported : others).push_back(std::move(group));
  }
  std::ranges::sort(others, {}, [](const FollowedGroup& each) {
    return std::pair(each.behind_on.empty(), std::string_view(each.name));
  });
  // Each of the others may be behind on thousands of topics that are named already.
  std::size_t topic_count = 0;
  for (FollowedGroup& group : others) {
    if (reported.size() >= kReportedGroupsMax) break;
    topic_count += group.behind_on.size();
    if (topic_count > kReportedGroupsMax && !group.behind_on.empty())
      group.behind_on.erase(std::next(group.behind_on.begin()), group.behind_on.end());
    reported.push_back(std::move(group));
  }
  return reported;
}

}  // namespace

void GroupSync::Pass::on_local_error(client::Error error) {
  if (is_denied(error)) {
    error.what +=
        ". Brokers without node certificates need the permission Read on the link's groups and "
        "topics";
  }
  error.what = "this cluster: " + error.what;
  errors.add(std::move(error));
}

io::Task<GroupSync::Outcome> GroupSync::pass(meta::Link link) {
  Pass pass{.link = std::move(link)};
  if (!pass.link.groups.empty()) {
    if (auto listed = co_await list(pass); !listed) co_return Outcome{.result = std::move(listed)};
  }
  client::Client& source = host_.source();
  const auto& groups = pass.source_groups;
  for (auto first = groups.begin(); first != groups.end();) {
    const auto count = std::min(groups.end() - first, std::ptrdiff_t{kGroupsPerStepMax});
    const base::Instant next_step_at = source.now() + count * kTimePerGroup;
    std::vector<admin::ListedGroup> step(first, first + count);
    first += count;
    co_await follow(pass, std::move(step));
    if (first != groups.end() && source.now() < next_step_at)
      std::ignore = co_await source.pause(next_step_at - source.now());
    if (host_.image_for(pass.link) == nullptr)
      co_return Outcome{.result = std::unexpected(client::cancelled())};
  }
  // Otherwise the last complete pass's report stays, so that a promotion overlooks no group.
  if (pass.is_complete) {
    co_await count_members(pass);
    finish(pass);
  }
  co_return Outcome{.is_complete = pass.is_complete, .result = pass.errors.result()};
}

io::Task<client::Try<void>> GroupSync::list(Pass& pass) {
  std::vector<std::string> names{std::string(kSourceOffsetsTopic)};
  const auto listing = co_await read_topics(host_.source(), std::move(names));
  if (!listing) co_return std::unexpected(listing.error());
  const meta::ImagePtr image = host_.image_for(pass.link);
  if (image == nullptr) co_return std::unexpected(client::cancelled());
  if (auto why = why_wrong_source(pass.link, listing->cluster_id, image->cluster_id().to_string()))
    co_return std::unexpected(client::Error{.what = std::move(*why), .retriable = false});
  if (has_offline_coordinators(*listing)) {
    pass.on_source_error(
        client::refusal("groups of the source", wire::ErrorCode::kCoordinatorNotAvailable));
  }
  for (const auto& [name, ends] : dropped_from_) {
    const meta::Topic* topic = image->topic(name);
    if (is_topic_of(pass.link, topic) && topic->mirror->state == meta::MirrorState::kMirroring)
      pass.taken_over.insert(name);
  }

  auto source = co_await admin::list_groups(host_.source());
  if (!source) co_return std::unexpected(std::move(source.error()));
  for (client::Error& error : source->errors) pass.on_source_error(std::move(error));
  // A group whose coordinator has just moved may be in no broker's list.
  if (source->errors.empty()) {
    for (const auto& [name, history] : histories_) {
      if (!std::ranges::binary_search(source->groups, name, {}, &admin::ListedGroup::name))
        pass.source_groups.push_back({.name = name});
    }
  }
  std::ranges::move(source->groups, std::back_inserter(pass.source_groups));
  std::erase_if(pass.source_groups,
                [&](const auto& group) { return !meta::follows_group(pass.link, group.name); });
  std::ranges::sort(pass.source_groups, {}, &admin::ListedGroup::name);
  // A cluster hides the groups that a user may not describe, so only a full name can be missed.
  for (const std::string& name : pass.link.groups) {
    if (name.contains('*') || !meta::follows_group(pass.link, name) ||
        std::ranges::binary_search(pass.source_groups, name, {}, &admin::ListedGroup::name)) {
      continue;
    }
    pass.skip(name,
              "The source does not have this group, or the link's user lacks the permission "
              "Describe on it.");
  }
  if (pass.source_groups.empty()) co_return client::Try<void>();

  auto local = co_await admin::list_groups(host_.local());
  if (!local) {
    pass.on_local_error(std::move(local.error()));
    co_return pass.errors.result();
  }
  pass.local_groups = std::move(local->groups);
  co_return client::Try<void>();
}

// Descriptions are large, so the counts are a few seconds old.
io::Task<void> GroupSync::count_members(Pass& pass) {
  const base::Instant now = host_.source().now();
  if (members_counted_at_ && now - *members_counted_at_ < kTopicPassInterval) co_return;
  std::vector<admin::ListedGroup> active;
  for (const admin::ListedGroup& group : pass.source_groups) {
    const auto history = histories_.find(group.name);
    if (history == histories_.end()) continue;
    if (group.state == "Empty" || group.coordinator < 0) {
      history->second.source_members = 0;
    } else if (active.size() < kReportedGroupsMax) {
      active.push_back(group);
    }
  }
  if (active.empty()) co_return;
  members_counted_at_ = now;
  const auto described = co_await admin::describe_groups(host_.source(), active);
  for (std::size_t i = 0; i < active.size(); ++i) {
    if (!described[i]) continue;
    histories_[active[i].name].source_members =
        static_cast<std::int32_t>(described[i]->members.size());
  }
}

void GroupSync::finish(Pass& pass) {
  report_ = {.group_count = static_cast<std::int32_t>(pass.followed.size()),
             .skipped = std::move(pass.skipped)};
  for (FollowedGroup& group : pass.followed) {
    group.source_members = histories_[group.name].source_members;
    if (!group.behind_on.empty()) ++report_.behind_count;
    for (const std::string& topic : group.behind_on) pass.taken_over.erase(topic);
  }
  for (const std::string& topic : pass.taken_over) dropped_from_.erase(topic);
  std::erase_if(histories_, [&](const auto& each) {
    if (std::ranges::binary_search(pass.followed, each.first, {}, &FollowedGroup::name))
      return false;
    history_count_ -= each.second.offsets.size();
    return true;
  });
  report_.groups = reported_groups(std::move(pass.followed));
}

}  // namespace broker
