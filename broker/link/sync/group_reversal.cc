// GroupSync: how it lowers offsets after a reverse link has taken topics over.
#include <algorithm>
#include <tuple>
#include <utility>

#include "broker/link/core/promotion_query.h"
#include "broker/link/sync/group_pass.h"
#include "common/meta/link_pattern.h"

namespace broker {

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
  auto local = co_await admin::list_all_groups(host_.local());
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
      if (group.listed_here->state != "Empty" && !std::exchange(group.commits, {}).empty()) {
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
// dropped.
io::Task<void> GroupSync::align_with_source(Pass& pass, std::vector<Group>& groups) {
  const meta::ImagePtr image = host_.image_for(pass.link);
  std::vector<admin::ListedGroup> asked;
  // Each has its group's index in `asked`.
  std::vector<std::tuple<std::size_t, const Group*, Group::Commit*>> commits;
  std::set<client::TopicPartition> partitions;
  std::vector<OffsetQuestion> questions;
  for (Group& group : groups) {
    if (!meta::follows_group(pass.link, group.status.name)) continue;
    const std::size_t index = asked.size();
    for (Group::Commit& commit : group.commits) {
      // After a failover, the lowering must not wait for the source.
      const auto& [topic, number] = commit.partition;
      if (image->partition(topic, number) == nullptr || !image->topic(topic)->is_mirror()) continue;
      if (asked.size() == index)
        asked.push_back({.name = group.status.name, .type = group.listed_here->type});
      commits.emplace_back(index, &group, &commit);
      if (partitions.insert(commit.partition).second)
        questions.push_back(question_here(*image, commit.partition, client::kEarliest));
    }
  }
  const auto sources = co_await read_group_offsets(host_.source(), std::move(asked));
  const auto limits =
      co_await read_offset_limits(host_.local(), image, std::move(partitions), &pass.errors);
  const OffsetAnswers starts = co_await read_offsets(host_.local(), std::move(questions));
  std::set<const Group::Commit*> adopted;
  for (const auto& [index, group, commit] : commits) {
    const auto& source = sources[index];
    if (!source && is_denied(source.error())) continue;
    const client::TopicPartition& partition = commit->partition;
    if (!source || !limits.contains(partition) || !starts.at(partition)) {
      if (!source) pass.errors.add(source.error());
      pass.on_local_error(
          {.what = "the end of " + partition.first + " is not known", .retriable = true});
      if (group->here->committed.at(partition).leader_epoch < 0)
        commit->offset.offset = commit->expected;
      commit->is_own = false;  // With the link's mark, the next pass would take it for aligned.
    } else if (source->unstable.contains(partition)) {
      adopted.insert(commit);  // With the link's mark, it follows when the source's is stable.
      histories_[group->status.name].unaligned.insert(partition);
    } else if (group->align(*commit, *source, *starts.at(partition), limits.at(partition).end)) {
      adopted.insert(commit);
    }
  }
  for (Group& group : groups) {
    std::erase_if(group.commits, [&](const auto& each) {
      return each.offset.offset >= each.expected && !adopted.contains(&each);
    });
  }
}

bool GroupSync::Group::align(Commit& commit, const GroupOffsets& theirs, std::int64_t start,
                             std::int64_t end) const {
  const auto at_source = theirs.committed.find(commit.partition);
  std::int64_t& offset = commit.offset.offset;
  if (at_source == theirs.committed.end()) {
    // Nothing tells which results the source has. A share group's start has no metadata, so with
    // the link's mark it would be reported as one that the source has deleted.
    commit.offset = {.offset = std::min(offset, start),
                     .metadata = std::string(kRewoundOffsetMetadata)};
    commit.is_own = !status.is_share;
    return status.is_share;
  }
  // An offset without a leader epoch may be one that the link has written since the takeover. It is
  // lowered no further than to where following the source would put it.
  if (here->committed.at(commit.partition).leader_epoch < 0) offset = std::max(offset, end);
  offset = std::min(offset, at_source->second.offset);
  // The results of jobs that are finished above a share group's start may be dropped too.
  if (status.is_share && !here->followed.contains(commit.partition)) {
    offset = std::min(offset, commit.expected);
    return true;
  }
  // An equal offset needs the link's mark too, or it would not follow a later reset.
  if (listed_here->state == "Empty")
    return at_source->second.offset == commit.expected &&
           !here->followed.contains(commit.partition);
  // Members from before the takeover must not make a group that is behind count as moved.
  return at_source->second.offset > commit.expected;
}

// A lowered offset is the link's own, so it then follows the source's in both directions.
void GroupSync::adopt_lowered_offsets(const Group& group) {
  const admin::ListedGroup& listed = *group.listed_here;
  for (const auto& [partition, lowered, expected, is_own, is_replay] : group.commits) {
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

io::Task<void> GroupSync::await_results_of_lowered(Pass& pass) {
  const meta::ImagePtr image = host_.image_for(pass.link);
  if (has_results_of_lowered() || image == nullptr || !has_lowered_all(pass.link, *image))
    co_return;
  if (pass.link.groups.empty() || !pass.link.reverse) {
    reversal_look_ = 0;
    co_return;
  }
  const auto is_aligned = [](const auto& each) { return each.second.unaligned.empty(); };
  if (!std::ranges::all_of(histories_, is_aligned)) co_return;
  reversal_look_ = std::min(reversal_look_, barrier_.last_look() + 1);
  co_await look_at_ends(pass);
}

}  // namespace broker
