// Has the leaders load the share partitions that have a lag, by asking for their descriptions. A
// leader knows only the groups that call it, and so it also exports the age and the removed records
// of a group without consumers. The scrape of the group's coordinator uses it.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <string>
#include <vector>

#include "broker/node/node.h"
#include "broker/replication/broker_peers.h"
#include "broker/share/core/sessions.h"
#include "broker/shell/lag_series.h"

namespace broker::shell {

class ShareBacklogs {
 public:
  // `node` must outlive this object, and the reactors must have stopped before it is destroyed.
  explicit ShareBacklogs(Node& node);

  // It does not wait, and does nothing if the last round is recent or still under way. The
  // partitions must exist in `image`.
  void remind_leaders(const std::vector<GroupOffsets>& groups,
                      const PartitionOffsets& high_watermarks, const meta::Image& image);

 private:
  void describe_here(const std::string& group, const std::vector<share::PartitionId>& partitions);
  void describe_at(base::BrokerId leader, const std::string& group,
                   const std::vector<share::PartitionId>& partitions);

  Node& node_;
  BrokerPeers peers_;
  std::chrono::steady_clock::time_point next_round_;
  std::atomic<std::size_t> pending_count_{0};
};

}  // namespace broker::shell
