// The phase of a verification that compares the offsets of groups.
#include <algorithm>
#include <set>
#include <utility>

#include "broker/link/check/verification.h"
#include "broker/link/core/limits.h"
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

void find_lagging_positions(const Verification& all, const std::string& group,
                            const GroupOffsets& source, const GroupOffsets& here,
                            std::vector<LaggingPosition>& lagging) {
  const auto image = all.call.node.image();
  for (const auto& [partition, committed] : source.committed) {
    const meta::Topic* topic = image->topic(partition.first);
    if (!is_topic_of(all.call.link, topic) || !all.selects(topic->name) ||
        image->partition(partition.first, partition.second) == nullptr ||
        here.unstable.contains(partition)) {
      continue;
    }
    GroupPosition position{.at_source = committed.offset};
    if (const auto found = here.committed.find(partition); found != here.committed.end())
      position.here = found->second.offset;
    if (is_group_behind(position)) lagging.push_back({&group, partition, position});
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

}  // namespace

io::Task<Try<void>> look_at_groups(const Verification& all, VerifyLook& look) {
  const CheckCall& call = all.call;
  if (call.link.groups.empty()) co_return Try<void>();
  const auto listed = co_await admin::list_groups(call.source());
  if (!listed) co_return std::unexpected(listed.error());
  const auto ours = co_await admin::list_groups(call.local());
  if (!ours) co_return std::unexpected(ours.error());
  if (!listed->errors.empty())
    look.add_unreadable("group", "(at the source)", listed->errors.front());
  if (!ours->errors.empty())
    look.add_unreadable("group", "(in this cluster)", ours->errors.front());
  std::vector<admin::ListedGroup> at_source;
  std::vector<admin::ListedGroup> here;
  for (const admin::ListedGroup& group : listed->groups) {
    if (group.name < all.cursor.name || !meta::follows_group(call.link, group.name)) continue;
    if (look.item_count == kVerifyPageSize) {
      look.next_page = group.name;
      break;
    }
    ++look.item_count;
    const auto own =
        std::ranges::lower_bound(ours->groups, group.name, {}, &admin::ListedGroup::name);
    const bool is_here = own != ours->groups.end() && own->name == group.name;
    // A group that has members here has moved. Without a whole list, an absent one may have as
    // well.
    if (is_here ? own->state != "Empty" && own->state != "Dead" : !ours->errors.empty()) continue;
    at_source.push_back(group);
    if (is_here) here.push_back(*own);
  }
  const auto source_offsets = co_await read_group_offsets(call.source(), at_source);
  const auto own_offsets = co_await read_group_offsets(call.local(), here);
  const Try<GroupOffsets> none;
  std::vector<LaggingPosition> lagging;
  for (std::size_t i = 0, next = 0; i < at_source.size(); ++i) {
    const std::string& name = at_source[i].name;
    const auto& own = next < here.size() && here[next].name == name ? own_offsets[next++] : none;
    if (source_offsets[i] && own) {
      find_lagging_positions(all, name, *source_offsets[i], *own, lagging);
    } else {
      look.add_unreadable("group", name, own ? source_offsets[i].error() : own.error());
    }
  }
  co_await look_at_positions(call, std::move(lagging), look);
  co_return Try<void>();
}

}  // namespace broker
