// The share partitions and waiting requests of the groups that belong to one reactor. Only that
// reactor uses it, except where a function says otherwise. Without groups it has no timer.
#pragma once

#include <atomic>
#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/share/operation.h"
#include "broker/share/share_partition.h"
#include "broker/share/share_partitions.h"

namespace broker::share {

class ShareReactor {
 public:
  ShareReactor(Node& node, io::Executor& executor);

  io::Executor& executor() const { return executor_; }  // Any thread may use these three.
  const Stats& stats() const { return stats_; }
  std::vector<QueueGauges> gauges() const;

  void start(std::shared_ptr<Operation> operation, Done done);
  // Releases the holder's records, and ends its waiting requests.
  void release(const std::string& group, const Holder& holder);
  // Answers every request with NOT_LEADER_OR_FOLLOWER, also later ones.
  void stop();

 private:
  // What is counted for a group and a topic.
  struct Queue {
    std::shared_ptr<Dropped> dropped = std::make_shared<Dropped>();
    std::int64_t logged_removed = 0;
    base::Instant kept_until{};
  };
  struct Group {
    ConfigPtr config;
    base::Duration lock_duration_max{};
    std::weak_ptr<const meta::Image> configured_by;
    std::map<PartitionId, std::shared_ptr<SharePartition>> partitions;
    std::map<std::string, Queue> queues;
    std::list<std::shared_ptr<Operation>> operations;
  };

  void configure(const std::string& name, Group& group, const meta::ImagePtr& image);
  std::shared_ptr<SharePartition> find_or_open(const std::string& name, Group& group,
                                               const Item& item);
  void sweep();
  void sweep_queues(const std::string& name, Group& group,
                    std::map<std::string, QueueGauges>& by_topic);

  Node& node_;
  io::Executor& executor_;
  Stats stats_;
  BatchCache cache_;
  std::map<std::string, Group> groups_;
  std::size_t rotation_ = 0;
  bool is_stopped_ = false;
  base::Timer sweep_timer_;
  std::atomic<std::shared_ptr<const std::vector<QueueGauges>>> gauges_;
};

}  // namespace broker::share
