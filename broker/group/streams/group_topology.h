// The topology of one Streams group, and what follows from it and the cluster's topics: the tasks,
// the metadata hash and the orders that create missing topics. Only the topology itself is stored.
// StreamsGroup owns this.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "broker/group/ids.h"
#include "broker/group/streams/assign/topology.h"
#include "broker/group/streams/streams_requests.h"
#include "broker/group/topics.h"
#include "common/base/time.h"

namespace broker::group {

class GroupTopology {
 public:
  explicit GroupTopology(Topology stored);

  const Topology& stored() const { return stored_; }
  // Compares the topologies regardless of the order of their subtopologies and topic configs.
  bool is_same_as(const Topology& other) const;
  // Returns the ID of the subtopology that consumes the topic, or null if none does.
  const std::string* subtopology_reading(std::string_view topic) const;

  // Updates `configured` and `metadata_hash`. It does little unless the topology's topics or
  // `task_bytes_max` changed. The tasks of one member must fit a record of `task_bytes_max`, or the
  // group gets a status.
  void refresh(const Topics& topics, std::size_t task_bytes_max);
  const ConfiguredTopology& configured() const { return configured_; }
  std::int64_t metadata_hash() const { return metadata_hash_; }
  // Call `refresh` first. Tasks are assigned only while this is true.
  bool is_ready() const { return !configured_.status; }

  // Returns an order with `number` if topics are missing and no earlier order is under way.
  std::optional<CreateStreamsTopics> order_missing_topics(OrderNumber number, base::Instant now);
  // Ignores the result of any order but the last.
  void on_topics_created(const StreamsTopicsCreated& result, base::Instant now);
  // Returns why the topology is not ready, including why the last order failed.
  std::optional<StreamsStatus> status() const;

 private:
  Topology stored_;
  std::map<std::string, std::string, std::less<>> subtopology_by_input_;

  std::optional<std::uint64_t> topics_version_;
  std::size_t task_bytes_max_ = 0;
  std::int64_t metadata_hash_ = 0;
  ConfiguredTopology configured_;

  OrderNumber last_order_{};
  std::optional<base::Instant> next_order_at_;
  std::string creation_failure_;
};

}  // namespace broker::group
