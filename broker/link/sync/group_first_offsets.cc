// Finds the partitions in which a step of GroupSync leaves a group without an offset, or with a
// provisional one, and reports them.
#include <algorithm>
#include <cstddef>

#include "broker/link/core/promotion_query.h"
#include "broker/link/sync/group_pass.h"

namespace broker {
namespace {

bool has_real_offset(const GroupOffsets& here, const client::TopicPartition& partition) {
  const auto found = here.committed.find(partition);
  return found != here.committed.end() && found->second.metadata != kProvisionalOffsetMetadata;
}

}  // namespace

// A group that has not moved may start at an earlier offset, once that is within the source's log.
// A share group needs no provisional start, because it goes on at the first record that is left.
void GroupSync::Group::find_unstarted(const meta::Image& image, const Limits& limits,
                                      bool has_had_members) {
  if (!here || status.is_share) return;
  const bool has_moved = has_had_members || here->followed.size() < here->committed.size();
  for (const auto& [partition, offset] : source.committed) {
    const meta::Topic* topic = image.topic(partition.first);
    const auto limit = limits.here.find(partition);
    if (topic == nullptr || !topic->mirror || topic->mirror->is_promoted() ||
        limit == limits.here.end() || has_real_offset(*here, partition))
      continue;
    const auto& firsts = topic->mirror->first_offsets;
    const auto index = static_cast<std::size_t>(partition.second);
    if (has_moved || (index < firsts.size() && limit->second.end < firsts[index]))
      unstarted.insert(partition);
  }
}

// A transaction may hide the source's offset for long, and a failover needs some offset meanwhile.
void GroupSync::Group::add_offsets_for_unstable(const meta::Image& image) {
  if (!here || status.is_share || source.unstable.empty()) return;
  for (const client::TopicPartition& partition : source.unstable) {
    const meta::Topic* topic = image.topic(partition.first);
    const auto index = static_cast<std::size_t>(partition.second);
    if (here->committed.contains(partition) || topic == nullptr || !topic->mirror ||
        topic->mirror->state != meta::MirrorState::kMirroring ||
        index >= topic->mirror->first_offsets.size())
      continue;
    unstarted.insert(partition);
    commits.push_back(
        {partition, {.offset = 0, .metadata = std::string(kProvisionalOffsetMetadata)}});
  }
  std::ranges::sort(commits, {}, &Commit::partition);
}

void GroupSync::Group::mark_provisional(const client::TopicPartition& partition, bool is_short,
                                        FollowedOffset& wanted) const {
  if (is_short && unstarted.contains(partition)) {
    wanted.metadata = kProvisionalOffsetMetadata;
  } else if (wanted.metadata == kProvisionalOffsetMetadata) {
    wanted.metadata.clear();
  }
}

void GroupSync::report_first_offsets(Pass& pass, Group& group) {
  const bool lacks_offset = group.lacks_first_offset() && !group.status.is_held;
  const auto provisional = group.provisional_partition();
  if (lacks_offset) {
    pass.lacks_first_offsets = true;
    pass.skip(group.status.name,
              "It may have no offset here yet in a partition, where its consumers wait for one or "
              "start by their auto.offset.reset.");
  } else if (provisional) {
    pass.has_provisional_offsets = true;
    pass.skip(group.status.name, "Its consumers of " + provisional->first +
                                     (group.source.unstable.contains(*provisional)
                                          ? " wait until its transaction at the source has ended."
                                          : " wait until the mirrors have caught up.") +
                                     " To go on sooner, stop them and run `moldau group seek`.");
  }
  if ((lacks_offset || provisional) && ahead_since_ == 0) is_ahead_unreported_ = true;
  if (group.has_members) group.report_only_first_offsets();
}

std::optional<client::TopicPartition> GroupSync::Group::provisional_partition() const {
  if (!here) return std::nullopt;
  std::set<client::TopicPartition> left = unstarted;
  // The step may have left a partition out, as it does for an unstable offset.
  for (const auto& [partition, offset] : here->committed) {
    if (offset.metadata == kProvisionalOffsetMetadata &&
        (source.unstable.contains(partition) || status.behind_on.contains(partition.first)))
      left.insert(partition);
  }
  for (const Commit& each : commits) {
    if (each.offset.metadata == kProvisionalOffsetMetadata) {
      left.insert(each.partition);
    } else if (!has_failed_commit) {
      left.erase(each.partition);
    }
  }
  return left.empty() ? std::nullopt : std::optional(*left.begin());
}

bool GroupSync::Group::lacks_first_offset() const {
  if (!here) return true;
  std::set<client::TopicPartition> lacking = source.unstable;
  for (const auto& [partition, offset] : source.committed) {
    if (status.behind_on.contains(partition.first) ||
        status.awaits_transactions_on.contains(partition.first))
      lacking.insert(partition);
  }
  for (const Commit& each : commits) {
    if (!has_failed_commit) lacking.erase(each.partition);
  }
  return std::ranges::any_of(lacking,
                             [&](const auto& each) { return !here->committed.contains(each); });
}

void GroupSync::Group::report_only_first_offsets() {
  if (!here) return;
  std::set<std::string> lacking;
  for (const auto& [partition, offset] : source.committed) {
    if (!has_real_offset(*here, partition)) lacking.insert(partition.first);
  }
  for (std::set<std::string>* topics : {&status.behind_on, &status.awaits_transactions_on})
    std::erase_if(*topics, [&](const std::string& topic) { return !lacking.contains(topic); });
  for (const client::TopicPartition& partition : source.unstable) {
    if (!has_real_offset(*here, partition))
      (status.is_share ? status.behind_on : status.awaits_transactions_on).insert(partition.first);
  }
}

}  // namespace broker
