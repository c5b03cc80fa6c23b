#include "broker/shell/share_backlogs.h"

#include <map>
#include <utility>

#include "broker/hosting/partition_table.h"
#include "broker/share/core/limits.h"
#include "broker/share/share_partitions.h"
#include "common/base/level.h"
#include "common/host/entropy.h"
#include "common/wire/msg/moldau_share_describe_request.h"
#include "common/wire/msg/moldau_share_describe_response.h"

namespace broker::shell {
namespace {

constexpr std::chrono::seconds kReminderInterval{10};
// The requests of all groups wait for one connection to each leader.
constexpr std::chrono::seconds kReminderTimeout{60};

}  // namespace

ShareBacklogs::ShareBacklogs(Node& node)
    : node_(node),
      peers_(node, base::Random(host::system_seed()),
             {.purpose = "share-backlogs",
              .request_timeout = kReminderTimeout,
              .backoff_most = std::chrono::seconds(1)}) {}

void ShareBacklogs::remind_leaders(const std::vector<GroupOffsets>& groups,
                                   const PartitionOffsets& high_watermarks,
                                   const meta::Image& image) {
  const auto now = std::chrono::steady_clock::now();
  if (now < next_round_ || pending_count_ > 0 || image.level() < base::kLossLevel) return;
  for (const GroupOffsets& group : groups) {
    if (!group.is_share_group || !group.committed) continue;
    std::map<base::BrokerId, std::vector<share::PartitionId>> by_leader;
    for (const auto& [at, position] : *group.committed) {
      const auto end = high_watermarks.find(at);
      const meta::Topic& topic = *image.topic(at.first);
      // The positions in a mirror are copies, whose consumers run at the source.
      if (end == high_watermarks.end() || end->second <= position || topic.is_mirror()) continue;
      auto& partitions = by_leader[image.partition(at.first, at.second)->leader];
      if ((partitions.size() + 1) * group.group.size() > share::limits::kGroupIdBytesPerRequestMax)
        continue;
      partitions.push_back({topic.id, at.second});
    }
    for (const auto& [leader, partitions] : by_leader) {
      next_round_ = now + kReminderInterval;
      ++pending_count_;
      if (leader == node_.broker_id) {
        describe_here(group.group, partitions);
      } else {
        describe_at(leader, group.group, partitions);
      }
    }
  }
}

void ShareBacklogs::describe_here(const std::string& group,
                                  const std::vector<share::PartitionId>& partitions) {
  const auto table = node_.partitions->snapshot();
  share::Request request{
      .group = group, .reading = share::Request::Reading::kDescribe, .omits_ranges = true};
  for (const share::PartitionId& id : partitions) {
    request.items.push_back(
        {.id = id, .partition = table->find(id.topic_id, id.index), .is_read = true});
  }
  node_.shares->submit(std::move(request), node_.reactors.front()->executor,
                       [this](const share::Answer&) { --pending_count_; });
}

void ShareBacklogs::describe_at(base::BrokerId leader, const std::string& group,
                                const std::vector<share::PartitionId>& partitions) {
  wire::MoldauShareDescribeRequest request{.group_id = group, .omits_ranges = true};
  for (const share::PartitionId& id : partitions) {
    if (request.topics.empty() || request.topics.back().topic_id != id.topic_id)
      request.topics.push_back({.topic_id = id.topic_id});
    request.topics.back().partitions.push_back(id.index);
  }
  Reactor& home = *node_.reactors.front();
  home.executor.post([this, &home, leader, request = std::move(request)]() mutable {
    peers_.call<wire::MoldauShareDescribeResponse>(
        home, leader, std::move(request),
        [this](const auto*, const io::IoError&) { --pending_count_; });
  });
}

}  // namespace broker::shell
