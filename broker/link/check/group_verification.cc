// The phase of a verification that compares the offsets of groups.
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "broker/link/check/verification.h"
#include "broker/link/core/limits.h"
#include "broker/link/core/promotion_query.h"
#include "broker/link/sync/cluster_reads.h"
#include "broker/link/sync/group_pass.h"
#include "broker/link/sync/share_offsets.h"
#include "common/client/offsets.h"
#include "common/meta/link_pattern.h"

namespace broker {
namespace {

using client::Try;

// A partition in which a group is behind, unless this cluster does not have the records yet.
struct LaggingPosition {
  const std::string* group = nullptr;
  client::TopicPartition partition;
  GroupPosition position;
};

bool has_members(const admin::ListedGroup& group) {
  return group.coordinator >= 0 && group.state != "Empty" && group.state != "Dead";
}

// The listing of a side that lacks the group has no coordinator.
struct ComparedGroup {
  const admin::ListedGroup& listed_at_source;
  const admin::ListedGroup& listed_here;
  GroupOffsets source;
  const GroupOffsets& here;

  bool may_be_ahead(const meta::Topic& topic, const client::TopicPartition& partition) const {
    const bool is_at_source = source.committed.contains(partition);
    if (here.followed.contains(partition)) {
      const bool is_rewound = here.committed.contains(partition) &&
                              here.committed.at(partition).metadata == kRewoundOffsetMetadata;
      const bool was_used_here =
          here.has_commits || (!is_share_group(listed_here) && !listed_here.protocol.empty());
      const bool is_cleaned_up = was_used_here && source.is_empty();
      return !is_at_source && (is_rewound || is_cleaned_up || !topic.is_mirror() ||
                               here.followed.size() < here.committed.size());
    }
    // A group that the source lacks and the link has not copied is this cluster's own.
    return !topic.is_mirror() || !listed_here.protocol.empty() || listed_at_source.coordinator < 0;
  }
};

void compare_positions(const Verification& all, ComparedGroup group, VerifyLook& look,
                       std::vector<LaggingPosition>& lagging) {
  const auto image = all.call.node.image();
  const std::string& name = group.listed_here.name;
  const auto compared = [&](const client::TopicPartition& partition) {
    const bool is_selected = all.selects(partition.first) &&
                             image->partition(partition.first, partition.second) != nullptr;
    return is_selected ? followed_topic(all.call.link, *image, partition) : nullptr;
  };
  std::set<client::TopicPartition> unstable = group.source.unstable;
  unstable.insert(group.here.unstable.begin(), group.here.unstable.end());
  const bool is_share = is_share_group(group.listed_at_source);
  if (group.source.is_unsupported || (is_share && std::ranges::any_of(unstable, compared)))
    look.add_unreadable("group", name, {.what = "its start offsets are not available"});
  if (is_share != is_share_group(group.listed_here))
    look.found.push_back({{"group", name, "It is a share group in only one of the clusters."}});
  if (!has_members(group.listed_here))
    add_missing_share_starts(all.call.link, *image, group.here, group.source);
  std::map<client::TopicPartition, GroupPosition> positions;
  for (const auto& [partition, committed] : group.here.committed)
    positions[partition] = {.at_source = -1, .here = committed.offset};
  for (const auto& [partition, committed] : group.source.committed)
    positions[partition].at_source = committed.offset;
  for (auto& [partition, position] : positions) {
    const meta::Topic* topic = compared(partition);
    if (topic == nullptr || unstable.contains(partition)) continue;
    // A group that has moved keeps its own offsets, but it must have some.
    if (position.here && has_members(group.listed_here)) continue;
    position.may_be_ahead = group.may_be_ahead(*topic, partition);
    if (is_group_behind(position)) {
      lagging.push_back({&name, partition, position});
    } else {
      compare_group(name, partition.first + "-" + std::to_string(partition.second), position,
                    look.found);
    }
  }
}

io::Task<void> look_at_positions(const CheckCall& call, std::vector<LaggingPosition> lagging,
                                 VerifyLook& look) {
  const auto image = call.node.image();
  std::set<client::TopicPartition> asked;
  std::vector<OffsetQuestion> ends;
  std::vector<OffsetQuestion> promotions;
  for (const LaggingPosition& each : lagging) {
    const meta::Topic* topic = image->topic(each.partition.first);
    const meta::Partition* partition =
        image->partition(each.partition.first, each.partition.second);
    if (partition == nullptr || !topic->mirror || !asked.insert(each.partition).second) continue;
    const ListedTopic::Partition leader{partition->leader.value(), partition->leader_epoch.value()};
    if (topic->is_mirror()) {
      ends.push_back({each.partition, leader, client::kLatest});
    } else {
      promotions.push_back({each.partition, leader, topic->mirror->promoted_epoch.value() - 1});
    }
  }
  OffsetAnswers limits = co_await read_offsets(call.local(), std::move(ends));
  limits.merge(co_await read_epoch_ends(call.local(), std::move(promotions)));
  for (LaggingPosition& each : lagging) {
    const auto limit = limits.find(each.partition);
    if (limit == limits.end()) continue;
    if (!limit->second) {
      look.add_unreadable("group", *each.group, limit->second.error());
      continue;
    }
    each.position.copied_end = *limit->second;
    compare_group(*each.group, each.partition.first + "-" + std::to_string(each.partition.second),
                  each.position, look.found);
  }
}

// A group without a coordinator was not listed, and has no offsets.
io::Task<std::vector<Try<GroupOffsets>>> read_listed_offsets(client::Client& client,
                                                             std::vector<admin::ListedGroup> groups,
                                                             OffsetView view) {
  std::vector<admin::ListedGroup> listed = groups;
  std::erase_if(listed, [](const auto& each) { return each.coordinator < 0; });
  auto found = co_await read_group_offsets(client, std::move(listed), view);
  std::vector<Try<GroupOffsets>> offsets(groups.size());
  for (std::size_t i = 0, next = 0; i < groups.size(); ++i) {
    if (groups[i].coordinator >= 0) offsets[i] = std::move(found[next++]);
  }
  co_return offsets;
}

}  // namespace

io::Task<Try<void>> look_at_groups(const Verification& all, VerifyLook& look) {
  const CheckCall& call = all.call;
  if (call.link.groups.empty()) co_return Try<void>();
  std::vector<std::string> names{std::string(meta::kCoordinatorTopics[0])};
  const auto topics = co_await read_topics(call.source(), std::move(names));
  if (!topics) co_return std::unexpected(topics.error());
  auto listed = co_await admin::list_all_groups(call.source());
  if (!listed) co_return std::unexpected(listed.error());
  const auto ours = co_await admin::list_all_groups(call.local());
  if (!ours) co_return std::unexpected(ours.error());
  if (topics->has_offline_coordinators())
    listed->errors.push_back(client::refusal("groups", wire::ErrorCode::kCoordinatorNotAvailable));
  if (!listed->errors.empty())
    look.add_unreadable("group", "(at the source)", listed->errors.front());
  if (!ours->errors.empty())
    look.add_unreadable("group", "(in this cluster)", ours->errors.front());
  std::vector<admin::ListedGroup> at_source;
  std::vector<admin::ListedGroup> here;
  std::map<std::string, std::string> types;
  for (const admin::ListedGroup& group : listed->groups) types.emplace(group.name, group.type);
  for (const admin::ListedGroup& group : ours->groups) types.emplace(group.name, group.type);
  for (const auto& [name, type] : types) {
    if (name < all.cursor.name || !meta::follows_group(call.link, name)) continue;
    if (look.item_count == kVerifyPageSize) {
      look.next_page = name;
      break;
    }
    ++look.item_count;
    const admin::ListedGroup* theirs = find_listed(listed->groups, name);
    const admin::ListedGroup* own = find_listed(ours->groups, name);
    if (own == nullptr && !ours->errors.empty()) continue;
    if (theirs == nullptr && (!listed->errors.empty() || has_members(*own))) continue;
    const admin::ListedGroup absent{.name = name, .type = type};
    at_source.push_back(theirs != nullptr ? *theirs : absent);
    here.push_back(own != nullptr ? *own : absent);
  }
  // The link can only have copied an offset that the source had before.
  const auto own_offsets = co_await read_listed_offsets(call.local(), here, OffsetView::kStored);
  auto source_offsets =
      co_await read_listed_offsets(call.source(), at_source, OffsetView::kConsumer);
  std::vector<LaggingPosition> lagging;
  for (std::size_t i = 0; i < here.size(); ++i) {
    const Try<GroupOffsets>& own = own_offsets[i];
    if (source_offsets[i] && own) {
      compare_positions(all, {at_source[i], here[i], std::move(*source_offsets[i]), *own}, look,
                        lagging);
    } else {
      look.add_unreadable("group", here[i].name, own ? source_offsets[i].error() : own.error());
    }
  }
  co_await look_at_positions(call, std::move(lagging), look);
  co_return Try<void>();
}

}  // namespace broker
