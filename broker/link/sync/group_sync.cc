// Lists the groups of a pass, paces its steps, and makes its report. group_steps.cc has the steps.
#include "broker/link/sync/group_sync.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "broker/link/sync/group_pass.h"
#include "common/meta/link_pattern.h"

namespace broker {
namespace {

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

io::Task<GroupSync::Outcome> GroupSync::pass(meta::Link link,
                                             std::set<std::string> skipped_topics) {
  Pass pass{.link = std::move(link),
            .skipped_topics = std::move(skipped_topics),
            .began = host_.source().now()};
  if (std::exchange(ahead_since_, pass.link.groups_ahead_since) != pass.link.groups_ahead_since)
    ahead_look_ = barrier_.last_look() + 1;
  co_await report_groups_ahead(pass);
  if (auto lowered = co_await lower_dropped_offsets(pass); !lowered)
    co_return Outcome{.result = std::move(lowered)};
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
  if (pass.is_complete) co_await follow_configs_of_unused_groups(pass);
  // Otherwise the last complete pass's report stays, so that a promotion overlooks no group.
  if (pass.is_complete) {
    co_await await_results_of_lowered(pass);
    co_await confirm_results(pass);
    co_await count_members(pass);
    finish(pass);
  }
  co_return Outcome{.is_complete = pass.is_complete, .result = pass.errors.result()};
}

io::Task<client::Try<void>> GroupSync::list(Pass& pass) {
  std::vector<std::string> names{std::string(meta::kCoordinatorTopics[0])};
  const auto listing = co_await read_topics(host_.source(), std::move(names));
  if (!listing) co_return std::unexpected(listing.error());
  const meta::ImagePtr image = host_.image_for(pass.link);
  if (image == nullptr) co_return std::unexpected(client::cancelled());
  if (auto why = why_wrong_source(pass.link, listing->cluster_id, image->cluster_id().to_string()))
    co_return std::unexpected(client::Error{.what = std::move(*why), .retriable = false});
  if (listing->has_offline_coordinators()) {
    pass.on_source_error(
        client::refusal("groups of the source", wire::ErrorCode::kCoordinatorNotAvailable));
  }

  auto source = co_await admin::list_all_groups(host_.source());
  if (!source) co_return std::unexpected(std::move(source.error()));
  for (client::Error& error : source->errors) pass.on_source_error(std::move(error));
  auto local = co_await admin::list_all_groups(host_.local());
  if (!local) {
    pass.on_local_error(std::move(local.error()));
    co_return pass.errors.result();
  }
  pass.local_groups = std::move(local->groups);
  co_await recall_copied_groups(pass, source->groups);
  // A group whose coordinator has just moved may be in no broker's list.
  for (const auto& [name, history] : histories_) {
    if (!source->errors.empty() || find_listed(source->groups, name) != nullptr) continue;
    pass.source_groups.push_back(
        {.name = name, .type = std::string(history.is_share ? admin::kShareGroupType : "")});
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
  co_return client::Try<void>();
}

// Descriptions are large, so those of groups with members are a few seconds old.
io::Task<void> GroupSync::count_members(Pass& pass) {
  std::vector<admin::ListedGroup> active;
  for (const admin::ListedGroup& group : pass.source_groups) {
    if (group.state != "Empty" && group.coordinator >= 0) {
      active.push_back(group);
    } else if (const auto history = histories_.find(group.name); history != histories_.end()) {
      history->second.source_members = 0;
    }
  }
  std::erase_if(active_,
                [&](const auto& each) { return find_listed(active, each.first) == nullptr; });
  const base::Instant now = host_.source().now();
  if (active.empty() || (members_counted_at_ && now - *members_counted_at_ < kTopicPassInterval))
    co_return;
  members_counted_at_ = now;
  std::ranges::partition(active, [&](const auto& each) { return histories_.contains(each.name); });
  active.resize(std::min(active.size(), kReportedGroupsMax));
  const auto described = co_await admin::describe_groups(host_.source(), active);
  const meta::ImagePtr image = host_.image_for(pass.link);
  for (std::size_t i = 0; i < active.size() && image != nullptr; ++i) {
    if (!described[i]) continue;
    const std::string& name = active[i].name;
    histories_[name].source_members = static_cast<std::int32_t>(described[i]->members.size());
    active_.erase(name);
    for (const admin::Member& member : described[i]->members) {
      for (const auto& [topic, indexes] : member.assignment) {
        if (is_topic_of(pass.link, image->topic(topic))) active_[name].insert(topic);
      }
    }
  }
}

void GroupSync::finish(Pass& pass) {
  report_ = {.group_count = static_cast<std::int32_t>(pass.followed.size()),
             .skipped = std::move(pass.skipped),
             .held = std::move(pass.held)};
  last_pass_began_ = pass.began;
  std::set<std::string>& awaiting = report_.topics_awaiting_transactions;
  for (const FollowedGroup& group : pass.followed)
    awaiting.insert(group.awaits_transactions_on.begin(), group.awaits_transactions_on.end());
  for (FollowedGroup& group : pass.followed) {
    for (const std::string& topic : group.behind_on) awaiting.erase(topic);
    group.behind_on.merge(group.awaits_transactions_on);
    group.source_members = histories_[group.name].source_members;
    if (!group.behind_on.empty()) ++report_.behind_count;
  }
  std::erase_if(histories_, [&](const auto& each) {
    if (std::ranges::binary_search(pass.followed, each.first, {}, &FollowedGroup::name))
      return false;
    history_count_ -= each.second.offsets.size();
    return true;
  });
  std::erase_if(pass.followed,
                [](const auto& each) { return each.is_held && each.behind_on.empty(); });
  report_.groups = reported_groups(std::move(pass.followed));
}

}  // namespace broker
