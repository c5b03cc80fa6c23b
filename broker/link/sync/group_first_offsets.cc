// Decides which offsets of a step of GroupSync are provisional, and reports the groups that it
// leaves without an offset.
#include <algorithm>
#include <cstddef>

#include "broker/group/offsets/repeat.h"
#include "broker/link/core/promotion_query.h"
#include "broker/link/core/repeated_records.h"
#include "broker/link/sync/group_pass.h"
#include "common/base/level.h"

namespace broker {
namespace {

bool has_real_offset(const GroupOffsets& here, const client::TopicPartition& partition) {
  const auto found = here.committed.find(partition);
  return found != here.committed.end() &&
         !found->second.metadata.starts_with(kProvisionalOffsetMetadata);
}

}  // namespace

// A share group goes on at the first record that is left anyway.
void GroupSync::Group::mark_provisional(FollowedOffset& offset) const {
  std::string& metadata = offset.metadata;
  if (!status.is_share && !metadata.starts_with(kProvisionalOffsetMetadata) &&
      metadata != kRewoundOffsetMetadata)
    metadata.insert(0, kProvisionalOffsetMetadata);
}

// A busy group may always be a little ahead of a mirror that has caught up.
bool GroupSync::Group::awaits_first_copy(const meta::Link& link, const meta::Image& image,
                                         const client::TopicPartition& partition) const {
  return here && !has_real_offset(*here, partition) &&
         (image.level() < base::kLossLevel || image.link(link.name)->groups_ahead_since != 0);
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
    commits.push_back(
        {partition, {.offset = 0, .metadata = std::string(kProvisionalOffsetMetadata)}});
  }
  std::ranges::sort(commits, {}, &Commit::partition);
}

// A client that has got a provisional offset does not notice that the source had deleted the
// group's own. The repeat that shows this keeps its unknown end until the loss is stored, and then
// holds the group at the first copied record until it has read that.
void GroupSync::report_lost_places(const meta::Image& image, Group& group) {
  if (!group.here) return;
  for (const auto& [partition, ours] : group.here->committed) {
    const auto theirs = group.source.committed.find(partition);
    const auto start = group.here->repeat_starts.find(partition);
    const meta::Topic* topic = image.topic(partition.first);
    if (ours.repeat_end != group::Repeat::kUnknownEnd || theirs == group.source.committed.end() ||
        topic == nullptr)
      continue;
    const std::int64_t place = std::max(theirs->second.offset, theirs->second.repeat_end);
    const bool has_got_place = start != group.here->repeat_starts.end() && start->second == place;
    const std::int64_t first = first_copied_offset(*topic, partition.second);
    if (has_got_place || place >= first) continue;
    group.repeat_ends.erase(partition);
    std::erase(group.unbounded, partition);
    const bool is_stored = host_.record(
        {.kind = meta::LossKind::kApplication,
         .application = group.status.name,
         .message = "The source had deleted records of " + partition.first +
                    " that this group had not read, before the link began to copy. A client asked "
                    "for its offset before the link knew it, so the group goes on at the first "
                    "copied record without an error. Check its output. If nobody uses the group, "
                    "delete it."});
    if (is_stored) {
      group.repeat_ends[partition] = first + 1;
    } else {
      group.here->unstable.insert(partition);  // A commit would move the repeat's start.
    }
  }
}

void GroupSync::report_first_offsets(Pass& pass, Group& group) {
  if (group.lacks_first_offset() && !group.status.is_held) {
    pass.lacks_first_offsets = true;
    pass.skip(group.status.name,
              "It may have no offset here yet in a partition, where its consumers would not start "
              "at the source's offset.");
    if (ahead_since_ == 0) is_ahead_unreported_ = true;
  }
  if (group.has_members) group.report_only_first_offsets();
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
