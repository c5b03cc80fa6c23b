// Keeps every partition that this broker follows being copied from whoever leads it: follows the
// metadata and shares the partitions out to fetch loops, num.replica.fetchers for each leader, each
// on one reactor. Topics that replicate through the bucket have one more loop for each leader, so
// that they delay no others, and each object is downloaded once. Lives on the home executor.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "broker/node/node.h"
#include "broker/replication/fetch_loop.h"
#include "broker/replication/fetcher_choice.h"
#include "common/base/random.h"
#include "common/io/task_scope.h"
#include "common/meta/delta.h"
#include "common/meta/image.h"

namespace broker {

class Replicator {
 public:
  struct Options {
    std::size_t fetchers = 0;  // The loops for each leader, or 0 for default_fetchers_per_leader().
    FetchLoop::Options fetch;  // `leader` is filled in
    std::function<std::shared_ptr<Follower>(std::shared_ptr<Partition>)> follower_of;
  };
  // `node` outlives it.
  Replicator(Node& node, base::Random random, Options options);
  ~Replicator();
  Replicator(const Replicator&) = delete;
  Replicator& operator=(const Replicator&) = delete;

  // Home, in order: what changed, after the partitions have taken their roles.
  void on_change(const meta::Image& after, const meta::Delta& delta);
  // Home. Nothing is copied any more once `done` comes, on home.
  void stop(std::move_only_function<void()> done);

  // Home, before the first change. Without it, all topics replicate directly.
  void use_bucket(std::shared_ptr<transport::Downloads> downloads) {
    downloads_ = std::move(downloads);
  }

  // The executors were killed (simulated kill -9): allows destruction as it stands.
  void abandon();

  // Partitions that are being copied. Home.
  std::size_t size() const { return where_.size(); }

 private:
  static constexpr std::size_t kBucketFetcher = SIZE_MAX;
  using LoopId = std::pair<base::BrokerId, std::size_t>;
  struct Loop {
    std::shared_ptr<FetchLoop> loop;
    io::Executor* executor = nullptr;
    base::BrokerEpoch leader_epoch{-1};  // of the leader's registration, as told to the loop
    std::optional<io::Address> address;  // as told to the loop
  };
  // What one change means for one loop.
  struct Orders {
    std::vector<FetchLoop::Assignment> assign;
    std::vector<FollowKey> remove;
  };
  void look_at(const meta::TopicDelta& topic, base::Uuid id, std::size_t fetcher_count,
               std::map<LoopId, Orders>& orders);
  bool uses_bucket(const meta::Topic& topic) const;
  bool is_switching(const meta::TopicDelta& topic, base::Uuid id, std::map<LoopId, Orders>& orders);
  io::Task<void> end_switch(base::Uuid id);
  void leave_topic(base::Uuid id, std::map<LoopId, Orders>& orders);
  void leave(const FollowKey& key, std::map<LoopId, Orders>& orders);
  Loop& loop(const LoopId& id, std::size_t fetcher_count);
  void tell_leader(const LoopId& id, Loop& loop, const meta::Image& image);

  Node& node_;
  base::Random random_;
  const Options options_;
  FetcherChoice choice_;
  std::map<LoopId, Loop> loops_;
  std::map<FollowKey, LoopId> where_;
  std::shared_ptr<transport::Downloads> downloads_;
  std::set<base::Uuid> bucket_topics_;
  // These topics have left their loops for those of the other transport. A deleted one is null.
  std::map<base::Uuid, meta::TopicPtr> switching_;
  bool stopped_ = false;
  io::TaskScope scope_;
};

}  // namespace broker
