// Lists the groups of a pass, paces its steps, and makes its report. group_steps.cc has the steps.
#include "broker/link/sync/group_sync.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "broker/link/sync/group_pass.h"
#include "common/base/mutant.h"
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
  // Otherwise the last complete pass's report stays, so that a promotion overlooks no group.
  if (pass.is_complete) {
    co_await count_members(pass);
    finish(pass);
  }
  co_return Outcome{.is_complete = pass.is_complete, .result = pass.errors.result()};
}

bool GroupSync::has_lowered_all(const meta::Link& link, const meta::Image& image) const {
  return std::ranges::none_of(
      dropped_from_, [&](const auto& each) { return is_topic_of(link, image.topic(each.first)); });
}

// An offset that points into dropped records would skip those that replace them. That holds for
// every group here, whether or not the link follows it and the source has an offset for it, and
// also after a failover.
io::Task<client::Try<void>> GroupSync::lower_dropped_offsets(Pass& pass) {
  const meta::ImagePtr image = host_.image_for(pass.link);
  if (image == nullptr) co_return std::unexpected(client::cancelled());
  std::set<std::string> topics;
  for (const auto& [name, dropped] : dropped_from_) {
    const meta::Topic* topic = image->topic(name);
    if (is_topic_of(pass.link, topic) && topic->mirror->state != meta::MirrorState::kResyncing) {
      topics.insert(name);
    }
  }
  if (topics.empty()) co_return client::Try<void>();
  auto local = co_await admin::list_groups(host_.local());
  if (!local || !local->errors.empty()) {
    pass.on_local_error(local ? local->errors.front() : local.error());
    co_return pass.errors.result();
  }
  for (auto first = local->groups.begin(); first != local->groups.end();) {
    const auto count = std::min(local->groups.end() - first, std::ptrdiff_t{kGroupsPerStepMax});
    const std::vector<admin::ListedGroup> step(first, first + count);
    first += count;
    auto offsets = co_await read_group_offsets(host_.local(), step, OffsetView::kStored);
    if (host_.image_for(pass.link) == nullptr) co_return std::unexpected(client::cancelled());
    std::vector<Group> groups;
    for (std::size_t i = 0; i < step.size(); ++i) {
      if (offsets[i]) {
        groups.push_back(lowered_group(step[i], std::move(*offsets[i]), topics));
      } else {
        pass.on_local_error(std::move(offsets[i].error()));
      }
    }
    co_await align_with_source(pass, groups);
    for (Group& group : groups) {
      // The members may be dead ones, whose sessions have begun again with their coordinator.
      if (group.listed_here->state != "Empty" && !std::exchange(group.commits, {}).empty() &&
          !MUTANT("link-reverses-past-members")) {
        pass.on_local_error({.what = "the offsets of group " + group.status.name +
                                     " are outdated, so stop its consumers",
                             .retriable = true});
      }
      adopt_lowered_offsets(group);
    }
    co_await commit(pass, groups);
    for (const Group& group : groups) {
      if (group.status.behind_on.empty()) continue;
      pass.on_local_error({.what = "the offsets of group " + group.status.name + " are changing",
                           .retriable = true});
    }
  }
  if (!pass.errors.result()) co_return pass.errors.result();
  for (const std::string& topic : topics) dropped_from_.erase(topic);
  co_return client::Try<void>();
}

GroupSync::Group GroupSync::lowered_group(const admin::ListedGroup& listed, GroupOffsets offsets,
                                          const std::set<std::string>& topics) {
  Group group{.status = {.name = listed.name, .is_share = is_share_group(listed)},
              .listed_here = &listed};
  for (const auto& [topic, index] : offsets.unstable) {
    if (topics.contains(topic)) group.status.behind_on.insert(topic);
  }
  for (const auto& [partition, committed] : offsets.committed) {
    if (!topics.contains(partition.first)) continue;
    const auto& [ends, new_epoch] = dropped_from_.at(partition.first);
    if (committed.leader_epoch >= new_epoch) continue;  // The group has read the new records.
    const auto index = static_cast<std::size_t>(partition.second);
    if (index >= ends.size()) continue;
    // The link's own offsets follow the source down anyway.
    if (committed.offset <= ends[index] && offsets.followed.contains(partition)) continue;
    const FollowedOffset lowered{.offset = std::min(committed.offset, ends[index]),
                                 .metadata = committed.metadata};
    group.commits.push_back({partition, lowered, committed.offset});
  }
  group.here = std::move(offsets);
  return group;
}

// A followed group also goes back to the source's offset, because its results since then are
// dropped. An offset without a leader epoch may be one that the link has written since the
// takeover. It is lowered no further than to where following the source would put it.
io::Task<void> GroupSync::align_with_source(Pass& pass, std::vector<Group>& groups) {
  const meta::ImagePtr image = host_.image_for(pass.link);
  // After a failover, the lowering must not wait for the source.
  const auto may_be_followed = [&](const Group& group, const Group::Commit& commit) {
    const meta::Topic* topic = image->topic(commit.partition.first);
    return topic != nullptr && topic->is_mirror() &&
           meta::follows_group(pass.link, group.status.name);
  };
  std::vector<admin::ListedGroup> asked;
  std::vector<bool> has_members(groups.size());
  // Each has its index in `asked`, and whether its offset has a leader epoch.
  std::vector<std::tuple<std::size_t, Group::Commit*, bool>> commits;
  std::set<client::TopicPartition> partitions;
  for (Group& group : groups) {
    const std::size_t index = asked.size();
    has_members[index] = group.listed_here->state != "Empty";
    for (Group::Commit& commit : group.commits) {
      if (!may_be_followed(group, commit)) continue;
      if (asked.size() == index)
        asked.push_back({.name = group.status.name, .type = group.listed_here->type});
      commits.emplace_back(index, &commit,
                           group.here->committed.at(commit.partition).leader_epoch >= 0);
      partitions.insert(commit.partition);
    }
  }
  const auto sources = co_await read_group_offsets(host_.source(), std::move(asked));
  const auto limits =
      co_await read_offset_limits(host_.local(), image, std::move(partitions), &pass.errors);
  std::set<const Group::Commit*> adopted;
  for (const auto& [index, commit, has_epoch] : commits) {
    const auto& source = sources[index];
    if (!source && is_denied(source.error())) continue;
    const client::TopicPartition& partition = commit->partition;
    std::int64_t& offset = commit->offset.offset;
    if (!source) {
      pass.errors.add(source.error());
      if (!has_epoch) offset = commit->expected;
    } else if (!limits.contains(partition)) {
      pass.on_local_error(
          {.what = "the end of " + partition.first + " is not known", .retriable = true});
      if (!has_epoch) offset = commit->expected;
    } else if (source->unstable.contains(partition)) {
      adopted.insert(commit);  // With the link's mark, it follows when the source's is stable.
    } else if (source->committed.contains(partition)) {
      // Members from before the takeover must not make a group that is behind count as moved.
      if (has_members[index] && source->committed.at(partition).offset > commit->expected)
        adopted.insert(commit);
      if (!has_epoch) offset = std::max(offset, limits.at(partition).end);
      offset = std::min(offset, source->committed.at(partition).offset);
    }
  }
  for (Group& group : groups) {
    std::erase_if(group.commits, [&](const auto& each) {
      return each.offset.offset >= each.expected && !adopted.contains(&each);
    });
  }
}

// A lowered offset is the link's own, so it then follows the source's in both directions.
void GroupSync::adopt_lowered_offsets(const Group& group) {
  const admin::ListedGroup& listed = *group.listed_here;
  for (const auto& [partition, lowered, expected, is_own] : group.commits) {
    History& history = histories_[listed.name];
    history.is_share = is_share_group(listed);
    OffsetHistory forgotten;
    OffsetHistory& known = remember(history, partition, forgotten);
    known = OffsetHistory();
    known.on_commit(lowered);
    // read_local() disowns all offsets when it first learns that the group has had members.
    if (!listed.protocol.empty() && !std::exchange(history.has_had_members, true)) {
      for (auto& [other, offset] : history.offsets) {
        if (other != partition) offset.disown();
      }
    }
  }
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

  auto source = co_await admin::list_groups(host_.source());
  if (!source) co_return std::unexpected(std::move(source.error()));
  for (client::Error& error : source->errors) pass.on_source_error(std::move(error));
  auto local = co_await admin::list_groups(host_.local());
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
