// The share partitions that belong to one reactor, and the requests that wait for them. Only that
// reactor uses it, except where a function says otherwise. Without groups it has no timer.
#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/share/operation.h"
#include "broker/share/queue_gauges.h"
#include "broker/share/share_partition.h"

namespace broker::share {

class ShareReactor {
 public:
  ShareReactor(Node& node, Reactor& reactor, QueueSums& queue_sums);

  io::Executor& executor() const { return executor_; }  // Any thread may use these two.
  const Stats& stats() const { return stats_; }

  void start(std::shared_ptr<Operation> operation);
  // Releases the records of a holder that has ended, and ends its waiting requests.
  void release(const std::string& group, const Holder& holder);
  // Answers every request with NOT_LEADER_OR_FOLLOWER, also later ones.
  void stop();

 private:
  struct Group {
    ConfigPtr config;
    base::Duration lock_duration_max{};
    std::weak_ptr<const meta::Image> configured_by;
    std::map<PartitionId, std::shared_ptr<SharePartition>> partitions;
    // The counts of each topic begin again at every sweep.
    std::map<std::string, std::shared_ptr<Dropped>> dropped;
    std::list<std::shared_ptr<Operation>> operations;
  };

  void configure(const std::string& name, Group& group, const meta::ImagePtr& image);
  std::shared_ptr<SharePartition> find_or_open(const std::string& name, Group& group,
                                               const Item& item);
  void sweep();
  void take_dropped(const std::string& name, Group& group,
                    std::map<std::string, QueueGauges>& by_topic);

  Node& node_;
  io::Executor& executor_;
  const std::size_t index_;
  QueueSums& queue_sums_;
  Stats stats_;
  BatchCache cache_;
  std::map<std::string, Group> groups_;
  std::size_t rotation_ = 0;
  bool is_stopped_ = false;
  base::Timer sweep_timer_;
};

}  // namespace broker::share
