// The share coordinators of this broker: one shard for each partition of __share_group_state that
// it leads. This class routes requests to the shards, and creates the topic when it is first
// needed. Broker owns it. docs/internals/share-coordinator.md.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "broker/coordination/coordinator_topic.h"
#include "broker/node/node.h"
#include "broker/share_state/requests.h"
#include "broker/share_state/stats.h"
#include "common/io/executor.h"
#include "common/meta/delta.h"

namespace broker {

template <class OneShard>
class ShardTable;
class ShareShard;

// Returns null if the metadata lacks the share partition's partition.
const meta::Partition* partition_of(const share_state::Key& key, const meta::Image& image);

class ShareCoordinators {
 public:
  using Done = std::move_only_function<void(share_state::Result)>;

  explicit ShareCoordinators(Node& node);
  ~ShareCoordinators();
  ShareCoordinators(const ShareCoordinators&) = delete;
  ShareCoordinators& operator=(const ShareCoordinators&) = delete;

  // Call this on the home executor for each change in order, after hosting has seen it.
  void on_change(const meta::ImagePtr& before, const meta::ImagePtr& after,
                 const meta::Delta& delta);
  // Fails every waiting request with NOT_COORDINATOR. Call it on the home executor.
  void stop();

  // Any thread may call this and the following methods. `done` runs once on `back`, from within
  // this call or later.
  void ask(share_state::Request request, io::Executor& back, Done done);
  // Finds the coordinator, and creates the topic if it is missing. `done` runs as for ask().
  void find(const share_state::Key& key, io::Executor& back,
            std::move_only_function<void(CoordinatorPlace)> done,
            share_state::Operation operation = share_state::Operation::kRead);
  // Returns the request that creates the topic.
  proto::CreateTopicsRequest creation() const;
  // Adds the partitions that fail to load.
  void describe(proto::HeartbeatRequest& request) const;

  struct Totals {
    std::uint64_t shards = 0;
    std::uint64_t shards_loading = 0;
    std::uint64_t states = 0;
    share_state::Stats stats;
  };
  Totals totals() const;

 private:
  Node& node_;
  std::unique_ptr<ShardTable<ShareShard>> shards_;
};

}  // namespace broker
