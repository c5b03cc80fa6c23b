// Follows the offsets of a few hundred groups, which is one step of a pass of GroupSync. It reads
// the source's offsets, then those here, then the mirrors' ends, and commits what differs.
#include <algorithm>
#include <utility>

#include "broker/link/sync/group_pass.h"

namespace broker {
namespace {

FollowedOffset as_followed(const client::CommittedOffset& offset) {
  return {offset.offset, offset.leader_epoch, offset.metadata};
}

// Nothing is written for an offset that is the same on both sides, so its limit is not needed.
bool has_same_offset(const GroupOffsets& here, const client::TopicPartition& partition,
                     const client::CommittedOffset& source) {
  const auto found = here.committed.find(partition);
  return found != here.committed.end() && as_followed(found->second) == as_followed(source);
}

std::int32_t unclean_epoch_of(const meta::Image& image, const client::TopicPartition& partition) {
  const meta::Partition* state = image.partition(partition.first, partition.second);
  return state != nullptr ? state->unclean_leader_epoch.value() : 0;
}

bool is_foreign_partition(const meta::Mirror& mirror, const ListedTopic& source,
                          std::int32_t index) {
  if (source.error != wire::ErrorCode::kNone)
    return source.error == wire::ErrorCode::kUnknownTopicOrPartition || is_denied(source.error);
  return !is_same_topic(mirror, source.id) ||
         std::cmp_greater_equal(index, source.partitions.size());
}

// A group may have committed an offset that the source's log has not reached, or has lost.
bool is_beyond_source(const OffsetAnswers& ends, const client::TopicPartition& partition,
                      std::int64_t offset) {
  const auto end = ends.find(partition);
  return end != ends.end() && end->second && offset > *end->second;
}

// It is false too if the source's end is not known.
bool is_within_source(const OffsetAnswers& ends, const client::TopicPartition& partition,
                      std::int64_t offset) {
  const auto end = ends.find(partition);
  return end != ends.end() && end->second && offset <= *end->second;
}

// An empty mirror goes back below the source's log start offset if that lies inside a batch.
bool may_be_at_source_start(const OffsetAnswers& starts, const client::TopicPartition& partition,
                            std::int64_t offset) {
  const auto start = starts.find(partition);
  return start != starts.end() && (!start->second || offset <= *start->second);
}

std::string why_held(const client::TopicPartition& partition, const client::CommittedOffset& source,
                     std::int64_t here) {
  return "Its offset " + std::to_string(source.offset) + " in " + partition.first + "-" +
         std::to_string(partition.second) +
         " has a leader epoch that ends earlier, so it stays at " + std::to_string(here) +
         " here. If the source has lost no records, seek there with --shift-by 0.";
}

}  // namespace

io::Task<void> GroupSync::follow(Pass& pass, std::vector<admin::ListedGroup> listed) {
  auto offsets = co_await read_group_offsets(host_.source(), listed);
  meta::ImagePtr image = host_.image_for(pass.link);
  if (image == nullptr) co_return;
  std::vector<Group> groups = select(pass, *image, std::move(listed), std::move(offsets));
  co_await read_local(pass, groups);
  const auto limits = co_await read_limits(pass, groups);
  image = host_.image_for(pass.link);
  if (image == nullptr) co_return;
  if (!limits) pass.errors.add(limits.error());
  for (Group& group : groups) {
    if (!group.here) continue;
    if (limits) {
      decide(pass, *image, *limits, group);
      group.add_offsets_for_unstable(*image);
      remove_gone_offsets(*limits, group);
      group.report_kept_offsets(pass, *limits);
      group.bound_repeats(*limits);
    } else {
      group.mark_all_behind();
    }
  }
  co_await await_results(pass, image, groups);
  co_await commit(pass, groups);
  for (Group& group : groups) {
    report_first_offsets(pass, group);
    if (group.has_failed_configs) group.mark_all_behind();
    pass.followed.push_back(std::move(group.status));
  }
  if (pass.lacks_first_offsets) co_await report_groups_ahead(pass);
}

void GroupSync::Group::add_differences(client::Positions& largest,
                                       client::Positions& largest_here) const {
  for (const auto& [partition, offset] : source.committed) {
    if (!here || has_same_offset(*here, partition, offset)) continue;
    largest[partition] = std::max(largest[partition], offset.offset);
    if (const auto at = here->committed.find(partition); at != here->committed.end())
      largest_here[partition] = std::max(largest_here[partition], at->second.offset);
  }
  for (const client::TopicPartition& partition : gone) largest.try_emplace(partition);
  for (const client::TopicPartition& partition : kept) largest.try_emplace(partition);
  for (const client::TopicPartition& partition : unbounded) largest[partition] = INT64_MAX;
}

io::Task<client::Try<GroupSync::Limits>> GroupSync::read_limits(Pass& pass,
                                                                const std::vector<Group>& groups) {
  client::Positions largest;
  client::Positions largest_here;
  for (const Group& group : groups) group.add_differences(largest, largest_here);
  std::set<std::string> topics;
  for (const auto& [partition, offset] : largest) topics.insert(partition.first);
  Limits limits;
  if (topics.empty()) co_return limits;
  // The topics' IDs are read after the offsets, so those cannot be of a topic that is newer.
  std::vector<std::string> names(topics.begin(), topics.end());
  const auto listing = co_await read_topics(host_.source(), std::move(names));
  if (!listing) co_return std::unexpected(listing.error());
  const meta::ImagePtr image = host_.image_for(pass.link);
  if (image == nullptr) co_return std::unexpected(client::cancelled());
  if (auto why = why_wrong_source(pass.link, listing->cluster_id, image->cluster_id().to_string()))
    co_return std::unexpected(client::Error{.what = std::move(*why), .retriable = false});
  std::set<client::TopicPartition> partitions;
  for (const auto& [partition, offset] : largest) {
    const ListedTopic* source = listing->find(partition.first);
    const meta::Topic* here = followed_topic(pass.link, *image, partition);
    if (source == nullptr || here == nullptr) continue;
    if (is_foreign_partition(*here->mirror, *source, partition.second)) {
      limits.foreign.insert(partition);
    } else if (source->error == wire::ErrorCode::kNone) {
      partitions.insert(partition);
    }
  }
  client::FirstError errors;
  limits.here = co_await read_offset_limits(host_.local(), image, std::move(partitions), &errors);
  if (!errors.result()) pass.on_local_error(errors.result().error());
  co_await limit_to_shared_records(host_, image, &*listing, &limits.here, &pass.errors);
  co_await read_ended_epochs(pass, image, &*listing, groups, limits);
  std::vector<OffsetQuestion> ends;
  std::vector<OffsetQuestion> starts;
  for (const auto& [partition, limit] : limits.here) {
    const auto& leaders = listing->find(partition.first)->partitions;
    const auto index = static_cast<std::size_t>(partition.second);
    if (largest[partition] <= limit.end || index >= leaders.size()) continue;
    ends.push_back({partition, leaders[index], client::kLatest});
    if (!limit.is_final && largest_here[partition] > limit.end)
      starts.push_back({partition, leaders[index], client::kEarliest});
  }
  // An offset is lowered only to the high watermark of a leader that has not been replaced.
  for (const auto& each : co_await unconfirmed_leaders(host_, pass.link, image, starts))
    limits.here.erase(each);
  limits.source_ends = co_await read_offsets(host_.source(), std::move(ends));
  limits.source_starts = co_await read_offsets(host_.source(), std::move(starts));
  co_return limits;
}

// On a partition that has never dropped records here, a group gets the offset that it has at the
// source. Both logs are asked, because the source forgets the epochs of records that it deletes.
io::Task<void> GroupSync::read_ended_epochs(Pass& pass, meta::ImagePtr image,
                                            const TopicListing* source,
                                            const std::vector<Group>& groups, Limits& limits) {
  std::vector<OffsetQuestion> theirs;
  std::vector<OffsetQuestion> ours;
  for (const Group& group : groups) {
    for (const auto& [partition, offset] : group.source.committed) {
      const auto limit = limits.here.find(partition);
      const std::int32_t epoch = offset.leader_epoch;
      if (limit == limits.here.end() || epoch < 0 || unclean_epoch_of(*image, partition) == 0)
        continue;
      const ListedTopic::Partition& leader =
          source->find(partition.first)->partitions.at(static_cast<std::size_t>(partition.second));
      const meta::Partition& here = *image->partition(partition.first, partition.second);
      if (epoch < leader.leader_epoch) theirs.push_back({partition, leader, epoch});
      if (epoch < limit->second.last_epoch)
        ours.push_back({partition, {here.leader.value(), here.leader_epoch.value()}, epoch});
    }
  }
  const auto keep_lowest = [&](const EpochEnds& ends) {
    for (const auto& [asked, end] : ends) {
      if (end) {
        std::int64_t& lowest = limits.epoch_ends.try_emplace(asked, *end).first->second;
        lowest = std::min(lowest, *end);
      } else if (limits.here.erase(asked.first) > 0) {
        pass.errors.add(end.error());
      }
    }
  };
  keep_lowest(co_await read_many_epoch_ends(host_.source(), std::move(theirs)));
  keep_lowest(co_await read_many_epoch_ends(host_.local(), std::move(ours)));
}

void GroupSync::decide(Pass& pass, const meta::Image& image, const Limits& limits, Group& group) {
  History& histories = histories_[group.status.name];
  OffsetHistory::Sighting sighting{.has_had_members = histories.has_had_members,
                                   .now = host_.local().now(),
                                   .renew_after = renewal_interval()};
  for (const auto& [partition, source] : group.source.committed) {
    const std::string& topic = partition.first;
    if (limits.foreign.contains(partition) || !followed_topic(pass.link, image, partition))
      continue;
    const auto limit = limits.here.find(partition);
    // If a takeover's resync has ended during this pass, the next would lower what this one writes.
    const bool awaits_lowering = dropped_from_.contains(topic) && image.topic(topic)->is_mirror();
    const bool has_limit = limit != limits.here.end() && !awaits_lowering;
    const bool is_resyncing = image.topic(topic)->mirror->state == meta::MirrorState::kResyncing;
    if (is_resyncing || group.here->unstable.contains(partition) ||
        (!has_limit && !has_same_offset(*group.here, partition, source))) {
      group.status.behind_on.insert(topic);
      continue;
    }
    const auto committed = group.here->committed.find(partition);
    const bool has_offset = committed != group.here->committed.end();
    const FollowedOffset here = has_offset ? as_followed(committed->second) : FollowedOffset();
    OffsetHistory forgotten;
    OffsetHistory& history = remember(histories, partition, forgotten);
    if (has_limit) group.hold_back(pass, limits, partition, history, here.offset);
    FollowedOffset wanted =
        has_limit ? clamped_offset(as_followed(source), limit->second) : as_followed(source);
    // The records below the limit may be replacements, which the group has never read.
    if (has_offset && here.offset < wanted.offset && wanted.offset < source.offset &&
        !is_within_source(limits.source_ends, partition, source.offset)) {
      wanted = here;
    }
    if (wanted.offset < std::min(here.offset, source.offset) &&
        may_be_at_source_start(limits.source_starts, partition, here.offset)) {
      group.status.behind_on.insert(topic);
      continue;
    }
    const bool is_short = wanted.offset < source.offset && here.offset < source.offset &&
                          !limit->second.is_final &&
                          !is_beyond_source(limits.source_ends, partition, source.offset);
    if (is_short && group.awaits_first_copy(pass.link, image, partition))
      group.mark_provisional(wanted);
    sighting.here = has_offset ? &here : nullptr;
    sighting.wanted = &wanted;
    sighting.is_promoted = !image.topic(topic)->is_mirror();
    sighting.is_marked = group.here->followed.contains(partition);
    // Workers need not be members, so only the mark shows that none has been here.
    if (group.status.is_share) sighting.has_had_members = !sighting.is_marked;
    sighting.unclean_epoch = unclean_epoch_of(image, partition);

    const OffsetHistory::Step step = group.take_step(partition, history, sighting);
    const bool follows = step == OffsetHistory::Step::kCommit || step == OffsetHistory::Step::kWait;
    const bool is_lowered = follows && wanted.offset < here.offset;
    if (!follows && here.offset != wanted.offset) group.status.has_moved = true;
    if (is_lowered || is_short) group.status.behind_on.insert(topic);
  }
}

// A source also has no offsets in a topic that it has deleted or hides, and those stay here.
void GroupSync::remove_gone_offsets(const Limits& limits, Group& group) {
  for (const client::TopicPartition& partition : group.gone) {
    if (limits.foreign.contains(partition) || !group.here) continue;
    group.status.behind_on.insert(partition.first);
    OffsetHistory forgotten;
    OffsetHistory& history = remember(histories_[group.status.name], partition, forgotten);
    if (limits.here.contains(partition) &&
        (history.confirm_absence(host_.local().now()) || &history == &forgotten))
      group.commits.push_back(
          {partition, FollowedOffset(), group.here->committed.at(partition).offset});
  }
}

// Only the user knows whether the deletion was a clean-up, or the group should start again.
void GroupSync::Group::report_kept_offsets(Pass& pass, const Limits& limits) {
  std::erase_if(kept, [&](const auto& each) { return limits.foreign.contains(each); });
  if (kept.empty()) return;
  status.has_moved = true;
  pass.skip(status.name,
            "The source has deleted offsets that stay here, because the group may have moved. If "
            "it has, exclude it. Otherwise delete it here.");
}

base::Duration GroupSync::renewal_interval() const {
  const std::chrono::minutes retention(host_.config().offsets_retention_minutes);
  return std::min<base::Duration>(kOffsetRenewalMax, base::Duration(retention) / 4);
}

void GroupSync::Group::hold_back(Pass& pass, const Limits& limits,
                                 const client::TopicPartition& partition, OffsetHistory& history,
                                 std::int64_t offset_here) {
  client::CommittedOffset& theirs = source.committed.at(partition);
  const auto epoch_end = limits.epoch_ends.find({partition, theirs.leader_epoch});
  if (epoch_end == limits.epoch_ends.end()) return;
  const auto held = history.within_epoch(as_followed(theirs), offset_here, epoch_end->second);
  if (held != theirs.offset && !std::exchange(status.is_held, true))
    pass.skip(status.name, why_held(partition, theirs, held));
  theirs.offset = held;
}

OffsetHistory::Step GroupSync::Group::take_step(const client::TopicPartition& partition,
                                                OffsetHistory& history,
                                                const OffsetHistory::Sighting& sighting) {
  const OffsetHistory::Step step = history.decide(sighting);
  const std::int64_t expected = sighting.here != nullptr ? sighting.here->offset : -1;
  if (step == OffsetHistory::Step::kCommit) {
    history.on_commit(*sighting.wanted);
    commits.push_back({partition, *sighting.wanted, expected});
  } else if (step == OffsetHistory::Step::kRenew && sighting.here != nullptr && !status.is_share) {
    commits.push_back({partition, *sighting.here, expected, history.is_own()});
  }
  return step;
}

OffsetHistory& GroupSync::remember(History& group, const client::TopicPartition& partition,
                                   OffsetHistory& otherwise) {
  if (const auto known = group.offsets.find(partition); known != group.offsets.end())
    return known->second;
  if (history_count_ >= kRememberedOffsetsMax) return otherwise;
  ++history_count_;
  return group.offsets[partition];
}

}  // namespace broker
