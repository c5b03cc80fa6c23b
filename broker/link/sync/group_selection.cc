// Finds out which groups a pass of GroupSync follows, and reads their offsets here.
#include <algorithm>
#include <chrono>
#include <utility>

#include "broker/group/offsets/repeat.h"
#include "broker/link/core/promotion_query.h"
#include "broker/link/sync/group_pass.h"
#include "broker/link/sync/share_offsets.h"
#include "common/base/mutant.h"
#include "common/meta/link_pattern.h"

namespace broker {
namespace {

// A consumer group keeps the protocol of its members after they have left.
bool is_known_to_have_had_members(const admin::ListedGroup& group) {
  return group.state != "Empty" || (!is_share_group(group) && !group.protocol.empty());
}

// Returns the partitions whose offsets go when the source's do. Those of a promoted topic or of a
// group that has moved stay, because the source's are then deleted or expire as a matter of course.
std::vector<client::TopicPartition> removable_offsets(const meta::Link& link,
                                                      const meta::Image& image,
                                                      const GroupOffsets& here) {
  std::vector<client::TopicPartition> partitions;
  for (const auto& [partition, offset] : here.committed) {
    const meta::Topic* topic = image.topic(partition.first);
    // A share group gives this start to an added partition by itself.
    if (offset.offset == 0 && here.shared_topics.contains(partition.first) &&
        !here.followed.contains(partition))
      continue;
    if (!here.followed.contains(partition) || MUTANT("link-keeps-deleted-offsets")) return {};
    if (offset.metadata == kRewoundOffsetMetadata) continue;
    if (is_topic_of(link, topic) && topic->is_mirror()) partitions.push_back(partition);
  }
  return partitions;
}

std::vector<client::TopicPartition> lacking_in(const GroupOffsets& source,
                                               std::vector<client::TopicPartition> partitions) {
  std::erase_if(partitions, [&](const client::TopicPartition& each) {
    return source.committed.contains(each) || source.unstable.contains(each);
  });
  return partitions;
}

// Returns whether a consumer group needs the link even if the source lacks it. A repeat needs its
// end, and one may begin at any copied offset.
bool depends_on_link(const meta::Link& link, const meta::Image& image, const GroupOffsets& here) {
  return here.shared_topics.empty() && std::ranges::any_of(here.committed, [&](const auto& each) {
           const auto& [partition, offset] = each;
           const meta::Topic* topic = image.topic(partition.first);
           return is_topic_of(link, topic) && topic->is_mirror() &&
                  offset.metadata != kRewoundOffsetMetadata &&
                  (here.followed.contains(partition) ||
                   offset.repeat_end == group::Repeat::kUnknownEnd);
         });
}

// Returns whether anything is left.
bool keep_followed_topics(const meta::Link& link, const meta::Image& image, GroupOffsets& offsets) {
  const auto is_other = [&](const client::TopicPartition& partition) {
    return followed_topic(link, image, partition) == nullptr;
  };
  std::erase_if(offsets.committed, [&](const auto& each) { return is_other(each.first); });
  std::erase_if(offsets.unstable, is_other);
  std::erase_if(offsets.shared_topics, [&](const auto& topic) { return is_other({topic, 0}); });
  return !offsets.is_empty();
}

// A group with members follows the source only where they have neither committed nor got a job.
void drop_partitions_in_use(const GroupOffsets& here, GroupOffsets& source) {
  const auto is_in_use = [&](const client::TopicPartition& partition) {
    return here.unstable.contains(partition) || MUTANT("link-leaves-moved-groups") ||
           (here.committed.contains(partition) && !here.followed.contains(partition));
  };
  std::erase_if(source.committed, [&](const auto& each) { return is_in_use(each.first); });
  std::erase_if(source.unstable, is_in_use);
}

}  // namespace

const meta::Topic* followed_topic(const meta::Link& link, const meta::Image& image,
                                  const client::TopicPartition& partition) {
  const meta::Topic* topic = image.topic(partition.first);
  if (!is_topic_of(link, topic) || partition.second < 0) return nullptr;
  if (topic->mirror->state == meta::MirrorState::kFailedOver &&
      !MUTANT("link-follows-after-failover"))
    return nullptr;
  const bool was_mirrored = std::cmp_less(partition.second, topic->mirror->first_offsets.size());
  return was_mirrored || topic->is_mirror() ? topic : nullptr;
}

const admin::ListedGroup* find_listed(const std::vector<admin::ListedGroup>& groups,
                                      const std::string& name) {
  const auto found = std::ranges::lower_bound(groups, name, {}, &admin::ListedGroup::name);
  return found != groups.end() && found->name == name ? &*found : nullptr;
}

// The source may have deleted a group while no broker followed it. Its marks here tell of it.
io::Task<void> GroupSync::recall_copied_groups(Pass& pass,
                                               const std::vector<admin::ListedGroup>& listed) {
  std::vector<admin::ListedGroup> asked;
  // Most groups that have had members are this cluster's own, so they are read less often.
  constexpr std::chrono::seconds kRecallMovedInterval{10};
  const bool recalls_moved = pass.began >= recall_moved_at_;
  if (recalls_moved) recall_moved_at_ = pass.began + kRecallMovedInterval;
  for (const admin::ListedGroup& group : pass.local_groups) {
    const bool is_due =
        !is_known_to_have_had_members(group) || (recalls_moved && !is_share_group(group));
    if (is_due && !histories_.contains(group.name) && find_listed(listed, group.name) == nullptr &&
        meta::follows_group(pass.link, group.name)) {
      asked.push_back(group);
    }
  }
  const auto offsets = co_await read_group_offsets(host_.local(), asked, OffsetView::kStored);
  const meta::ImagePtr image = host_.image_for(pass.link);
  for (std::size_t i = 0; i < asked.size() && image != nullptr; ++i) {
    if (!offsets[i]) {
      pass.is_complete = false;
      pass.on_local_error(offsets[i].error());
    } else if (!removable_offsets(pass.link, *image, *offsets[i]).empty() ||
               depends_on_link(pass.link, *image, *offsets[i])) {
      histories_[asked[i].name].is_share = is_share_group(asked[i]);
    }
  }
}

std::vector<GroupSync::Group> GroupSync::select(Pass& pass, const meta::Image& image,
                                                std::vector<admin::ListedGroup> listed,
                                                std::vector<client::Try<GroupOffsets>> offsets) {
  std::vector<Group> groups;
  for (std::size_t i = 0; i < listed.size(); ++i) {
    const std::string& name = listed[i].name;
    if (!offsets[i]) {
      if (is_denied(offsets[i].error())) {
        pass.skip(name,
                  "The link's user needs the permission Describe on this group at the source.");
      } else {
        pass.on_source_error(std::move(offsets[i].error()));
      }
      continue;
    }
    const bool is_share = is_share_group(listed[i]);
    const admin::ListedGroup* here = find_listed(pass.local_groups, name);
    if (offsets[i]->is_unsupported) {
      pass.skip(name, "The source does not tell the offsets of share groups.");
      continue;
    }
    if (!keep_followed_topics(pass.link, image, *offsets[i]) && here == nullptr) continue;
    if (is_share && MUTANT("link-ignores-share-groups")) continue;
    if (here != nullptr && is_share_group(*here) != is_share) {
      pass.skip(name,
                "It is a share group in only one of the clusters. Delete it here, or exclude it.");
    } else if (is_share && !image.has_share_groups()) {
      pass.skip(name, "It is a share group, and this cluster has those turned off.");
    } else {
      groups.push_back({.status = {.name = name, .is_share = is_share},
                        .source = std::move(*offsets[i]),
                        .listed_here = here});
    }
  }
  return groups;
}

io::Task<void> GroupSync::read_local(Pass& pass, std::vector<Group>& groups) {
  std::vector<Group*> read;
  std::vector<admin::ListedGroup> asked;
  for (Group& group : groups) {
    FollowedGroup& status = group.status;
    const admin::ListedGroup* here = group.listed_here;
    History& history = histories_[status.name];
    history.is_share = status.is_share;
    std::erase_if(history.unaligned,
                  [&](const auto& each) { return !group.source.unstable.contains(each); });
    status.has_moved = group.has_members = here != nullptr && here->state != "Empty";
    if (here != nullptr) {
      if (status.has_moved || (is_known_to_have_had_members(*here) && !history.has_had_members)) {
        for (auto& [partition, offset] : history.offsets) offset.disown();
      }
      history.has_had_members = is_known_to_have_had_members(*here);
    }
    if (status.has_moved && status.is_share && group.source.is_empty()) continue;
    for (const auto& [topic, index] : group.source.unstable) {
      if (!status.has_moved)
        (status.is_share ? status.behind_on : status.awaits_transactions_on).insert(topic);
    }
    read.push_back(&group);
    asked.push_back({.name = status.name,
                     .type = std::string(status.is_share ? admin::kShareGroupType : ""),
                     .coordinator = here != nullptr ? here->coordinator : -1});
  }
  auto offsets = co_await read_group_offsets(host_.local(), std::move(asked), OffsetView::kStored);
  const meta::ImagePtr image = host_.image_for(pass.link);
  for (std::size_t i = 0; i < read.size() && image != nullptr; ++i) {
    Group& group = *read[i];
    if (!offsets[i]) pass.on_local_error(offsets[i].error());
    // A group that has offsets and was not listed may have had members.
    if (!offsets[i] || (group.listed_here == nullptr && !offsets[i]->committed.empty())) {
      if (group.source.is_empty()) pass.is_complete = false;
      group.mark_all_behind();
      continue;
    }
    add_missing_share_starts(pass.link, *image, *offsets[i], group.source);
    auto deleted = lacking_in(group.source, removable_offsets(pass.link, *image, *offsets[i]));
    // A worker that has got no job leaves no trace, so any share group may have moved.
    const bool may_have_moved = group.status.is_share || offsets[i]->has_commits ||
                                histories_[group.status.name].has_had_members;
    if (!group.has_members) (may_have_moved ? group.kept : group.gone) = std::move(deleted);
    group.here = std::move(*offsets[i]);
  }
  std::erase_if(groups, [&](const Group& each) {
    return each.source.is_empty() && each.gone.empty() && each.kept.empty() &&
           !(each.here && depends_on_link(pass.link, *image, *each.here));
  });
  for (Group& group : groups) {
    if (group.source.is_empty() && group.gone.empty()) group.status.has_moved = true;
    group.find_repeat_ends();
    report_lost_places(*image, group);
    std::erase_if(group.unbounded, [&](const auto& each) {
      return followed_topic(pass.link, *image, each) == nullptr;
    });
    if (group.has_members && group.here) drop_partitions_in_use(*group.here, group.source);
  }
}

}  // namespace broker
